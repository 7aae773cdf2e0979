/** The time axis that all charts share. Its ticks are round in the reader's time zone. */
import { timeDay, timeTicks } from 'd3-time';
import type { Period } from '../util/time/period.ts';
import { ARIA_HIDDEN, type Element, h } from './tree.ts';

interface Tick {
  readonly at: number;
  readonly label: string;
}

/** Gives a day a tick every six hours, and a week one every day. */
const TARGET_TICK_COUNT = 5.2;
/** The share of the axis that a label takes on a phone. */
const LABEL_WIDTH = 0.12;

function shareAt({ from, to }: Period, at: number): number {
  return Math.min(1, Math.max(0, (at - from) / (to - from || 1)));
}

/** Where a time lies on the axis, as an SVG length: `12.5%`. Times outside the period lie at its ends. */
export function axisPosition(period: Period, at: number): string {
  return `${Number((shareAt(period, at) * 100).toFixed(2))}%`;
}

/** Returns round times in the period, leaving out any whose label would overlap the previous one. */
export function ticksOf(period: Period): readonly Tick[] {
  const ticks: Tick[] = [];
  for (const date of timeTicks(new Date(period.from * 1000), new Date(period.to * 1000), TARGET_TICK_COUNT)) {
    const at = date.getTime() / 1000;
    const previous = ticks.at(-1);
    const hasRoom = previous === undefined || shareAt(period, at) - shareAt(period, previous.at) >= LABEL_WIDTH;
    if (hasRoom) ticks.push({ at, label: tickLabel(date) });
  }
  return ticks;
}

/** Returns the time of day, or the date at midnight. */
function tickLabel(date: Date): string {
  if (timeDay(date) < date) return date.toLocaleTimeString('en-GB', { timeStyle: 'short', hourCycle: 'h23' });
  return date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });
}

/** A vertical line at each tick, for the inside of a chart's `svg`. */
export function timeGrid(period: Period): readonly Element[] {
  return ticksOf(period).map(({ at }) =>
    h('line.grid-line', { x1: axisPosition(period, at), x2: axisPosition(period, at), y2: '100%' }),
  );
}

/** The ticks' labels, to stand under a chart of the same width. */
export function timeAxis(period: Period): Element {
  const labels = ticksOf(period).map(({ at, label }) => h('text', { x: axisPosition(period, at), y: 12 }, label));
  return h('svg.time-axis', { ...ARIA_HIDDEN, width: '100%', height: 16, 'text-anchor': 'middle' }, labels);
}
