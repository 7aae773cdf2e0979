/** The backups that a log shows to have been written whole. */

import { MINUTE } from '../../util/time/durations.ts';
import type { GuestType } from '../inventory/read-inventory.ts';
import type { LogLine } from '../tasks/read-task-log.ts';
import type { Task } from '../tasks/read-tasks.ts';
import { backupStepOf, type GuestOutcome } from '../tasks/task-failure.ts';

export interface SavedGuest {
  readonly vmid: number;
  readonly type: GuestType | undefined;
  /** When its backup began, in seconds since the epoch. */
  readonly time: number;
  /** The archive's path, unless it went to a backup server. */
  readonly file: string | undefined;
}

const CLOCK = /^INFO: (?:Backup started|Backup finished|Failed) at (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d)/;
const ARCHIVE = /^INFO: creating (?:vzdump )?archive '(\/[^']+)'/;
const TYPES: readonly GuestType[] = ['qemu', 'lxc'];
/** Every time zone is a multiple of this away from UTC. */
const ZONE_STEP = 15 * MINUTE;

export function savedGuests(task: Task, lines: readonly LogLine[], outcomes: readonly GuestOutcome[]): readonly SavedGuest[] {
  const { start = 0, end = Number.POSITIVE_INFINITY } = task;
  const texts = lines.map(({ text }) => text);
  const parts = partsByGuest(texts);
  const offset = utcOffsetOf(task, texts);
  const whole = outcomes.filter(({ result, isSaved }) => result === 'ok' || isSaved);
  return whole.map(({ vmid, snapshotTime }) => {
    const own = parts.get(vmid) ?? [];
    const [clock] = clocksIn(own);
    const began = clock === undefined ? start : clock - offset;
    return {
      vmid,
      type: TYPES.find((type) => own[0]?.endsWith(`(${type})`)),
      time: snapshotTime || Math.min(end, Math.max(start, began)),
      file: own.flatMap((text) => ARCHIVE.exec(text)?.[1] ?? [])[0],
    };
  });
}

function partsByGuest(texts: readonly string[]): ReadonlyMap<number, readonly string[]> {
  const parts = new Map<number, string[]>();
  let part: string[] = [];
  for (const text of texts) {
    const mark = backupStepOf(text);
    if (mark?.step === 'started') {
      part = [];
      parts.set(mark.vmid, part);
    }
    part.push(text);
  }
  return parts;
}

/** The node's local times, read as if they were UTC. */
function clocksIn(texts: readonly string[]): readonly number[] {
  const found = texts.map((text) => CLOCK.exec(text)).filter((match) => match !== null);
  return found.map(([, day, time]) => Date.parse(`${day}T${time}Z`) / 1000).filter(Number.isFinite);
}

/** A log names no time zone. Its first time is about the task's start, unless the run had to wait for another. */
function utcOffsetOf({ start = 0, end }: Task, texts: readonly string[]): number {
  const clocks = clocksIn(texts);
  const hasWaited = texts.includes('INFO: got global lock');
  const apart = hasWaited && end !== undefined ? (clocks.at(-1) ?? end) - end : (clocks[0] ?? start) - start;
  return Math.round(apart / ZONE_STEP) * ZONE_STEP;
}
