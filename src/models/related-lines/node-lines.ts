/**
 * Finds the lines of a node's journal that name nothing of a guest, but came when it had a problem. They needn't be the
 * cause.
 */

import type { Digest, LineGroup } from '../../logs/digest.ts';
import { beginsOrEndsIn, problemLinesIn } from '../../logs/digest-lines.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { lengthOf, type Period, widened } from '../../util/time/period.ts';

/**
 * How far from the guest's problem a fault still counts. A hang is logged minutes after it began, and a guest takes some
 * time to feel a fault.
 */
const FAULT_MARGIN_SECONDS = 10 * MINUTE;
/** Other problems count only in periods up to this long. In a longer one, a node always complains of something. */
const MAX_SHORT_PERIOD_SECONDS = 5 * MINUTE;
export const BOOT_SECONDS = 5 * MINUTE;
/** Enough of a task's status to recognise it in a line that was shortened. */
const STATUS_PREFIX_CHARS = 40;

/**
 * Whether one of a group's lines probably came in the period. Only the first and the last have a time, so the others are
 * assumed to be evenly spread.
 */
export function wasLoggedIn(group: LineGroup, period: Period): boolean {
  if (beginsOrEndsIn(group, period)) return true;
  const spansIt = group.first < period.from && period.to < group.last;
  const secondsPerLine = (group.last - group.first) / group.count;
  return spansIt && secondsPerLine <= lengthOf(period);
}

/** Returns the unmistakable faults around these times, and then the other problems that began or ended within a short one. */
export function linesAtTheTime(nodeLines: readonly LineGroup[], times: readonly Period[]): readonly LineGroup[] {
  const widenedTimes = times.map((time) => widened(time, FAULT_MARGIN_SECONDS));
  const shortTimes = times.filter((time) => lengthOf(time) <= MAX_SHORT_PERIOD_SECONDS);
  const faults = nodeLines.filter((group) => isSeriousFault(group) && widenedTimes.some((time) => wasLoggedIn(group, time)));
  const others = problemLinesIn(nodeLines).filter((group) => shortTimes.some((time) => beginsOrEndsIn(group, time)));
  return [...new Set([...faults, ...others])];
}

function isSeriousFault({ fault, level }: LineGroup): boolean {
  return fault !== undefined && level === 'error';
}

/**
 * Whether a line is about a VM that can't be identified. The kernel names a virtual CPU by its thread, and the API doesn't
 * tell whose thread that is.
 */
export function isOfUnknownVm({ program, vmids, example = '' }: LineGroup): boolean {
  return program === 'kernel' && vmids.length === 0 && /\bCPU \d+\/KVM\b/.test(example);
}

/**
 * Whether a line only repeats the status of one of these tasks. The worker of a task that fails writes its status to the
 * journal too.
 */
export function repeatsTaskStatus({ example }: LineGroup, tasks: readonly Pick<Task, 'status'>[]): boolean {
  return (
    example !== undefined &&
    tasks.some(({ status }) => status?.slice(0, STATUS_PREFIX_CHARS) === example.slice(0, STATUS_PREFIX_CHARS))
  );
}

/**
 * A guest's starts since its node's boot. Undefined if one of them didn't fail.
 *
 * @param tasks the guest's on that node
 */
export function failedStartsSince(boot: number, tasks: readonly Task[]): readonly Task[] | undefined {
  const starts = tasks.filter((task) => isTaskType(task, 'start') && (task.start ?? 0) >= boot);
  return starts.every(({ state }) => state === 'failed') ? starts : undefined;
}

/** Returns what went wrong in a boot. Lines about the systemd units that the failed starts' errors mention come first. */
export function linesOfBoot(digest: Digest, boot: number, starts: readonly Task[]): readonly LineGroup[] {
  const errorWords = new Set(starts.flatMap(({ status = '' }) => status.toLowerCase().split(/[^a-z\d]+/)));
  const namesUnitInError = ({ example = '' }: LineGroup): boolean => wordsOfUnitsIn(example).some((word) => errorWords.has(word));
  const isOfBoot = (group: LineGroup): boolean =>
    group.vmids.length === 0 && group.first >= boot && group.first - boot <= BOOT_SECONDS && !repeatsTaskStatus(group, starts);
  const named = digest.linesAbout((group) => isOfBoot(group) && namesUnitInError(group));
  const others = digest.linesAbout((group) => isOfBoot(group) && !namesUnitInError(group));
  return problemLinesIn([...named.unusual, ...others.unusual]);
}

/** Splits the names of the systemd units in a line into words: `mnt-nas.mount` gives `mnt` and `nas`. */
function wordsOfUnitsIn(line: string): readonly string[] {
  const units = line.toLowerCase().match(/[\w@-]+(?=\.(?:service|socket|mount)\b)/g) ?? [];
  return units.flatMap((unit) => unit.split(/[-@_]/)).filter((word) => word !== 'systemd' && word !== 'pve');
}

/** Drops repeated lines, which occur when lists that were selected separately are joined. */
export function distinctLines(lines: readonly LineGroup[]): readonly LineGroup[] {
  return [...groupBy(lines, ({ program, example }) => `${program} ${example}`).values()].map(([first]) => first);
}
