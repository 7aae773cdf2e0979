/**
 * Finds the unread logs that would show what a backup holds. Say that `nas` lists a backup of VM 100 from nine days ago:
 *
 *     the task that ran at that time                  what the backup holds
 *     has had its log read                            is known
 *     is listed, but its log wasn't read              is unknown, until it has been
 *     may be in a list of tasks that wasn't read      is unknown
 *     is no longer listed, or its node is offline     is guessed from today's configuration
 *
 * If only a log shows the backup, a later task that couldn't be read may also have pruned or deleted it.
 */

import { type Guest, isOnline, type Node } from '../../../pve/inventory/inventory.ts';
import { type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive } from '../../../util/collections/derive.ts';
import { nonEmpty } from '../../../util/collections/non-empty.ts';
import { type BackupCopy, holdsDisk, isDiskless } from '../copy.ts';
import { type BackupHistory, type GuestResult, mayHaveSaved } from './history.ts';
import { MAX_LOGS_FOR_DISK } from './log-search.ts';
import { resultBehind, wasActiveAt } from './run-copies.ts';

/** A guest, which may have been removed, and the tasks that show its past. */
export interface GuestHistory {
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'node' | 'uptime'>;
  readonly history: BackupHistory | undefined;
  /** The guest's results in the runs that were read, newest first. */
  readonly results: readonly GuestResult[];
  readonly nodes: readonly Pick<Node, 'node' | 'status'>[];
}

interface UnreadLogs {
  readonly isLogUnread: boolean;
  readonly logsToRead: readonly Task[];
}

/** @param candidates the guest's backups, newest first. If `backup` holds no disk, an older one may. */
export function findUnreadLogs(
  backup: BackupCopy | undefined,
  candidates: readonly BackupCopy[],
  past: GuestHistory,
): UnreadLogs {
  const findUnread = (copies: readonly (BackupCopy | undefined)[]) =>
    copies.flatMap((copy) => (copy && findUnreadLogsOf(copy, past)) ?? []);
  const unread = findUnread(isDiskless(backup) ? sampleForDisk(candidates, past) : [backup]);
  // Once a backup with a disk is found behind empty ones, those in between may hold it too.
  const isBetween = ({ time = 0, volumes }: BackupCopy): boolean => volumes === undefined && time > (backup?.time ?? 0);
  const between = holdsDisk(backup) && isDiskless(candidates[0]) ? candidates.filter(isBetween) : [];
  const mayBePruned = backup !== candidates[0] && isDiskless(candidates[0]) && mayBePrunedUnread(backup, past);
  return {
    isLogUnread: mayBePruned || unread.some(({ isLogUnread }) => isLogUnread),
    logsToRead: [...unread, ...findUnread(between)].flatMap(({ logsToRead }) => logsToRead),
  };
}

/** Whether only a log shows the backup, and a later run whose log wasn't read may have pruned it. */
function mayBePrunedUnread(backup: BackupCopy | undefined, { guest, history }: GuestHistory): boolean {
  if (backup?.source !== 'log' || history === undefined) return false;
  const isLater = (task: Task): boolean => wasActiveAfter(task, backup.time ?? 0) && mayHaveSaved(task, guest, history.now);
  return derive(history, listUnreadTasks).some(isLater);
}

/** Returns the newest backups, and the oldest whose disks can still be found out, since a disk may have been lost weeks ago. */
function sampleForDisk(candidates: readonly BackupCopy[], past: GuestHistory): readonly (BackupCopy | undefined)[] {
  const hasLog = (copy: BackupCopy): boolean => (findUnreadLogsOf(copy, past)?.logsToRead.length ?? 0) > 0;
  const oldest = candidates.findLast((copy) => copy.volumes !== undefined || hasLog(copy));
  return [...candidates.slice(0, MAX_LOGS_FOR_DISK), oldest?.volumes === undefined ? oldest : undefined];
}

/** Returns undefined if the log of a listed backup was read, or if the backup itself wasn't. */
function findUnreadLogsOf(copy: BackupCopy, { guest, history, results, nodes }: GuestHistory): UnreadLogs | undefined {
  const { time, source } = copy;
  if (history === undefined || time === undefined || source === 'group') return undefined;
  if (source === 'log') return { isLogUnread: mayBeRemovedUnseen(copy, guest, history), logsToRead: [] };
  if (resultBehind(copy, results) !== undefined) return undefined;
  const unread = derive(history, listUnreadTasks).filter(
    (task) => wasActiveAt(task, time) && mayHaveSaved(task, guest, history.now) && isOnline(nodes, task.node),
  );
  // A guest's uptime restarts when it migrates, so an earlier backup may have been made on any node.
  const mayHaveMoved = time < history.now - (guest.uptime ?? 0);
  const mayBeUnlisted = listUnseenNodes(history, time).some((node) => mayHaveMoved || node === guest.node);
  // A backup server's list of files shows a VM's disks too. The log then only adds its errors.
  const areDisksKnown = holdsDisk(copy) || isDiskless(copy);
  return {
    isLogUnread: !areDisksKnown && (unread.length > 0 || mayBeUnlisted),
    logsToRead: nonEmpty(unread.filter(({ node }) => node === guest.node)) ?? unread,
  };
}

function mayBeRemovedUnseen({ time = 0, node }: BackupCopy, guest: GuestHistory['guest'], history: BackupHistory): boolean {
  const isLaterBackup = (task: Task): boolean =>
    isTaskType(task, 'backup') && wasActiveAfter(task, time) && mayHaveSaved(task, guest, history.now);
  // Any node can delete a backup on a shared storage.
  const mayBeDeleted = listUnseenNodes(history, time).some((unseen) => unseen === (node ?? unseen));
  return mayBeDeleted || history.unreadable.some(isLaterBackup);
}

/** The online nodes whose tasks since that time aren't known. For a node without a list, the cluster's has the last 25. */
function listUnseenNodes({ unlistedNodes, tasks }: BackupHistory, since: number): readonly string[] {
  return unlistedNodes.filter((node) => !tasks.some((task) => task.node === node && !wasActiveAfter(task, since)));
}

function listUnreadTasks({ runs }: BackupHistory): readonly Task[] {
  return runs.filter(({ log }) => log?.isWhole !== true).map(({ task }) => task);
}
