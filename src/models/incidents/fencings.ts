/**
 * Pieces together each fencing: HA gives up on a lost node, and moves that node's guests to others. For example:
 *
 *     Node hv3 was fenced at 09:11Z, after it lost corosync links and quorum, and its watchdog expired.
 *     HA moved 101, 102, 105 to hv2.
 *
 * The time and the moves come from the journal of HA's master, and the reasons from the journal of hv3 itself. If the master's
 * journal wasn't read, the tasks can still show the moves, and the node "was probably fenced".
 *
 * A *digest* is the summary of one node's journal. A `Recovery` is the move of one guest from the lost node to another.
 */

import { shortList } from '../../answer/units.ts';
import { ISOLATION as ALL_STEPS, type IsolationStep, type Recovery } from '../../logs/cluster-log.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';
import { MAX_FENCING_SECONDS } from '../../pve/tasks/guest-moves.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';

export interface Fencing {
  readonly node: string;
  /** When the trouble began: the time of the earliest of its `steps` or, without any, four minutes before `time`. */
  readonly from: number;
  /** When HA declared it fenced or, if that wasn't read, the first sign of that. */
  readonly time: number;
  /** False if only the tasks show it. */
  readonly isLogged: boolean;
  /** What the node itself logged just before, such as `['links', 'quorum']`. Undefined if that time's journal wasn't read. */
  readonly steps: readonly IsolationStep[] | undefined;
  /** The guests that HA moved to other nodes. */
  readonly recoveries: readonly Recovery[];
}

/** How far before a fencing the node's own lines are searched. HA declares a node fenced about two minutes after its loss. */
const LEAD_UP_SECONDS = 4 * MINUTE;
const MAX_LISTED_GUESTS = 8;

/** One piece of evidence that a node was fenced. */
interface Sign {
  readonly node: string;
  readonly time: number;
  readonly source: 'journal' | 'tasks';
  /** The guest's move that shows it. Not set for HA's own line that it fenced the node. */
  readonly move?: Recovery;
}

/**
 * Returns the fencings, oldest first.
 *
 * @param movesInTasks the guests that HA started on another node without a migration, going by the tasks
 */
export function fencingsIn(digests: readonly NodeDigest[], movesInTasks: readonly Recovery[]): readonly Fencing[] {
  return groupByFencing(collectSigns(digests, movesInTasks)).map((signs) => {
    const [{ node, time }] = signs;
    const nodeDigest = digests.find((digest) => digest.node === node);
    const { beganAt, steps } = findLeadUp(time, nodeDigest);
    return {
      node,
      time,
      from: beganAt,
      steps,
      isLogged: signs.some((sign) => sign.source === 'journal'),
      recoveries: signs.flatMap(({ move }) => move ?? []),
    };
  });
}

/** Returns the evidence from the journals, and what the tasks add to it, oldest first. */
function collectSigns(digests: readonly NodeDigest[], movesInTasks: readonly Recovery[]): readonly Sign[] {
  const loggedFencings = digests.flatMap(({ cluster }) => cluster.fenced);
  const loggedMoves = digests.flatMap(({ cluster }) => cluster.recoveries);
  const unloggedMoves = movesInTasks.filter((move) => !isInJournal(move, loggedMoves) && !hasUnclearOrigin(move, movesInTasks));
  const signs = [
    ...loggedFencings.map(({ node, time }): Sign => ({ node, time, source: 'journal' })),
    ...loggedMoves.map((move): Sign => ({ node: move.from, time: move.time, source: 'journal', move })),
    ...unloggedMoves.map((move): Sign => ({ node: move.from, time: move.time, source: 'tasks', move })),
  ];
  return signs.sort((a, b) => a.time - b.time);
}

/** Whether HA logged this move too: up to ten minutes before the tasks show it, or up to a minute after. */
function isInJournal({ vmid, time }: Recovery, loggedMoves: readonly Recovery[]): boolean {
  return loggedMoves.some((move) => move.vmid === vmid && move.time <= time + MINUTE && time - move.time < MAX_FENCING_SECONDS);
}

/** Whether the same move is listed from several nodes. If they were lost together, the tasks don't show which had the guest. */
function hasUnclearOrigin(move: Recovery, movesInTasks: readonly Recovery[]): boolean {
  const sameMoves = movesInTasks.filter(({ vmid, time }) => vmid === move.vmid && time === move.time);
  return sameMoves.some((other) => other.from !== move.from);
}

/**
 * Groups the signs into fencings. A guest's move joins a fencing of its node from the last ten minutes, if there is one. Any
 * other sign begins a new fencing.
 */
function groupByFencing(signs: readonly Sign[]): readonly [Sign, ...Sign[]][] {
  const groups: [Sign, ...Sign[]][] = [];
  for (const sign of signs) {
    const recent = groups.findLast(([first]) => first.node === sign.node && sign.time - first.time < MAX_FENCING_SECONDS);
    const isGuestMove = sign.move !== undefined;
    if (recent !== undefined && isGuestMove) recent.push(sign);
    else groups.push([sign]);
  }
  return groups;
}

/** Returns what the node itself logged in the minutes before it was fenced, and when that began. */
function findLeadUp(
  fencedAt: number,
  digest: NodeDigest | undefined,
): { readonly beganAt: number; readonly steps: Fencing['steps'] } {
  const searchStart = fencedAt - LEAD_UP_SECONDS;
  if (digest === undefined) return { beganAt: searchStart, steps: undefined };
  const logged = digest.cluster.isolation.filter(({ time }) => searchStart <= time && time <= fencedAt);
  const [firstLogged] = logged;
  if (firstLogged !== undefined) {
    const steps = ALL_STEPS.filter((step) => logged.some((entry) => entry.step === step));
    return { beganAt: firstLogged.time, steps };
  }
  // Finding nothing counts only if those minutes were read: the journal reaches back to them, and none were skipped.
  const { from: journalStart, skippedUntil = 0 } = digest;
  const wereMinutesRead = journalStart <= searchStart && skippedUntil <= searchStart;
  return { beganAt: searchStart, steps: wereMinutesRead ? [] : undefined };
}

/**
 * For example, `node hv3 was fenced 21 min ago, after it lost corosync links and quorum, and its watchdog expired`.
 *
 * @param when such as `21 min ago`
 */
export function fencingText({ node, isLogged, steps }: Fencing, when: string): string {
  const fenced = isLogged ? `node ${node} was fenced ${when}` : `node ${node} was probably fenced ${when}, going by the tasks`;
  if (steps === undefined) return `${fenced} (its journal of that time wasn't read)`;
  if (steps.length === 0) return `${fenced}, and had logged no loss of links or quorum`;
  const losses = [steps.includes('links') && 'corosync links', steps.includes('quorum') && 'quorum'].filter(Boolean);
  const causes = [
    losses.length > 0 && `it lost ${losses.join(' and ')}`,
    steps.includes('watchdog') && 'its watchdog expired',
    steps.includes('shutdown') && 'it had been shut down cleanly',
  ];
  return `${fenced}, after ${causes.filter(Boolean).join(', and ')}`;
}

/** Returns {@link fencingText} and, if HA moved guests, a second sentence: `HA moved 101, 102, 105 to hv2`. */
export function fencingStory(fencing: Fencing, when: string): readonly string[] {
  const moves = [...groupBy(fencing.recoveries, ({ to: newNode }) => newNode)].map(([newNode, recoveries]) => {
    const vmids = recoveries.map(({ vmid }) => vmid).sort((a, b) => a - b);
    return `${shortList(vmids, MAX_LISTED_GUESTS)} to ${newNode}`;
  });
  return [fencingText(fencing, when), ...(moves.length === 0 ? [] : [`HA moved ${moves.join(' and ')}`])];
}
