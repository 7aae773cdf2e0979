/** A guest's live figures that stand out. They are quoted, and whether they are a fault is left to the reader. */

import { formatBytes, formatDuration, formatPercent } from '../../answer/units.ts';
import type { SuspectedCause } from '../../health/engine/when.ts';
import { describeBalloon } from '../../models/guests/guest-memory.ts';
import { mayRunWithoutDisks } from '../../pve/guests/read-guest-config.ts';
import type { GuestStatus } from '../../pve/guests/read-guest-status.ts';
import { isClockOff } from '../../util/time/clock-tolerance.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { GuestDetails } from './read-guest-details.ts';

/** A kernel keeps some memory for itself: a large share of a small VM's, or a small share of a large one's. */
const MAX_KERNEL_RESERVE = { bytes: 2 ** 30, share: 0.25 };
/** A firmware and a boot loader read and write less than this, and any system that boots does more. */
const MIN_BOOT_IO_BYTES = 8 * 2 ** 20;
const BOOT_DURATION_S = 2 * MINUTE;
const SEVERE_PRESSURE = 0.25;
/** Kerberos refuses a clock that is further off. */
const SEVERE_CLOCK_OFFSET_S = 5 * MINUTE;

/** The memory that a VM sees, if that is far less than it was given. */
export function memorySeen(live: GuestStatus | undefined): number | undefined {
  const { memSeen, balloon: given = 0, maxMem = given } = live ?? {};
  // What it keeps doesn't shrink with the balloon.
  const kept = Math.max(MAX_KERNEL_RESERVE.bytes, maxMem * MAX_KERNEL_RESERVE.share);
  return memSeen !== undefined && given - memSeen > kept ? memSeen : undefined;
}

/** What a VM has read and written since its start or its last migration, if that is less than a boot takes. */
export function littleDiskTraffic({
  live,
  agent,
  config,
}: Pick<GuestDetails, 'live' | 'agent'> & Partial<GuestDetails>): number | undefined {
  if (config !== undefined && mayRunWithoutDisks(config)) return undefined;
  const { diskRead, diskWrite, uptime = 0 } = live ?? {};
  if (agent === undefined || agent.state === 'responding' || diskRead === undefined || diskWrite === undefined) return undefined;
  return uptime >= BOOT_DURATION_S && diskRead + diskWrite < MIN_BOOT_IO_BYTES ? diskRead + diskWrite : undefined;
}

export interface Figure {
  readonly text: string;
  readonly symptom: SuspectedCause;
  /** True if guests that work well have it too, so that it leads only if nothing else does. */
  readonly isSlight?: boolean;
}

/** For the first line. The guest's record has each of them too. */
export function notableFigures({ live, agent }: Pick<GuestDetails, 'live' | 'agent'>): readonly Figure[] {
  const balloon = live && describeBalloon(live);
  const seen = memorySeen(live);
  const waits = live && highPressure(live);
  const ahead = agent?.clockAhead ?? 0;
  const waitsFor = (what: string, share: number | undefined, symptom: SuspectedCause) =>
    share && { text: `it waits for ${what} ${formatPercent(share)} of the time`, symptom, isSlight: share < SEVERE_PRESSURE };
  const clock = `its clock is ${formatDuration(Math.abs(ahead))} ${ahead > 0 ? 'ahead of' : 'behind'} the cluster's`;
  const isSlight = Math.abs(ahead) < SEVERE_CLOCK_OFFSET_S;
  const ofMemory = (text: string): Figure => ({ text, symptom: 'self-evident' });
  const figures: readonly (Figure | false | 0 | undefined)[] = [
    isClockOff(ahead) && { text: clock, isSlight, symptom: isSlight ? 'clock' : 'infrastructure' },
    seen && ofMemory(`it sees only ${formatBytes(seen)} of its ${formatBytes(live?.balloon ?? 0)} of memory`),
    balloon !== undefined && ofMemory(balloon),
    waitsFor('memory', waits?.pressure_memory, 'self-evident'),
    waitsFor('IO', waits?.pressure_io, 'infrastructure'),
    waitsFor('CPU', waits?.pressure_cpu, 'self-evident'),
  ];
  return figures.filter((figure) => typeof figure === 'object');
}

/** Waiting for this share of the time makes a guest slow. */
const HIGH_PRESSURE = 0.1;

export function highPressure({ pressure }: Pick<GuestStatus, 'pressure'>) {
  const ifHigh = (share = 0): number | undefined => (share >= HIGH_PRESSURE ? share : undefined);
  return {
    pressure_cpu: ifHigh(pressure?.cpuSome),
    pressure_io: ifHigh(pressure?.ioSome),
    pressure_memory: ifHigh(pressure?.memorySome),
  };
}
