/**
 * Reads what the verdicts on guests' backups need once those have been found, and gives the verdicts. Every answer that names a
 * guest's backup comes through here.
 *
 * A healthy guest costs no request: it has been running since before its backups, and its last job's log has been read.
 */

import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { derive } from '../../util/collections/derive.ts';
import { type BackupFacts, createBackupJudge, type GuestCoverage } from './coverage.ts';
import type { BackupHistory } from './history/history.ts';
import type { Search } from './history/log-search.ts';
import { readMoreLogs, readOtherNodes } from './history/read-history.ts';
import { readCreationTimes } from './read-creation-times.ts';
import type { RestoreVerdict } from './restore.ts';
import type { CoverageOptions } from './verdict.ts';

/** The backups that were found, with the history. */
export type FoundFacts = Omit<BackupFacts, 'creationTimes' | 'undated'> & {
  readonly everywhere: { readonly history: BackupHistory };
};

export interface Verdicts {
  readonly verdicts: readonly GuestCoverage[];
  /** All that they rest on. */
  readonly facts: BackupFacts;
}

/** @param configs configurations that have been read already */
export async function readVerdicts(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
  found: FoundFacts,
  options: CoverageOptions,
  configs?: ReadonlyMap<number, GuestConfig>,
): Promise<Reading<Verdicts>> {
  const { everywhere, server } = found;
  const copies = [...everywhere.backups, ...server.backups];
  const creations = await readCreationTimes(call, inventory, guests, copies, everywhere.listing, configs);
  const datedFacts = { ...found, creationTimes: creations.data, undated: creations.undated };
  const factsWith = (history: BackupHistory): BackupFacts => ({ ...datedFacts, everywhere: { ...everywhere, history } });
  const createJudge = (history: BackupHistory) => createBackupJudge(factsWith(history), options);
  const logs = await judgeWithLogs(call, inventory, guests, everywhere.history, createJudge);
  return withGaps({ verdicts: logs.data.verdicts, facts: factsWith(logs.data.history) }, creations, logs);
}

/**
 * Judges guests, reads the logs that some verdicts ask for, and judges those guests again. The logs are those of the backups to
 * restore and of attempts to restore them, so that no verdict depends on which logs were read for other reasons.
 *
 * @param createJudge returns the judge for one state of the history
 */
export async function judgeWithLogs<G, V extends RestoreVerdict>(
  call: Call,
  inventory: Inventory,
  guests: readonly G[],
  known: BackupHistory,
  createJudge: (history: BackupHistory) => (guest: G) => V,
): Promise<Reading<{ readonly verdicts: readonly V[]; readonly history: BackupHistory }>> {
  const judgeEach = (some: readonly G[], history: BackupHistory): ReadonlyMap<G, V> => {
    const judge = createJudge(history);
    return new Map(some.map((guest) => [guest, judge(guest)]));
  };
  const firstVerdicts = judgeEach(guests, known);
  const mayBeOnOtherNode = (verdict: V | undefined): boolean => verdict?.isLogUnread === true && known.unlistedNodes.length > 0;
  const isOpen = (verdict: V | undefined): boolean => mayBeOnOtherNode(verdict) || listWantedLogs(verdict).length > 0;
  const openGuests = guests.filter((guest) => isOpen(firstVerdicts.get(guest)));
  if (openGuests.length === 0) return withGaps({ verdicts: [...firstVerdicts.values()], history: known });

  const needsOtherNodes = openGuests.some((guest) => mayBeOnOtherNode(firstVerdicts.get(guest)));
  const listed = needsOtherNodes ? await readOtherNodes(call, inventory, known) : withGaps(known);
  const judgeOpen = (history: BackupHistory) => judgeEach(openGuests, history);
  const searchFor =
    (guest: G): Search =>
    (history) =>
      listWantedLogs(derive(history, judgeOpen).get(guest));
  const { data: history, ...gaps } = await readMoreLogs(call, inventory, listed.data, openGuests.map(searchFor));
  const verdicts = new Map([...firstVerdicts, ...derive(history, judgeOpen)]);
  return withGaps({ verdicts: [...verdicts.values()], history }, listed, gaps);
}

function listWantedLogs(verdict: RestoreVerdict | undefined): readonly Task[] {
  return verdict === undefined ? [] : [...verdict.logsToRead, ...verdict.unreadRestores];
}
