import { labelled } from '../inventory/guest-names.ts';
import type { Guest } from '../inventory/read-inventory.ts';
import type { LogLine, TaskLog } from './read-task-log.ts';

/** One guest's result in a backup task. */
export interface GuestOutcome {
  readonly vmid: number;
  readonly result: 'ok' | 'failed' | 'unfinished';
  readonly why: string | undefined;
}

/** The analysis of a failed task's log. */
export interface FailureReading {
  /** Up to `MAX_RELEVANT` relevant lines, in log order. */
  readonly relevant: readonly LogLine[];
  /** Up to three known causes that match the log or exit status. */
  readonly causes: readonly string[];
  /** For a backup task: each guest's result. */
  readonly guests: readonly GuestOutcome[];
}

const MAX_RELEVANT = 25;

const RELEVANT =
  /\b(error|fail(?:ed|ure)?|fatal|cannot|can't|could not|unable|denied|refused|timed? ?out|timeout|no space|not enough|does not exist|no such|abort(?:ed|ing)?|killed|interrupt|locked|corrupt|mismatch|invalid|warn(?:ing)?|panic|lost)\b/i;
/** Lines that match `RELEVANT` but don't indicate a failure. */
const HARMLESS =
  /\b(0 errors?|no errors?|errors?: 0|without errors?|failed: 0|0 failed|error correction|starting new error log)\b/i;

/** Whether a log line indicates a failure. */
export function indicatesFailure(text: string): boolean {
  return RELEVANT.test(text) && !HARMLESS.test(text);
}

/** Patterns that identify well-known causes of failure in a task log, each with an explanation for the administrator. */
const CAUSES: readonly { readonly pattern: RegExp; readonly cause: string }[] = [
  {
    pattern: /no space left on device|not enough (free )?space|disk quota exceeded|ENOSPC|out of space/i,
    cause: 'The target storage was full (list_storage shows current usage)',
  },
  {
    pattern: /(can't|cannot|unable to) (lock|acquire) .*lock|got timeout.*lock|lock.*(timed? ?out|timeout)|is locked \(/i,
    cause: 'Something held a lock: another task on the same guest or storage, or a stale lock (see lock in get_guest_status)',
  },
  {
    pattern: /guest-fsfreeze|fsfreeze|guest-agent freeze|agent.*(not running|timeout|timed out)|qmp command 'guest-/i,
    cause: 'The guest agent did not respond in time; backups of a running guest use it to freeze the file systems',
  },
  {
    pattern: /qmp command '(?!guest-).*timeout/i,
    cause: "QEMU did not respond in time: the node is overloaded, or the guest's storage has stalled",
  },
  {
    pattern:
      /connection (refused|timed out|reset)|no route to host|network is unreachable|(could not|can't|cannot|unable to|failed to) (connect|resolve)|name or service not known/i,
    cause: 'A remote host did not respond: a storage server, another node or a download source',
  },
  {
    pattern:
      /storage '[^']*' is not (online|available)|is not online|mount error|mount\.nfs|stale file handle|not mounted|unable to open backup directory/i,
    cause: 'The storage was not reachable from the node (list_storage shows which storages are inactive)',
  },
  {
    pattern: /permission denied|EACCES|operation not permitted|access denied|401 unauthorized|authentication fail/i,
    cause: "Permission denied: check the storage server's permissions and credentials",
  },
  {
    pattern: /does not exist|no such (file|volume|device|logical volume|container|vm)|unable to (find|parse) volume/i,
    cause: 'A required volume, file, device or program is missing',
  },
  {
    pattern: /cannot allocate memory|out of memory|oom|not enough memory|memory allocation/i,
    cause: 'The node had too little free memory (get_node_status, check_capacity)',
  },
  {
    pattern: /host key verification failed|ssh.*(fail|refused|denied)|permission denied \(publickey/i,
    cause: 'The nodes could not log in to each other over SSH',
  },
  {
    pattern: /can't migrate|cannot migrate|local (cdrom|disk|device|resources?)|non-migrat/i,
    cause: 'Something ties the guest to its node: a local disk, a mounted local ISO or a passed-through device',
  },
  {
    pattern: /verification failed|checksum|crc|corrupt|i\/o error|input\/output error|medium error/i,
    cause:
      'Data could not be read correctly: a failing disk (list_node_disks shows disk health) or, when restoring, a damaged backup',
  },
  {
    pattern: /received interrupt|interrupted by signal|got signal|terminated/i,
    cause: 'The task was interrupted by a user or a shutdown',
  },
  {
    pattern: /start(up)? (for|of) .*failed|kvm: |qemu exited|failed to start/i,
    cause: 'The guest could not start (the log usually names the device or option at fault)',
  },
  {
    pattern: /no quorum|cluster not ready|quorum/i,
    cause: 'The cluster had no quorum, so nothing could be written (get_cluster_overview)',
  },
];

/** Searches the whole log for the cause of a failure, because the last line is often just a generic error. */
export function explainFailure(lines: readonly LogLine[], exitStatus: string | undefined): FailureReading {
  const matching = lines.filter((line) => indicatesFailure(line.text));
  const picked = new Map<number, LogLine>();
  for (const line of matching.length > MAX_RELEVANT ? [...matching.slice(0, 10), ...matching.slice(10 - MAX_RELEVANT)] : matching)
    picked.set(line.n, line);
  if (picked.size === 0) for (const line of lines.slice(-5)) picked.set(line.n, line);
  const relevant = [...picked.values()].sort((a, b) => a.n - b.n);
  const text = [...relevant.map((l) => l.text), exitStatus ?? ''].join('\n');
  return {
    relevant,
    causes: causesOf(text),
    guests: backupOutcomes(lines),
  };
}

function causesOf(text: string): readonly string[] {
  const known = CAUSES.filter(({ pattern }) => pattern.test(text)).map(({ cause }) => cause);
  if (known.length === 0 && /timed out|timeout/i.test(text)) return ['An operation timed out'];
  return known.slice(0, 3);
}

/** Extracts the per-guest results from a backup log. The task status only says that there was an error. */
export function backupOutcomes(lines: readonly LogLine[]): readonly GuestOutcome[] {
  const outcomes = new Map<number, GuestOutcome>();
  for (const { text } of lines) {
    const started = /Starting Backup of (?:VM|CT) (\d+)/i.exec(text)?.[1];
    const finished = /Finished Backup of (?:VM|CT) (\d+)/i.exec(text)?.[1];
    const failed = /Backup of (?:VM|CT) (\d+) failed(?: - (.*))?$/i.exec(text);
    if (started !== undefined) outcomes.set(Number(started), { vmid: Number(started), result: 'unfinished', why: undefined });
    if (finished !== undefined) outcomes.set(Number(finished), { vmid: Number(finished), result: 'ok', why: undefined });
    // The reason often starts with the guest's type and id.
    const why = failed?.[2]?.replace(/^(?:VM|CT) \d+ /, '');
    if (failed !== null) outcomes.set(Number(failed[1]), { vmid: Number(failed[1]), result: 'failed', why });
  }
  return [...outcomes.values()].sort((a, b) => a.vmid - b.vmid);
}

/** Maximum number of guests listed with a failure reason. */
const MAX_GUESTS = 3;

/** Guests that were not backed up, and why: `122 dc01: no space left on device; 123 web: not finished; and 2 more`. */
export function describeFailedGuests(
  outcomes: readonly GuestOutcome[],
  isWhole: boolean,
  guests: readonly Guest[],
): string | undefined {
  const lost = outcomes.filter(({ result }) => result !== 'ok');
  const messages = lost.slice(0, MAX_GUESTS).map(({ vmid, why }) => `${labelled(vmid, guests)}: ${why ?? 'not finished'}`);
  if (lost.length > MAX_GUESTS) messages.push(`and ${lost.length - MAX_GUESTS} more`);
  if (!isWhole) messages.push('its log is long, and only the beginning was read');
  return messages.length === 0 ? undefined : messages.join('; ');
}

/** Whether a failed task's status is too generic to explain the failure without the log. */
export function isVague({ status }: { readonly status: string | undefined }): boolean {
  return status === undefined || /^job errors$|aborted$|exit code \d+$/.test(status);
}

/**
 * Extracts details from a failed task's log that aren't in its status: the guests that a backup missed, or the migration target and
 * the last error line.
 */
export function causeIn({ lines, total }: TaskLog, status: string | undefined, guests: readonly Guest[]): string | undefined {
  const outcomes = backupOutcomes(lines);
  if (outcomes.length > 0) return describeFailedGuests(outcomes, lines.length >= total, guests);
  const target = lines.flatMap(({ text }) => / to node '([^']+)'/.exec(text)?.[1] ?? [])[0];
  const messages = lines.map((line) => line.text.replace(/^(?:TASK )?ERROR: /, '')).filter(indicatesFailure);
  const cause = messages.findLast((text) => !(status ?? '').includes(text) && !text.includes(status ?? text));
  return target === undefined ? cause : [`to ${target}`, cause].filter((part) => part !== undefined).join(': ');
}
