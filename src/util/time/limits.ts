/** How long the program waits for what, in milliseconds. One request's own timeout is a setting. */
export const LIMIT_MS = {
  // Whole calls
  /** A tool call. A model is waiting, so it gets what has been read by then. */
  call: 20_000,
  /** The `check` command, for which no model is waiting. */
  check: 90_000,
  /** An export. No client is waiting, and its totals are complete only if one call reads all guests. */
  export: 180_000,
  /** A scheduled report. What it doesn't reach by then, the next one reads first. */
  report: 5 * 60_000,
  /** For `report --deep`, and for `accept`, which must find what that report showed. */
  everyGuest: 30 * 60_000,
  /** Listing nodes and guests for a client's resources and completions, which can do without them. */
  suggestions: 5_000,
  /** Kept back for building the answer, but never more than a tenth of the call. */
  reserve: 1_500,
  /** The grace after a deadline, in which a read whose requests have timed out can still return what it has. */
  slack: 50,
  /** Must remain to start reading another guest of a long list. */
  anotherGuest: 750,

  // Parts of an answer
  /** A part that the answer can do without. Two such waits fit in a call. */
  optionalPart: 7_500,
  /**
   * Once `optionalPart` is over, a health check goes on while responses arrive this often, so that a slow cluster is read in
   * full.
   */
  nextResponse: 1_000,
  /** Reading a node's pools and disks for an answer about something else, or queuing for that behind another request. */
  impatient: 6_000,
  /** Listing a node's services. It takes about a second, and a loss of quorum mustn't go unreported if it hangs. */
  services: 5_000,
  /** Backup tasks of nodes other than the guests' own. One that doesn't answer must not cost the answer its backups. */
  backupRun: 3_000,
  /** Reading a backup's log, which has many pages if the run covered many guests. */
  backupLog: 10_000,
  /** Left for the reads that follow the search of those logs. */
  afterBackupLogs: 1_000,
  /** Learning whether a prune preview is refused. A refusal comes at once, so a slow answer needn't hold up the other guests. */
  previewRefusal: 500,
  /** Reading the cluster for an answer about backups. People look at their backups when the cluster is down. */
  clusterOfBackups: 3_000,
  /** Asking another cluster which backups are its own. One that hangs must not hold up this cluster's report. */
  otherCluster: 10_000,
  /** Reading a backup server's privileges or prune jobs. The server may be down, which must not hold up an answer about the cluster. */
  backupServerAside: 2_000,
  /** Reading up to 30 other guests' configurations, to find a duplicate address. Another node must not hold up the answer. */
  peers: 1_500,
  /** Reading the time zone. A server that hangs must leave the call time for its answer. */
  timeZone: 2_500,
  /**
   * Asking a node that has dropped out of the cluster. A healthy one takes under 100 ms. The entry node tries for 30 s,
   * without using a worker; we give up before `beforeNodeCheck`.
   */
  nodeOutOfCluster: 2_000,
  /** Searching the journal for a restart of pvedaemon. People usually ask soon after one, so it is near the end. */
  restartSearch: 2_000,
  /** A node that takes this long to tell the time is slow as a whole. */
  slowNode: 1_500,
  /** Reading a task's status, which only confirms what the list of tasks says. */
  taskStatus: 1_500,
  /** Reading the kernel's bridge ports, which only confirm the list of interfaces. It takes under 100 ms unless pvedaemon is busy. */
  livePorts: 2_500,
  /** Reading the cluster's name. The browser shows nothing meanwhile. */
  clusterName: 1_000,
  /** Waiting for a datastore's disks, which may be asleep. */
  spinUp: 15_000,
  /**
   * Matching an administrator's pattern. One that the server matches in linear time can take years in JavaScript. This is wall
   * time, so it must allow for a busy machine that pauses a simple match.
   */
  regex: 2_000,

  // Requests
  /** Connecting. Short if there is another entry node to try, otherwise long enough for a distant node. */
  connect: { several: 4_000, only: 12_000 },
  /** Connecting to each address of a name but the last. Node.js's own 250 ms are too short for a distant host. */
  connectToAddress: 1_500,
  /** Many backup servers are switched off by day, and answers about the cluster wait for this. */
  connectToBackupServer: 3_000,
  /** Without a response by then, the entry node and the target node are asked whether they still respond. */
  beforeNodeCheck: 3_000,
  /** The answer to whether a node still responds. It allows for the 3 s that a node takes to reject a token. */
  nodeCheck: 4_000,
  /** Without a response by then, a backup server is asked whether it still responds at all. */
  beforePing: 2_000,
  /** If a call ends while a request is unanswered, its target counts as unresponsive only if it has had this long. */
  fairWait: 8_000,
  /**
   * Like `fairWait`, for a backup server, which can take 3 s to notice a request after losing a worker:
   * - `unopened`: a datastore that hasn't responded in this call
   * - `small`: a small datastore that has. A large one has no limit, because cold disks can take longer than a call to list
   *   it
   * - `server`: the server itself, which is pinged
   */
  backupServerSilence: { unopened: 3_000, small: 8_000, server: 5_000 },
  /** Retrying a node or component that was silent. It probably still is, so a call hardly waits for it. */
  recovery: 1_000,
  /** A background read that looks for signs of a hang, and so has no call's deadline. */
  gateAlone: 5_000,
  /**
   * Listening for a request that may hang. A node's proxy gives up after 30 s and says so; after this long, the connection
   * is dead.
   */
  listen: 45_000,
  /** The same for a backup server. Longer than any request's own timeout. */
  listenToBackupServer: 3_600_000,
  /**
   * Waiting for a backup server's last answer before exiting. Otherwise the next command would assume that the request
   * hangs.
   */
  close: 30_000,

  // Outside any call
  /** Shutdown waits for running calls slightly longer than any can take. */
  drain: 25_000,
  /** An HTTP client that sends slowly must not hold a connection. */
  client: { headers: 10_000, request: 30_000 },
  /** Longer than a load balancer's idle timeout, so that the load balancer closes idle connections first. */
  idleClient: 75_000,
  /** Callers wait meanwhile for their login to be verified. */
  identityProvider: 5_000,
  /** Somebody at a terminal is waiting to see the certificate. */
  handshake: 5_000,
  /** As long as any other request gets by default. */
  writeProbe: 10_000,
  /** A mail program that hangs must not keep the report from ending. */
  sendCommand: 60_000,
  /** The pauses before a failed command is run again. They outlast a service's restart, or ntfy's rate limit. */
  beforeResend: [2_000, 8_000],
  /** A cluster's report, or its message, holds up the next cluster's this long if it makes no progress. */
  stalledTurn: 2_000,
  /** A finished report waits this long for those of the clusters before it, so that they are printed in order. */
  printInOrder: 10_000,
} as const;
