/**
 * Finds a series that is stuck: it has dropped to almost nothing (a halt), or stays at a limit (a ceiling). Either can be
 * too small a change to count as a peak or a step.
 */

import { median } from '../../../util/collections/quantile.ts';
import { HOUR, MINUTE } from '../../../util/time/durations.ts';
import { lengthOf, type Period, periodOf } from '../../../util/time/period.ts';
import { averagesOf, runsOf, type Sample } from './samples.ts';

/** A level that has been kept to the end of the series: next to nothing, or a ceiling. */
export interface Plateau extends Period {
  readonly kind: 'plateau';
  /** The median level of the plateau. */
  readonly held: number;
  /** The level before. Undefined if the series begins with the plateau. */
  readonly usual: number | undefined;
  /** Undefined for a halt. */
  readonly ceiling?: Ceiling;
}

/** A level that a series can't pass. */
export interface Ceiling {
  /** The names of the series whose sum it limits. */
  readonly of: readonly [string, ...string[]];
  readonly level: number;
  /** Such as `scsi0` and `mbps_rd=60`. Undefined for one core, which is all that a single thread can use. */
  readonly setting: { readonly key: string; readonly value: string } | undefined;
}

const MIN_PLATEAU_SECONDS = 10 * MINUTE;
/** A plateau at one full core must last longer, because much ordinary work keeps one core busy for a while. */
const MIN_ONE_CORE_SECONDS = HOUR;
/** Activity counts as steady after this long, and after this share of the series, which may begin in the middle of a job. */
const STEADY_SECONDS = 3 * HOUR;
const STEADY_SHARE = 1 / 4;
/** At this share of its usual level, activity has ceased. */
const CEASED_SHARE = 0.05;
/** A halt is this many times as long as any pause before it. */
const MIN_HALT_FACTOR = 4;
/** How far a level may stray from its ceiling. Other disks and interfaces add a little to the same series. */
const CEILING_TOLERANCE = 0.1;
/** A shorter dip doesn't end a plateau at a ceiling. */
const MIN_DIP_SECONDS = 3 * MINUTE;

/** Finds a halt: the series was steadily active at first, and ends in a pause much longer than any before. */
export function findHalt(samples: readonly Sample[], minActiveLevel: number): Plateau | undefined {
  const whole = periodOf(samples);
  const steadyAt = whole.from + Math.max(STEADY_SECONDS, lengthOf(whole) * STEADY_SHARE);
  const usual = median(averagesOf(samples.filter(({ from }) => from < steadyAt)));
  const pauses = findPauses(samples, usual);
  const lastPause = pauses.at(-1) ?? [];
  const halt = periodOf(lastPause);
  const wasSteadilyActive = usual >= minActiveLevel && halt.from >= steadyAt;
  const hasResumed = halt.to < whole.to;
  if (!wasSteadilyActive || hasResumed) return undefined;
  const earlierLengths = pauses.slice(0, -1).map((pause) => lengthOf(periodOf(pause)));
  const wereEarlierPausesShort = earlierLengths.every(
    (length) => length < STEADY_SECONDS && length * MIN_HALT_FACTOR <= lengthOf(halt),
  );
  return wereEarlierPausesShort && lengthOf(halt) >= MIN_PLATEAU_SECONDS ? plateauOf(lastPause, samples) : undefined;
}

/** Whether a longer history has been as quiet before, as between two jobs or at weekends. */
export function hasPausedBefore({ from, usual = 0 }: Plateau, longerHistory: readonly Sample[]): boolean {
  const before = longerHistory.filter(({ to }) => to <= from);
  return findPauses(before, usual).some((pause) => lengthOf(periodOf(pause)) >= STEADY_SECONDS);
}

function findPauses(samples: readonly Sample[], usual: number): readonly (readonly Sample[])[] {
  return runsOf(samples, ({ average }) => average <= usual * CEASED_SHARE);
}

/** Returns the plateau if the series has stayed at the ceiling since its last dip, in at least three samples out of four. */
export function findPlateauAtCeiling(samples: readonly Sample[], ceiling: Ceiling): Plateau | undefined {
  const isOffCeiling = ({ average }: Sample): boolean => Math.abs(average / ceiling.level - 1) > CEILING_TOLERANCE;
  const lastDip = runsOf(samples, isOffCeiling).findLast((run) => lengthOf(periodOf(run)) >= MIN_DIP_SECONDS) ?? [];
  const sinceDip = samples.filter(({ from }) => from >= periodOf(lastDip).to);
  const isHeld = sinceDip.filter(isOffCeiling).length <= sinceDip.length / 4;
  if (!isHeld || lengthOf(periodOf(sinceDip)) < MIN_PLATEAU_SECONDS) return undefined;
  const plateau = { ...plateauOf(sinceDip, samples), ceiling };
  const isConfiguredLimit = ceiling.setting !== undefined;
  return isConfiguredLimit || isStuckThread(plateau) ? plateau : undefined;
}

/**
 * Whether a plateau at one full core looks like a stuck thread. Any ordinary load can happen to add up to one core, so it
 * takes a clear rise.
 */
function isStuckThread(plateau: Plateau): boolean {
  return lengthOf(plateau) >= MIN_ONE_CORE_SECONDS && plateau.usual !== undefined && plateau.usual <= plateau.held / 2;
}

function plateauOf(run: readonly Sample[], samples: readonly Sample[]): Plateau {
  const before = averagesOf(samples.slice(0, -run.length));
  const usual = before.length === 0 ? undefined : median(before);
  return { kind: 'plateau', ...periodOf(run), held: median(averagesOf(run)), usual };
}
