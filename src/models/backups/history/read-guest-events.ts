/** What a guest's own list of tasks lacks: the runs for several guests, and the deletions of its backups. */

import { counted } from '../../../answer/units.ts';
import { capGaps, type Reading, unreadGaps, withGaps } from '../../../api/reading.ts';
import type { Call } from '../../../pve/api/call.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { type Guest, type Inventory, onlineNodes } from '../../../pve/inventory/read-inventory.ts';
import { FAILURES, hasSucceeded, type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isSameTimeOfDay } from '../../../pve/tasks/streaks.ts';
import { isMultiGuestBackup } from '../../../pve/tasks/task-types.ts';
import { unique } from '../../../util/collections/unique.ts';
import { deletedFrom } from './fates.ts';
import { type BackupHistory, type BackupRun, type GuestRun, hostNodesOf, lacksWholeLog, runsOn } from './history.ts';
import { endedSince, FEW, type Search, tasksOf } from './log-search.ts';
import { readBackupHistory } from './read-history.ts';

/** Maximum number of runs whose logs are searched for the guest. */
const MAX_RUNS = 20;

export interface BackupEvents {
  /** Newest first. */
  readonly runs: readonly GuestRun[];
  /** The job that is backing it up now. */
  readonly running: Task | undefined;
  /** Each with the id of the volume, if its log was read. */
  readonly deletions: readonly (Task & { readonly volume: string | undefined })[];
}

export interface EventQuery {
  readonly vmid: number;
  readonly node?: string | undefined;
  /** In seconds since the epoch. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Whether the runs that succeeded are searched too. */
  readonly wantsAll?: boolean | undefined;
}

export async function readBackupEvents(call: Call, inventory: Inventory, query: EventQuery): Promise<Reading<BackupEvents>> {
  const { vmid, from = 0, to = Number.POSITIVE_INFINITY, wantsAll } = query;
  const nodes = onlineNodes(inventory).filter((node) => node === (query.node ?? node));
  const guest = inventory.guests.find((one) => one.vmid === vmid);
  const isInScope = (task: Task): boolean => nodes.includes(task.node) && wasActiveAfter(task, from) && (task.start ?? 0) <= to;
  const jobsIn = (known: BackupHistory): readonly Task[] => {
    const homes = hostNodesOf(known, vmid, guest?.node);
    const jobs = known.tasks.filter((task) => isMultiGuestBackup(task) && homes.includes(task.node) && isInScope(task));
    return unique([...jobs.filter(({ state }) => FAILURES.includes(state)), ...(wantsAll ? jobs : [])]);
  };
  const deletionsIn = ({ tasksByGuest }: BackupHistory): readonly Task[] =>
    tasksByGuest.get(vmid)?.filter((task) => deletedFrom(task) !== undefined && isInScope(task)) ?? [];
  /** The failed runs that may have missed the guest. */
  const unclearIn = (known: BackupHistory): readonly BackupRun[] => {
    const results = known.byGuest.get(vmid) ?? [];
    const savedAt = results.find(({ ok }) => ok)?.time ?? 0;
    const silent = jobsIn(known)
      .slice(0, MAX_RUNS)
      .filter((task) => results.every((run) => run.task !== task));
    return known.runs.filter((run) => silent.includes(run.task) && mayHaveMissed(run, guest, savedAt));
  };
  const laterSuccessesIn = (known: BackupHistory): readonly Task[] => {
    const unclear = unclearIn(known).find((run) => !lacksWholeLog(run));
    if (unclear === undefined || guest === undefined) return [];
    const later = endedSince(unclear.task.end ?? 0, tasksOf(runsOn(known, guest.node)))
      .filter(isMultiGuestBackup)
      .filter(hasSucceeded);
    return unique([...later.filter((task) => isSameTimeOfDay(task, unclear.task)), ...later]).slice(0, FEW);
  };
  const also = [jobsIn, deletionsIn, laterSuccessesIn].map(
    (search): Search =>
      (known) =>
        search(known).slice(0, MAX_RUNS),
  );
  const { data: history, ...gaps } = await readBackupHistory(call, inventory, { guests: [], also }, nodes);
  const jobs = jobsIn(history);
  const isAtGuest = ({ state, upid }: Task): boolean =>
    state === 'running' && history.records.get(upid)?.guests.find(({ result }) => result === 'unfinished')?.vmid === vmid;
  const events = {
    runs: history.byGuest.get(vmid)?.filter(({ task }) => jobs.includes(task)) ?? [],
    running: jobs.find(isAtGuest),
    deletions: deletionsIn(history).map((task) => ({ ...task, volume: history.records.get(task.upid)?.volume })),
  };
  const why = `only ${MAX_RUNS} of ${jobs.length} runs of backup jobs were read, failed ones first`;
  const { length } = unclearIn(history);
  const unknown = unreadGaps(length > 0, `${counted(length, 'failed backup run')} for several guests may include ${vmid}`);
  return withGaps(events, gaps, unknown, capGaps(jobs.length > MAX_RUNS, 'the other backup runs', why));
}

/** For a run whose log doesn't name the guest. One that came to all of its guests ends with `job errors`. */
function mayHaveMissed(run: BackupRun, guest: Guest | undefined, savedAt: number): boolean {
  if (!FAILURES.includes(run.task.state)) return false;
  if (lacksWholeLog(run)) return true;
  // A run that never came to the guest no longer matters once another has saved it.
  if (!wasActiveAfter(run.task, savedAt)) return false;
  return run.task.status !== 'job errors' && run.jobs.some((job) => guest && jobSelects(job, guest));
}

export const NO_BACKUP_EVENTS: BackupEvents = { runs: [], running: undefined, deletions: [] };

/** The runs that failed for the guest, and the deletions. */
export function tasksOfEvents({ runs, deletions } = NO_BACKUP_EVENTS): readonly Task[] {
  return [...runs.filter(({ ok }) => !ok).map(({ task }) => task), ...deletions];
}

/** By UPID, why each run failed for this very guest, and what each deletion removed. */
export function reasonsOfEvents({ runs, deletions } = NO_BACKUP_EVENTS): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>();
  for (const { task, why } of runs) if (why !== undefined) reasons.set(task.upid, why);
  for (const { upid, volume } of deletions) if (volume !== undefined) reasons.set(upid, `deleted ${volume}`);
  return reasons;
}
