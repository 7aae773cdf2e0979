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
/** A guest that waits for this share of the time has more than a slight problem. */
const SEVERE_PRESSURE = 0.25;
/** Kerberos refuses a clock that is further off. */
const SEVERE_CLOCK_OFFSET_S = 5 * MINUTE;

/** The memory that a VM sees, if that is far less than it was given. */
export function memorySeen(live: GuestStatus | undefined): number | undefined {
  if (live?.memSeen === undefined) return undefined;
  const givenBytes = live.balloon ?? 0;
  // The kernel's reserve doesn't shrink with the balloon.
  const reserve = Math.max(MAX_KERNEL_RESERVE.bytes, (live.maxMem ?? givenBytes) * MAX_KERNEL_RESERVE.share);
  return givenBytes - live.memSeen > reserve ? live.memSeen : undefined;
}

/** What a VM has read and written since its start or its last migration, if that is less than a boot takes. */
export function littleDiskTraffic({ live, agent, config }: GuestDetails): number | undefined {
  if (config !== undefined && mayRunWithoutDisks(config)) return undefined;
  const { diskRead, diskWrite, uptime = 0 } = live ?? {};
  // An agent that responds proves that the system has booted.
  const mayNotHaveBooted = agent !== undefined && agent.state !== 'responding';
  if (!mayNotHaveBooted || diskRead === undefined || diskWrite === undefined) return undefined;
  const traffic = diskRead + diskWrite;
  return uptime >= BOOT_DURATION_S && traffic < MIN_BOOT_IO_BYTES ? traffic : undefined;
}

export interface Figure {
  readonly text: string;
  /**
   * Where the cause can lie, which decides what the health checks read: in the node's `clock`, in the `infrastructure` (the
   * node and its storages), or in what was read already (`self-evident`).
   */
  readonly symptom: SuspectedCause;
  /** True if healthy guests can show this too, so it takes the headline only if there is nothing worse. */
  readonly isSlight?: boolean;
}

/** Returns the figures worth a place in the first lines. The guest's record has each of them too. */
export function notableFigures({ live, agent }: Pick<GuestDetails, 'live' | 'agent'>): readonly Figure[] {
  const pressure = live && highPressure(live);
  return [
    ...clockFigure(agent?.clockAhead ?? 0),
    ...memoryFigures(live),
    ...pressureFigure('memory', pressure?.pressure_memory, 'self-evident'),
    ...pressureFigure('IO', pressure?.pressure_io, 'infrastructure'),
    ...pressureFigure('CPU', pressure?.pressure_cpu, 'self-evident'),
  ];
}

function clockFigure(secondsAhead: number): readonly Figure[] {
  if (!isClockOff(secondsAhead)) return [];
  const offset = Math.abs(secondsAhead);
  const text = `its clock is ${formatDuration(offset)} ${secondsAhead > 0 ? 'ahead of' : 'behind'} the cluster's`;
  const isSlight = offset < SEVERE_CLOCK_OFFSET_S;
  return [{ text, isSlight, symptom: isSlight ? 'clock' : 'infrastructure' }];
}

function memoryFigures(live: GuestStatus | undefined): readonly Figure[] {
  if (live === undefined) return [];
  const seenBytes = memorySeen(live);
  const shortfall = seenBytes
    ? `it sees only ${formatBytes(seenBytes)} of its ${formatBytes(live.balloon ?? 0)} of memory`
    : undefined;
  return [shortfall, describeBalloon(live)]
    .filter((text) => text !== undefined)
    .map((text) => ({ text, symptom: 'self-evident' }));
}

function pressureFigure(resource: string, share: number | undefined, symptom: SuspectedCause): readonly Figure[] {
  if (share === undefined) return [];
  return [{ text: `it waits for ${resource} ${formatPercent(share)} of the time`, symptom, isSlight: share < SEVERE_PRESSURE }];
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
