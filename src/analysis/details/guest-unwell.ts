/** A guest that runs, but is slow, frozen or silent: since when, and what was done to it before. */

import { HALTED } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import type { Explained } from '../../pve/metrics/explain.ts';
import type { Observation } from '../../pve/metrics/observe.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { DAY, HOUR } from '../../time/durations.ts';
import type { LastChange } from './guest-last-change.ts';
import type { Dossier } from './read-guest-details.ts';

interface Signs {
  readonly guest: Pick<Guest, 'status'>;
  readonly dossier: Pick<Dossier, 'tasks'>;
  readonly strains: readonly string[];
  readonly history: readonly Explained[];
}

/** How long before its trouble a task is worth naming, and how long ago if the trouble has no time. */
const SHORTLY = { dated: HOUR, undated: 6 * HOUR };

/** A silent agent is no sign: it may never have been installed. A guest that froze shows in its history. */
export function isUnwell({ guest, strains, history }: Omit<Signs, 'dossier'>): boolean {
  if (guest.status !== 'running') return HALTED.has(guest.status);
  return strains.length > 0 || ongoingTrouble(history) !== undefined;
}

/** The marked change in its own history that still goes on, unless it comes every day. */
export function ongoingTrouble(history: readonly Explained[]): Observation | undefined {
  const own = history.filter(({ isOfHost, recurs }) => !isOfHost && recurs === undefined).map(({ observation }) => observation);
  return own.find(({ kind, isSevere, isOngoing }) => isSevere && isOngoing && (kind === 'plateau' || kind === 'peak'));
}

export function taskBeforeTrouble(signs: Signs, now: number): Task | undefined {
  if (!isUnwell(signs)) return undefined;
  const onset = ongoingTrouble(signs.history);
  const from = onset === undefined ? now - SHORTLY.undated : onset.from - SHORTLY.dated;
  const to = onset === undefined ? now : onset.from + onset.interval;
  return signs.dossier.tasks?.find((task) => {
    const { type, start = 0, end = start } = task;
    return (
      does({ type }, 'snapshot', 'delete-snapshot', 'resume', 'move-disk', 'resize') &&
      hasSucceeded(task) &&
      end >= from &&
      start <= to
    );
  });
}

/** Whether its last start or move came within a day before its trouble. Here a silent agent counts, because that day passes. */
export function changedBeforeTrouble(
  signs: Omit<Signs, 'dossier'> & {
    readonly dossier: Pick<Dossier, 'agent'>;
    readonly lastChange: Pick<LastChange, 'time'> | undefined;
  },
  now: number,
): boolean {
  if (!isUnwell(signs) && signs.dossier.agent?.state !== 'not responding') return false;
  const onset = ongoingTrouble(signs.history)?.from ?? now;
  return onset - (signs.lastChange?.time ?? 0) < DAY;
}
