/** The simulated backup server's data set. It is mutable, so that a test can give it the trouble that it needs. */

export type ServerRelease = '3.1' | '3.4' | '4.2';

/**
 * The tokens that every backup server has.
 * - `auditor`: Audit, RemoteAudit and TapeAudit on `/`
 * - `audit-only`: Audit on `/`, so no remotes and no tapes
 * - `namespace`: DatastoreAudit on the cluster's namespace
 * - `owner`: DatastoreBackup there; the token with which the cluster backs up
 * - `noacl`: nothing
 * - `full`: Admin on `/`
 */
export type ServerRole = 'auditor' | 'audit-only' | 'namespace' | 'owner' | 'noacl' | 'full';

export interface ServerSnapshot {
  /** In epoch seconds. */
  time: number;
  /** Undefined if the backup never finished. */
  size: number | undefined;
  archives: readonly string[];
  cryptMode: 'none' | 'encrypt' | 'sign-only';
  comment?: string | undefined;
  protected?: boolean | undefined;
  /** Its manifest is there, but can't be parsed. */
  isDamaged?: boolean | undefined;
  verification?: { readonly state: 'ok' | 'failed'; readonly upid: string } | undefined;
}

export interface ServerGroup {
  type: 'vm' | 'ct' | 'host';
  id: string;
  owner: string;
  snapshots: ServerSnapshot[];
}

/** How a file system hangs. Datastores on one mount share one of these. */
export interface Manner {
  /**
   * - `everything`, the default
   * - `open`: a cache still answers for free space and for names that don't exist
   * - `files`: it answers for directories too
   */
  readonly on?: 'everything' | 'open' | 'files';
  /** Only this namespace hangs, or only this group: `prod`, `prod/vm/100`. */
  readonly only?: string;
  /** How many more requests it answers before it dies. */
  after?: number;
}

export interface ServerDatastore {
  name: string;
  /** Groups by namespace; the root is empty. */
  namespaces: Map<string, ServerGroup[]>;
  /** In bytes. */
  total: number;
  used: number;
  growthPerDay: number;
  /** The used fraction, every half hour up to now. Defaults to 30 days of steady growth. */
  history?: readonly number[] | undefined;
  /** As in the configuration: `type=s3,...`. */
  backend?: string | undefined;
  /** As in the configuration: `read-only,message=Sealed`. */
  maintenance?: string | undefined;
  /** `gone`: its directory is missing. `hangs`: its file system doesn't respond. */
  trouble?: 'unplugged' | 'gone' | 'hangs' | undefined;
  manner?: Manner | undefined;
  /** Set if the server has yet to load it, as after a restart. It does that under the configuration lock. */
  isUnloaded?: boolean | undefined;
  /** How many requests hang in it. */
  stuck?: number | undefined;
  /** A delay for each request that names it in its path. */
  delayMs?: number | undefined;
  gc: Schedule;
  /** How many index files its last garbage collection counted. Defaults to 0. */
  collectedFiles?: number | undefined;
}

export interface ServerTask {
  readonly upid: string;
  readonly type: string;
  readonly id: string;
  readonly user: string;
  readonly start: number;
  /** Undefined while it runs. */
  readonly status: string | undefined;
  readonly end: number | undefined;
  /** Without the times and the closing line. */
  readonly log: readonly string[];
}

export interface Schedule {
  schedule?: string | undefined;
  last?: ServerTask | undefined;
  /** In epoch seconds. Defaults to the next time that is a whole number of days after the last run. */
  nextRun?: number | undefined;
}

export interface ServerJob extends Schedule {
  kind: 'verify' | 'prune' | 'sync' | 'tape';
  /** Its other settings, as the API names them. */
  config: { id: string; store: string; ns?: string; remote?: string } & Record<string, unknown>;
}

export interface ServerWorld {
  readonly release: ServerRelease;
  readonly node: string;
  /** The one that the cluster's storage has. The HTTPS server's own is new on each start, as if it were a proxy in front. */
  fingerprint: string;
  /** In seconds. */
  uptime: number;
  /** How many of its two worker threads wait for a datastore that hangs. Without a free one, it answers nothing. */
  blockedWorkers: number;
  /** Set while a request hangs with the configuration lock. No datastore can then be opened. */
  isLocked?: boolean | undefined;
  readonly datastores: ServerDatastore[];
  readonly jobs: ServerJob[];
  readonly remotes: Record<string, unknown>[];
  readonly tasks: ServerTask[];
  readonly services: { service: string; state: string; 'unit-state': string }[];
  readonly zfsPools: { name: string; health: string; size: number; alloc: number }[];
  readonly root: { total: number; used: number };
  readonly acl: { path: string; ugid: string; roleid: string; propagate: boolean }[];
  readonly tokens: Readonly<Record<ServerRole, { readonly id: string; readonly secret: string }>>;
  /** Planted secrets, which must never leave the MCP server. */
  readonly canaries: string[];
}

export interface ServerOptions {
  /** Defaults to 4.2. */
  readonly release?: ServerRelease;
  /** Extends each guest's history to this many nightly snapshots. The cluster's storage doesn't list the added ones. */
  readonly history?: number;
  /** Adds the backups of other clusters, with the same guest ids, until the first datastore has this many of each. */
  readonly fill?: { readonly namespaces: number; readonly snapshots: number };
  /** Delay before a token is refused; default 3000, like the real server. */
  readonly authDelayMs?: number;
  /** A delay added to every response. */
  readonly latencyMs?: number;
  /** A further delay for each snapshot in a list. */
  readonly snapshotMs?: number;
}

/** A request that has passed authentication and validation. */
export interface ServerRequest {
  readonly world: ServerWorld;
  /** Path and query parameters. */
  readonly values: Readonly<Record<string, string | undefined>>;
  readonly identity: string;
  /** In epoch seconds. */
  readonly now: number;
  /** True if the caller has at least one of the privileges at the path. */
  may(path: string, ...anyOf: string[]): boolean;
}

interface ServerRoute {
  /** Its query parameters, each with the release that introduced it. */
  readonly query?: Readonly<Record<string, ServerRelease>>;
  readonly since?: ServerRelease;
  /** The path on which its rule demands Sys.Audit. */
  readonly audit?: string;
  /** Returns the response's body. */
  handle(request: ServerRequest): { readonly data: unknown; readonly total?: number };
}

export type ServerRoutes = Readonly<Record<string, ServerRoute>>;

/** An error, whose message is sent as plain text. */
export class ServerError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function isAtLeast({ release }: ServerWorld, wanted: ServerRelease): boolean {
  return Number(release) >= Number(wanted);
}
