/**
 * Finds the lines of a node's journal that don't name a guest, but were logged when it had a problem. They needn't be the cause.
 *
 * If the start of VM 140 fails, `kernel: page allocation failure` from a second into that task is shown with it. An ordinary
 * error from three minutes later is not, but an unmistakable *fault*, such as a hung task, would be.
 *
 * A `Digest` is the summary of the node's journal. A `LineGroup` is a set of similar lines in it: `count` of them, logged from
 * `first` to `last`, with one `example`, and the `vmids` of the guests that they concern.
 */

import type { Digest, LineGroup } from '../../logs/digest.ts';
import { beginsOrEndsIn, problemLinesIn } from '../../logs/digest-lines.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique, uniqueBy } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { lengthOf, type Period, widened } from '../../util/time/period.ts';

/**
 * How far from the guest's problem a fault still counts. A hang is logged minutes after it began, and a guest takes some
 * time to feel a fault.
 */
const FAULT_MARGIN_SECONDS = 10 * MINUTE;
/** Errors and warnings that aren't faults count only in periods up to this long. In a longer one, a node always logs some. */
const MAX_SHORT_PERIOD_SECONDS = 5 * MINUTE;
/** Lines up to this long after a boot count as part of it. */
export const BOOT_SECONDS = 5 * MINUTE;
/** Enough of a task's status to recognise it in a line that was shortened. */
const STATUS_PREFIX_CHARS = 40;

/**
 * Whether one of a group's lines probably came in the period. Only the first and the last have a time, so the others are
 * assumed to be evenly spread.
 */
export function wasLoggedIn(group: LineGroup, period: Period): boolean {
  if (beginsOrEndsIn(group, period)) return true;
  // The lines began before the period and ended after it. One fell within it if they came often enough.
  const spansIt = group.first < period.from && period.to < group.last;
  const secondsPerLine = (group.last - group.first) / group.count;
  return spansIt && secondsPerLine <= lengthOf(period);
}

/**
 * Returns the faults within ten minutes of the guest's problems, and then the other errors and warnings that began or ended
 * during a short one.
 *
 * @param times when the guest had problems
 */
export function linesAtTheTime(nodeLines: readonly LineGroup[], times: readonly Period[]): readonly LineGroup[] {
  const widenedTimes = times.map((time) => widened(time, FAULT_MARGIN_SECONDS));
  const shortTimes = times.filter((time) => lengthOf(time) <= MAX_SHORT_PERIOD_SECONDS);
  const faults = nodeLines.filter((group) => isSeriousFault(group) && widenedTimes.some((time) => wasLoggedIn(group, time)));
  const others = problemLinesIn(nodeLines).filter((group) => shortTimes.some((time) => beginsOrEndsIn(group, time)));
  return unique([...faults, ...others]);
}

function isSeriousFault({ fault, level }: LineGroup): boolean {
  return fault !== undefined && level === 'error';
}

/**
 * Whether a line is about a VM that can't be identified, as in `CPU 1/KVM/6044 took a split_lock trap`. The kernel names the
 * virtual CPU by its thread, and the API doesn't show whose thread that is.
 */
export function isOfUnknownVm({ program, vmids, example = '' }: LineGroup): boolean {
  return program === 'kernel' && vmids.length === 0 && /\bCPU \d+\/KVM\b/.test(example);
}

/**
 * Whether a line only repeats the `status` (the error message) of one of these tasks. A failed task logs it in the journal too.
 */
export function repeatsTaskStatus({ example }: LineGroup, tasks: readonly Pick<Task, 'status'>[]): boolean {
  return (
    example !== undefined &&
    tasks.some(({ status }) => status?.slice(0, STATUS_PREFIX_CHARS) === example.slice(0, STATUS_PREFIX_CHARS))
  );
}

/**
 * Returns a guest's start tasks since its node's boot, if all of them failed. An empty list means that none was tried, and
 * undefined that one didn't fail.
 *
 * @param tasks the guest's tasks on that node
 */
export function failedStartsSince(bootTime: number, tasks: readonly Task[]): readonly Task[] | undefined {
  const starts = tasks.filter((task) => isTaskType(task, 'start') && (task.start ?? 0) >= bootTime);
  return starts.every(({ state }) => state === 'failed') ? starts : undefined;
}

/**
 * Returns the errors and warnings of a boot, likeliest cause first. If a start failed with `cannot reach the gizmo socket`,
 * a line about `gizmo.socket` goes ahead of the others.
 *
 * @param failedStarts the guest's, since that boot
 */
export function linesOfBoot(digest: Digest, bootTime: number, failedStarts: readonly Task[]): readonly LineGroup[] {
  const errorWords = new Set(failedStarts.flatMap(({ status = '' }) => status.toLowerCase().split(/[^a-z\d]+/)));
  const namesUnitInError = ({ example = '' }: LineGroup): boolean => wordsOfUnitsIn(example).some((word) => errorWords.has(word));
  const beganDuringBoot = ({ first }: LineGroup): boolean => first >= bootTime && first - bootTime <= BOOT_SECONDS;
  const isCandidate = (group: LineGroup): boolean =>
    group.vmids.length === 0 && beganDuringBoot(group) && !repeatsTaskStatus(group, failedStarts);
  // The digest is asked twice, because it merges similar lines, and another line could replace the one that names the unit.
  const namingUnit = digest.linesAbout((group) => isCandidate(group) && namesUnitInError(group));
  const others = digest.linesAbout((group) => isCandidate(group) && !namesUnitInError(group));
  // `unusual` leaves out everyday lines, unless they plainly report a failure.
  return problemLinesIn([...namingUnit.unusual, ...others.unusual]);
}

/** Returns the words of the systemd units in a line, except `systemd` and `pve`: `mnt-nas.mount` gives `mnt` and `nas`. */
function wordsOfUnitsIn(line: string): readonly string[] {
  const units = line.toLowerCase().match(/[\w@-]+(?=\.(?:service|socket|mount)\b)/g) ?? [];
  return units.flatMap((unit) => unit.split(/[-@_]/)).filter((word) => word !== 'systemd' && word !== 'pve');
}

/** Drops repeated lines, which occur when lists that were selected separately are joined. */
export function distinctLines(lines: readonly LineGroup[]): readonly LineGroup[] {
  return uniqueBy(lines, ({ program, example }) => `${program} ${example}`);
}
