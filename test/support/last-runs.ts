import { createHistoryBuilder } from '../../src/models/backups/history/build-history.ts';
import { parseBackupLog } from '../../src/pve/backups/backup-log.ts';
import { newestTaskFirst } from '../../src/pve/tasks/read-tasks.ts';
import { NOW, task } from './health-facts.ts';

/** The history of these tasks on n1. Those that have a `log` count as read. */
export function historyOf(tasks, more = {}) {
  const recordOf = (one) => parseBackupLog({ lines: one.log.map((text, at) => ({ n: at + 1, text })), total: 0 }, one);
  const sources = {
    ...{ now: NOW, guests: [], jobs: [], definitions: [], listedSince: new Map([['n1', 0]]), unlistedNodes: [], unreadable: [] },
    tasks: tasks.toSorted(newestTaskFirst),
    records: new Map(tasks.filter(({ log }) => log).map((one) => [one.upid, recordOf(one)])),
    ...more,
  };
  return createHistoryBuilder(sources)(sources.records);
}

/** A successful backup on n1, an hour ago, with these lines in guest 100's part of its log. */
export function lastRunWith(...texts: readonly string[]) {
  const log = ['INFO: Starting Backup of VM 100 (qemu)', ...texts, 'INFO: Finished Backup of VM 100 (00:01:00)'];
  return historyOf([task('vzdump', { log })]);
}

/** A history that has just these runs, by vmid. */
export function withRuns(byGuest) {
  return { ...listedSince(0), byGuest };
}

/** A history without runs, in which the tasks of pve1 reach back to a time. */
export function listedSince(end) {
  return historyOf(end === undefined ? [] : [task('startall', { node: 'pve1', end })], { listedSince: new Map([['pve1', 0]]) });
}
