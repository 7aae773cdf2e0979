/** What a series has been doing until now, where its size alone would never make it a peak or a step. */

import { HOUR, MINUTE } from '../../../util/time/durations.ts';
import { lengthOf, type Period, periodOf } from '../../../util/time/period.ts';
import { averagesOf, median, runsOf, type Sample } from './samples.ts';

/** A level that has been kept to the end of the series: next to nothing, or a ceiling. */
export interface Plateau extends Period {
  readonly kind: 'plateau';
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

const MIN_PLATEAU = 10 * MINUTE;
/** Much ordinary work keeps one core busy for a while. */
const MIN_ONE_CORE = HOUR;
/** Activity counts as steady after this long, and after this share of the series, which may begin in the middle of a job. */
const STEADY = 3 * HOUR;
const STEADY_SHARE = 1 / 4;
/** At this share of its usual level, activity has ceased. */
const CEASED = 0.05;
/** A halt is this many times as long as any pause before it. */
const OUTLASTS = 4;
/** How far a level may stray from its ceiling. Other disks and interfaces add a little to the same series. */
const NEAR = 0.1;
/** A shorter dip doesn't end a plateau at a ceiling. */
const DIP = 3 * MINUTE;

/**
 * Finds the end of an activity that was steady.
 *
 * @param least the smallest level that counts as activity
 */
export function haltOf(samples: readonly Sample[], least: number): Plateau | undefined {
  const whole = periodOf(samples);
  const steadyAt = whole.from + Math.max(STEADY, lengthOf(whole) * STEADY_SHARE);
  const usual = median(averagesOf(samples.filter(({ from }) => from < steadyAt)));
  const pauses = pausesIn(samples, usual);
  const last = pauses.at(-1) ?? [];
  const halt = periodOf(last);
  if (usual < least || halt.to < whole.to || halt.from < steadyAt) return undefined;
  const earlier = pauses.slice(0, -1).map((pause) => lengthOf(periodOf(pause)));
  const isNew = earlier.every((length) => length < STEADY && length * OUTLASTS <= lengthOf(halt));
  return isNew && lengthOf(halt) >= MIN_PLATEAU ? plateauOf(last, samples) : undefined;
}

/** Whether a longer history has been as quiet before, as between two jobs or at weekends. */
export function hasPausedBefore({ from, usual = 0 }: Plateau, longer: readonly Sample[]): boolean {
  const before = longer.filter(({ to }) => to <= from);
  return pausesIn(before, usual).some((pause) => lengthOf(periodOf(pause)) >= STEADY);
}

function pausesIn(samples: readonly Sample[], usual: number): readonly (readonly Sample[])[] {
  return runsOf(samples, ({ average }) => average <= usual * CEASED);
}

export function plateauAt(samples: readonly Sample[], ceiling: Ceiling): Plateau | undefined {
  const isAway = ({ average }: Sample): boolean => Math.abs(average / ceiling.level - 1) > NEAR;
  const lastAway = runsOf(samples, isAway).findLast((run) => lengthOf(periodOf(run)) >= DIP) ?? [];
  const since = samples.filter(({ from }) => from >= periodOf(lastAway).to);
  const isHeld = since.filter(isAway).length <= since.length / 4;
  if (!isHeld || lengthOf(periodOf(since)) < MIN_PLATEAU) return undefined;
  const plateau = { ...plateauOf(since, samples), ceiling };
  return ceiling.setting !== undefined || isStuckThread(plateau) ? plateau : undefined;
}

/** Any ordinary load can happen to add up to one core, so it takes a clear rise. */
function isStuckThread(plateau: Plateau): boolean {
  return lengthOf(plateau) >= MIN_ONE_CORE && plateau.usual !== undefined && plateau.usual <= plateau.held / 2;
}

function plateauOf(run: readonly Sample[], samples: readonly Sample[]): Plateau {
  const before = averagesOf(samples.slice(0, -run.length));
  const usual = before.length === 0 ? undefined : median(before);
  return { kind: 'plateau', ...periodOf(run), held: median(averagesOf(run)), usual };
}
