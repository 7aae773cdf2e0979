/** What the journal says about a task's guests and their node while it ran. QEMU's own errors are there, and not in the task's log. */

import { capGaps } from '../../api/make-gaps.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Digest, LineGroup } from '../../logs/digest.ts';
import { type LoggedGuest, linesAboutGuest } from '../../models/related-lines/guest-lines.ts';
import { linesAtTheTime, repeatsTaskStatus, wasLoggedIn } from '../../models/related-lines/node-lines.ts';
import { pickedText, pickLines } from '../../models/related-lines/read-lines-about.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import type { Involved } from '../../pve/tasks/involved.ts';
import { type Task, type TaskList, timeOfTask } from '../../pve/tasks/read-tasks.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import type { FailedTask } from './read-lock-holder.ts';

/**
 * Returns the lines as text. Undefined if there are none, or the task is older than a day, or the caller can't read the
 * journal.
 *
 * @param config that of the task's only guest
 * @param nodeTasks the tasks of its node, up to and including this one
 */
export async function readTaskJournal(
  call: Call,
  inventory: Inventory,
  { upid, node, start }: FailedTask,
  { guests, target = node }: Involved,
  config: GuestConfig | undefined,
  nodeTasks: TaskList | undefined,
): Promise<Reading<string | undefined>> {
  if (call.journal !== 'allowed' || guests.length === 0 || start < call.now() / 1000 - DAY) return NOT_ASKED;
  const nodes = unique([target, node]).filter((name) => isOnline(inventory.nodes, name));
  // A digest is a node's journal, with similar lines grouped.
  const digests = await readLastDayDigests(call, nodes);
  // Most failures are explained without the journal, so a missing privilege isn't reported as a gap.
  const lacksPrivilege = digests.hidden.length > 0;
  if (digests.data.length === 0) return lacksPrivilege ? NOT_ASKED : withGaps(undefined, digests);

  // A task's end time is only in the node's task list, not in its status.
  const task = nodeTasks?.tasks.find((each) => each.upid === upid);
  if (task?.end === undefined)
    return withGaps(
      undefined,
      capGaps(true, "the task's journal lines", "the journal wasn't searched, because the task's end isn't known"),
    );
  const subjects = guests.map(({ vmid }) => ({ vmid, config }));
  const lines = pickLines(digests.data, (digest) => linesOfTask(digest, task, subjects));
  return withGaps(pickedText(lines, call.now()), digests);
}

/** Picks the lines about the task's guests and node while it ran, except those that only repeat its result. */
export function linesOfTask(digest: Digest, task: Task, guests: readonly LoggedGuest[]): readonly LineGroup[] {
  const period = timeOfTask(task);
  const linesByGuest = guests.map((guest) => linesAboutGuest(digest, guest));
  // A provoked line is only the effect of some client's request.
  const guestLines = linesByGuest.flatMap(({ own }) => own).filter((group) => !group.isProvoked && wasLoggedIn(group, period));
  const nodeLines = linesAtTheTime(linesByGuest[0]?.ofNode ?? [], [period]);
  return [...guestLines, ...nodeLines].filter((group) => !repeatsTaskStatus(group, [task]));
}
