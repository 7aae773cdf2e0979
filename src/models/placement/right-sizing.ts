import type { GuestStatus } from '../../pve/guests/read-guest-status.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import { DAY } from '../../util/time/durations.ts';
import { describeBalloon, memoryLeftByBalloon, memoryShare, swapsHeavily } from '../guests/guest-memory.ts';
import { inOneMemoryView } from '../metrics/memory-views.ts';
import { quantile } from '../metrics/shape/samples.ts';

/** A guest's CPU and memory utilisation (0..1), with sizing advice. */
export interface Sizing {
  readonly cpuTypical: number | undefined;
  /** `cpuMost` and `memMost` are the peaks, without brief spikes. */
  readonly cpuMost: number | undefined;
  readonly memMost: number | undefined;
  /** Days from the first measurement to the last. */
  readonly days: number;
  /** Empty if the guest is correctly sized, or if the metrics cover too few days. */
  readonly advice: readonly string[];
}

export interface SizedGuest {
  readonly type: 'qemu' | 'lxc';
  readonly cores: number | undefined;
  /** In bytes. */
  readonly memory: number | undefined;
  /** Only a VM's live status shows its balloon and its swapping. */
  readonly live?: GuestStatus | undefined;
}

const GIB = 2 ** 30;
/** Minimum days of data needed to give advice. */
const MIN_DAYS = 3;
/** Only suggest removing cores if the guest has at least this many. */
const MIN_CORES = 4;
/** The recommended size, as a multiple of peak usage. */
const HEADROOM = 1.5;
const TYPICAL_QUANTILE = 0.95;
const PEAK_QUANTILE = 0.99;
/** From this typical CPU usage on, a guest needs more cores. */
const BUSY_CPU_SHARE = 0.85;
/** From this peak memory usage on, a container needs more memory. */
const FULL_MEMORY_SHARE = 0.95;
/** Only suggest less memory if the guest has at least this much. */
const MIN_MEMORY_BYTES = 2 * GIB;
/** Suggested memory is rounded up to a multiple of this. */
const MEMORY_STEP_BYTES = GIB / 2;

/**
 * Works out from a guest's metrics whether it is oversized or undersized. The 95th percentile is taken as typical usage and the
 * 99th as the peak, to ignore brief spikes. A guest is oversized if half its allocation would be enough, including headroom.
 */
export function judgeSizing(guest: SizedGuest, points: readonly Point[]): Sizing {
  const cpu = points.flatMap((point) => point.values.get('cpu') ?? []);
  const mem = inOneMemoryView(points).flatMap(
    ({ values }) => memoryShare({ mem: values.get('mem'), maxMem: values.get('maxmem') ?? guest.memory }) ?? [],
  );
  const measured = points.filter((point) => point.values.has('cpu'));
  const days = ((measured.at(-1)?.time ?? 0) - (measured[0]?.time ?? 0)) / DAY;
  const sizing = {
    cpuTypical: cpu.length === 0 ? undefined : quantile(cpu, TYPICAL_QUANTILE),
    cpuMost: cpu.length === 0 ? undefined : quantile(cpu, PEAK_QUANTILE),
    memMost: mem.length === 0 ? undefined : quantile(mem, PEAK_QUANTILE),
    days,
  };
  if (days < MIN_DAYS) return { ...sizing, advice: [] };
  return { ...sizing, advice: [...cpuAdvice(guest, sizing), ...memoryAdvice(guest, sizing.memMost)] };
}

function cpuAdvice(guest: SizedGuest, { cpuTypical, cpuMost }: Pick<Sizing, 'cpuTypical' | 'cpuMost'>): readonly string[] {
  const { cores } = guest;
  if (cores === undefined || cpuTypical === undefined || cpuMost === undefined) return [];
  if (cpuTypical >= BUSY_CPU_SHARE) return ['needs more cores'];
  const neededCores = Math.max(1, Math.ceil(cpuMost * cores * HEADROOM));
  return cores >= MIN_CORES && neededCores <= cores / 2 ? [`needs only ${neededCores} of its ${cores} cores`] : [];
}

function memoryAdvice(guest: SizedGuest, peakShare: number | undefined): readonly string[] {
  const { memory, type, live } = guest;
  if (memory === undefined || peakShare === undefined) return [];
  const balloon = live && swapsHeavily(live) ? describeBalloon(live) : undefined;
  if (balloon !== undefined) return [`needs more memory: ${balloon}`];
  // A VM that doesn't report its cache usage always appears to be out of memory, so this advice is for containers only.
  if (peakShare >= FULL_MEMORY_SHARE) return type === 'lxc' ? ['needs more memory'] : [];
  const neededBytes = smallerMemory(memory, peakShare);
  if (neededBytes === undefined || (live !== undefined && !isPeakReliable(peakShare * memory, live))) return [];
  return [`needs only ${neededBytes / GIB} of its ${Number((memory / GIB).toFixed(1))} GiB of memory`];
}

/** The bytes that would do for a guest by its history, if that is at most half of what it has. */
function smallerMemory(memory: number, peakShare: number): number | undefined {
  const neededBytes = Math.ceil((peakShare * memory * HEADROOM) / MEMORY_STEP_BYTES) * MEMORY_STEP_BYTES;
  return memory >= MIN_MEMORY_BYTES && peakShare > 0 && neededBytes <= memory / 2 ? neededBytes : undefined;
}

/** Whether a VM's peak, in bytes, is what it needed and not just what it was allowed. The balloon may have let go since. */
function isPeakReliable(peak: number, live: GuestStatus): boolean {
  const isCapped = peak * HEADROOM > (memoryLeftByBalloon(live) ?? Number.POSITIVE_INFINITY);
  const isBalloonUnknown = live.isGuessed && live.balloonMin !== undefined;
  return !isCapped && !isBalloonUnknown && (live.swappedOut ?? 0) < peak;
}
