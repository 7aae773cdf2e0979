/** Charts over time that stay sharp at any width. */
import { nice, ticks } from 'd3-array';
import { DAY } from '../util/time/durations.ts';
import { lengthOf, type Period } from '../util/time/period.ts';
import { shortPeriod } from './format.ts';
import { axisPosition, timeAxis, timeGrid } from './time-axis.ts';
import { ARIA_HIDDEN, type Child, type Element, h } from './tree.ts';

/** What a chart says about a period or a moment, while the pointer is near it. */
interface Readout extends Period {
  readonly words: string;
}

interface Frame {
  /** A description of the chart, for screen readers. */
  readonly label: string;
  readonly height: number;
  readonly period: Period;
  readonly readouts: readonly Readout[];
}

/** A little more than a month's chart. */
const MAX_LENGTH_WITHOUT_YEAR = 60 * DAY;

function middleOf({ from, to }: Period): number {
  return (from + to) / 2;
}

/**
 * Gives a drawing its time axis, and the elements that `browser/pointer.ts` moves. For the keyboard and screen readers it is a
 * slider over its readouts, which begins at the newest.
 */
export function withChartFrame({ label, height, period, readouts }: Frame, ...drawing: readonly Child[]): Element {
  const hasYear = lengthOf(period) > MAX_LENGTH_WITHOUT_YEAR;
  const positionedReadouts = readouts
    .toSorted((a, b) => a.from - b.from)
    .map((readout) => [axisPosition(period, middleOf(readout)), `${shortPeriod(readout, hasYear)} · ${readout.words}`]);
  const pointer = h('svg.pointer', h('line', { y2: '100%' }));
  const last = readouts.length - 1;
  const asSlider = { role: 'slider', tabindex: 0, 'aria-label': label, 'aria-valuemax': last, 'aria-valuenow': last };
  return h(
    'div.plot',
    { ...asSlider, 'data-readouts': JSON.stringify(positionedReadouts) },
    h('svg', { ...ARIA_HIDDEN, width: '100%', height }, timeGrid(period), drawing, pointer),
    timeAxis(period),
    h('p.readout', ARIA_HIDDEN),
  );
}

/** The vertical axis, which begins at zero. `marks` are the values that get a grid line and a label. */
interface Scale {
  readonly top: number;
  readonly marks: readonly number[];
}

const TARGET_MARK_COUNT = 3;

/**
 * A scale from zero to the limit, so that only what is full looks full. Without a limit, it ends at a round value.
 *
 * @param isBinary whether its marks are to be round in KiB, MiB and so on
 */
export function chooseScale(highest: number, limit: number | undefined, isBinary: boolean): Scale {
  const defaultTop = isBinary ? 1024 : 1;
  const valueToFit = Math.max(highest, limit || defaultTop);
  // The largest power of 1024 that fits. The factor 1.024 switches early: from 1,000 MiB on, the next round mark is 1 GiB.
  const unit = isBinary ? 1024 ** Math.floor(Math.log2(valueToFit * 1.024) / 10) : 1;
  // `nice` widens a range to round values, and returns its start and end.
  const top = limit ? valueToFit : nice(0, valueToFit / unit, TARGET_MARK_COUNT)[1] * unit;
  return { top, marks: ticks(0, top / unit, TARGET_MARK_COUNT).map((mark) => mark * unit) };
}

/** The values of one interval. They are drawn at its middle. */
export interface Sample extends Period {
  /** Undefined where nothing was measured. */
  readonly average: number | undefined;
  readonly low: number | undefined;
  readonly high: number | undefined;
}

interface LineChart extends Frame {
  readonly samples: readonly Sample[];
  readonly scale: Scale;
  /** The health check's warning threshold. */
  readonly warn: number | undefined;
  readonly format: (value: number) => string;
}

/** A line with a band between the lowest and the highest values. It is hatched where data is missing. */
export function lineChart({ samples, scale, warn, format, ...frame }: LineChart): Element {
  const { period, height } = frame;
  const toPixelY = (value: number): number => Number((height * (1 - value / scale.top)).toFixed(1));
  const pathPoints = (run: readonly Sample[], key: 'average' | 'low' | 'high'): string =>
    run.map((sample) => `${middleOf(sample) - period.from} ${toPixelY(sample[key] ?? sample.average ?? 0)}`).join('L');
  // Build the SVG paths. A band's outline runs along the highest values, and back along the lowest.
  const runs = measuredRuns(samples);
  const bands = runs.map((run) => `M${pathPoints(run, 'high')}L${pathPoints(run.toReversed(), 'low')}z`);
  // With its round caps, `h0` shows a single point as a dot.
  const lines = runs.map((run) => `M${pathPoints(run, 'average')}h0`);
  const gaps = samples.map((sample) => {
    const width = axisPosition(period, period.from + lengthOf(sample));
    return sample.average === undefined && h('rect.unrecorded', { x: axisPosition(period, sample.from), width, height });
  });
  // Within the curves, x is in seconds since the period began, and the browser stretches that to the chart's width.
  const viewBox = `0 0 ${period.to - period.from || 1} ${height}`;
  const warningZone = warn !== undefined && warn < scale.top && h('rect.zone', { width: '100%', height: toPixelY(warn) });
  const gridLines = scale.marks.map((mark) => [
    h('line.grid-line', { x2: '100%', y1: toPixelY(mark), y2: toPixelY(mark) }),
    h('text', { x: -6, y: toPixelY(mark) + 4, 'text-anchor': 'end' }, format(mark)),
  ]);
  const curves = h(
    'svg',
    { viewBox, preserveAspectRatio: 'none' },
    h('path.band', { d: bands.join('') }),
    h('path.line', { d: lines.join('') }),
  );
  return withChartFrame(frame, warningZone, gridLines, gaps, curves);
}

/** Splits the samples into unbroken runs, leaving out those without a value. */
function measuredRuns(samples: readonly Sample[]): readonly (readonly Sample[])[] {
  const runs: Sample[][] = [[]];
  for (const sample of samples) {
    if (sample.average === undefined) runs.push([]);
    else runs.at(-1)?.push(sample);
  }
  return runs.filter((run) => run.length > 0);
}
