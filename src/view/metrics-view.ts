/** The charts of a node, guest or storage, from the answer of get_metrics. */

import { formatBytes, formatDuration, formatPercent, formatRate } from '../answer/units.ts';
import { MINUTE } from '../util/time/durations.ts';
import { lengthOf, type Period, periodOf } from '../util/time/period.ts';
import { type Answer, answerOf, number, type Question, type Replies, type Row, record, rows, text, time } from './answers.ts';
import { chooseScale, lineChart, type Sample, withChartFrame } from './chart.ts';
import { footnote, muted, mutedLine } from './elements.ts';
import { observationList } from './events.ts';
import { drawHeader } from './header.ts';
import { parseTimeFrame } from './incidents-view.ts';
import { timeText } from './local-time.ts';
import {
  filterLabels,
  frameLinks,
  link,
  links,
  loadingBar,
  placeholderPart,
  placeholderTitle,
  route,
  type ViewContext,
} from './parts.ts';
import { proxmoxLink } from './proxmox-link.ts';
import { taskName, UNKNOWN_STATUS } from './tasks-part.ts';
import { axisPosition } from './time-axis.ts';
import { type Child, type Element, h } from './tree.ts';

const FRAMES = ['hour', 'day', 'week', 'month', 'year'] as const;
/**
 * How far back to list tasks, for each time frame. Each covers the 70 points that its chart has before Proxmox VE 9. Longer
 * frames show no tasks, because clusters don't keep them that long.
 */
const TASKS_SINCE: Readonly<Record<string, string>> = { hour: '72m', day: '36h', week: '9d' };

export function parseMetricsFrame(name: string | undefined): string {
  return FRAMES.find((frame) => frame === name) ?? 'day';
}

/** The subject of a metrics view. The route is `metrics/KIND/NAME/FRAME`, with an optional `/NODE` suffix for a storage. */
export interface MetricsSubject {
  readonly kind: string;
  readonly name: string;
  readonly frame: string;
  readonly node: string | undefined;
}

export function metricsQuestions({ kind, name, frame, node }: MetricsSubject): Readonly<Record<string, Question>> {
  const metricsOf = (subject: Row): Question => ({ tool: 'get_metrics', args: { ...subject, timeframe: frame } });
  if (kind === 'storage') return { Metrics: metricsOf({ storage: name, node }) };
  const subject = kind === 'guest' ? { vmid: Number(name) } : { node: name };
  const since = TASKS_SINCE[frame];
  if (since === undefined) return { Metrics: metricsOf(subject) };
  const taskScope = kind === 'guest' || kind === 'node' ? subject : { node };
  return { Metrics: metricsOf(subject), Tasks: { tool: 'list_recent_tasks', args: { ...taskScope, since } } };
}

const SERIES_TITLES: Readonly<Record<string, string>> = {
  cpu: 'CPU',
  iowait: 'IO delay',
  memused: 'Memory',
  mem: 'Memory',
  swapused: 'Swap',
  rootused: 'Root file system',
  disk: 'Disk',
  used: 'Used',
  netin: 'Network in',
  netout: 'Network out',
  diskread: 'Disk reads',
  diskwrite: 'Disk writes',
  loadavg: 'Load',
  pressurecpusome: 'CPU pressure',
  pressureiosome: 'IO pressure',
  pressurememorysome: 'Memory pressure',
  arcsize: 'ZFS cache',
};

interface Series {
  readonly name: string;
  /** Formats a value as a percentage, bytes, bytes per second or a plain number. */
  readonly format: (value: number) => string;
  /** The series' statistics, such as `max_bytes`. */
  readonly row: Row;
  /** The suffix of its columns, such as `_bytes`. */
  readonly unit: string;
}

/** Collects the series from the answer's four tables, of which each has its own column suffix and format. */
function seriesOf(answer: Answer | undefined): readonly Series[] {
  const plain = (value: number): string => String(Math.round(value * 10) / 10);
  const units = [
    ['percentages', '_pct', (value: number) => formatPercent(value / 100)],
    ['sizes', '_bytes', formatBytes],
    ['rates', '_bytes_per_s', formatRate],
    ['load', '', plain],
  ] as const;
  return units.flatMap(([table, unit, format]) =>
    rows(answer, table).map((row) => {
      const name = text(row, 'series') ?? '';
      return { name, format, row, unit };
    }),
  );
}

/** @param asked what the route names. A card has no route, and takes that from its answer. */
export function drawMetrics(context: ViewContext, replies: Replies, asked?: MetricsSubject): readonly Element[] {
  const reply = replies['Metrics'];
  const answer = answerOf(reply);
  const subject = record(answer?.['subject']);
  const [kind, id, node] = [
    text(subject, 'kind') ?? asked?.kind,
    text(subject, 'id') ?? asked?.name,
    text(subject, 'node') ?? asked?.node,
  ];
  const args = record(answer?.['asked']);
  const isCustomPeriod = args['since'] !== undefined || args['until'] !== undefined;
  const frame = isCustomPeriod ? undefined : (text(args, 'timeframe') ?? asked?.frame ?? 'day');
  const label = kind === 'guest' ? link(context, route('guest', id), `‹ guest ${id}`) : `${kind} ${id}`;
  const scope = [filterLabels({ series: args['series'] }), label, `${node === undefined ? '' : ` on ${node}`} · `];
  const routeOf = (each: string): string => route('metrics', kind, id, each, node);
  const choices = [
    frameLinks(context, FRAMES, frame, routeOf),
    kind === 'node' && links(context, [route('incidents', parseTimeFrame(frame), id), `What happened on ${id}`]),
    kind === 'node' && proxmoxLink(context, 'node', id),
    kind === 'storage' && proxmoxLink(context, 'storage', node, id),
  ];
  if (answer === undefined)
    return [
      drawHeader(context, replies, placeholderTitle(reply, 'the metrics'), scope, choices),
      placeholderPart(context, 'Metrics', reply),
    ];
  const name = text(subject, 'name') ?? id ?? '';
  if (record(answer['span'])['may_be_too_new'] === true) {
    const title = `${name} may be too new for the history of the last ${frame}.`;
    return [drawHeader(context, replies, title, scope, [choices, links(context, [routeOf('hour'), 'See the last hour'])])];
  }
  const intervals = intervalsOf(answer);
  const period = periodOf(intervals);
  const hasPoints = seriesOf(answer).length > 0;
  const title = titleOf(name, frame === undefined ? 'this period' : `the last ${frame}`, seriesOf(answer));
  const legend =
    hasPoints &&
    mutedLine(
      `Since ${timeText(period.from, true)}. Line: average over ${formatDuration(lengthOf(period) / intervals.length)}. Band: lowest and highest value.`,
    );
  return [
    drawHeader(context, replies, isStopped(answer) ? `${title} It is stopped.` : title, scope, [legend, choices]),
    h('div', observationList(answer)),
    h('div', seriesPanels(answer), hasPoints && 'Tasks' in replies && tasksPanel(replies['Tasks'], period)),
  ];
}

/** Whether the answer is about a guest that is stopped now, which explains an empty chart. */
export function isStopped(answer: Answer): boolean {
  return record(answer['subject'])['status'] === 'stopped';
}

/** A row of the table `points`, with the period that its values stand for. */
export interface Interval extends Period {
  readonly point: Row;
}

/** A point's `time` is where it begins. It ends where the next begins, or with the history. */
export function intervalsOf(answer: Answer): readonly Interval[] {
  const points = rows(answer, 'points');
  return points.map((point, index) => {
    const from = time(point, 'time') ?? 0;
    return { point, from, to: time(points[index + 1] ?? {}, 'time') ?? time(record(answer['span']), 'to') ?? from };
  });
}

/** Builds the view's title, which includes memory or space usage if the limit is known. */
function titleOf(name: string, period: string, series: readonly Series[]): string {
  const usage = series.find(({ name }) => name === 'memused' || name === 'mem' || name === 'used');
  const limit = number(usage?.row ?? {}, 'limit_bytes');
  const [min, max] = [number(usage?.row ?? {}, 'min_bytes'), number(usage?.row ?? {}, 'max_bytes')];
  if (usage === undefined || limit === undefined || min === undefined || max === undefined)
    return series.length === 0 ? `Nothing was recorded for ${name} in ${period}.` : `${name} in ${period}.`;
  return `${name} used ${percentRange(min / limit, max / limit)} of its ${usage.name === 'used' ? 'space' : 'memory'} in ${period}.`;
}

/**
 * Formats two shares as `40 to 75%`, capped at 100%: the host's figure for a VM's memory includes QEMU's own, and can exceed
 * the limit.
 */
function percentRange(min: number, max: number): string {
  const [low, high] = [min, max].map((share) => Math.round(Math.min(1, share) * 100));
  return low === high ? `${high}%` : `${low} to ${high}%`;
}

/** Draws a chart for each series, or only for those in `names`. */
export function seriesPanels(answer: Answer, names?: readonly string[], intervals = intervalsOf(answer)): readonly Element[] {
  return seriesOf(answer)
    .filter(({ name }) => names === undefined || names.includes(name))
    .map((series) => seriesPanel(series, intervals, answer));
}

/** The axis for IO delay or pressure reaches at least this far. If it always reached 100%, a serious delay would look flat. */
const MIN_WAITING_AXIS_PCT = 10;

function isWaiting(series: string): boolean {
  return series === 'iowait' || series.startsWith('pressure');
}

/** Proxmox VE closes the finest interval every minute, so a value of this age is as new as one can be. */
const MAX_CURRENT_AGE = 3 * MINUTE;

/**
 * Dates a series' last value, unless it is current: `2.1 d ago` for a node that has been offline since then, or `11 h ago` if a
 * coarse history's last interval ended then.
 */
function ageOfLastValue(samples: readonly Sample[], answer: Answer): string | undefined {
  const last = samples.findLast(({ average }) => average !== undefined);
  const end = rows(answer, 'observations').find(({ kind }) => kind === 'end');
  const at = time(end ?? {}, 'time') ?? last?.to;
  const age = at === undefined ? 0 : (time(answer, 'as_of') ?? at) - at;
  return age > MAX_CURRENT_AGE ? `${formatDuration(age)} ago` : undefined;
}

function seriesPanel({ name, format, row, unit }: Series, intervals: readonly Interval[], answer: Answer): Element {
  const [last, min = 0, max = 0] = ['last', 'min', 'max'].map((stat) => number(row, stat + unit));
  const capacityBytes = number(row, 'limit_bytes');
  // The value that counts as full: 100 for a percentage, the capacity for a size, and the number of CPUs for the load.
  const fullValue = unit === '_pct' ? 100 : (capacityBytes ?? number(row, 'cpus'));
  const warnPercent = number(row, 'warn_pct');
  const samples = intervals.map(({ point, from, to }): Sample => {
    const [average, low, high] = ['', '_low', '_high'].map((suffix) => number(point, name + suffix + unit));
    return { from, to, average, low, high };
  });
  const title = SERIES_TITLES[name] ?? name;
  const absoluteRange = `${format(min)} to ${format(max)}`;
  const usualRange = capacityBytes
    ? `${percentRange(min / capacityBytes, max / capacityBytes)} of ${format(capacityBytes)}`
    : absoluteRange;
  const isHostView = name === 'mem' && capacityBytes !== undefined && max > capacityBytes;
  const rangeText = isHostView
    ? `${absoluteRange}; above its ${format(capacityBytes)}, this is the host's view, which includes QEMU itself`
    : usualRange;
  // From 1 TiB on, a size alone is too coarse to tell the points apart. A guest's memory can exceed its limit, so it gets no share.
  const formatWithShare = (value: number): string =>
    capacityBytes && name !== 'mem' ? `${format(value)} (${formatPercent(value / capacityBytes)})` : format(value);
  const gapNote = samples.some(({ average }) => average === undefined) ? ', with gaps' : '';
  const age = ageOfLastValue(samples, answer);
  const latest = last === undefined ? 'not known' : format(last);
  return h(
    'div.panel',
    h(
      'p',
      h('span.muted', title),
      ' ',
      h('b', latest, age !== undefined && ` (${age})`),
      ' ',
      muted(rangeText, warnPercent !== undefined && ` · threshold ${warnPercent}%`),
    ),
    lineChart({
      label: `${title}: ${age ?? 'now'} ${latest}, ${rangeText}${gapNote}`,
      height: ['cpu', 'mem', 'memused', 'used'].includes(name) ? 120 : 72,
      period: periodOf(intervals),
      readouts: samples.map((sample) => ({ ...sample, words: sampleWords(sample, formatWithShare) })),
      samples,
      scale: isWaiting(name)
        ? chooseScale(Math.max(max, MIN_WAITING_AXIS_PCT), undefined, false)
        : chooseScale(max, fullValue, unit.startsWith('_bytes')),
      warn: warnPercent === undefined || !fullValue ? undefined : (fullValue * warnPercent) / 100,
      format,
    }),
  );
}

function sampleWords({ average, high }: Sample, format: Series['format']): string {
  if (average === undefined) return 'nothing recorded';
  const [mean, peak] = [format(average), format(high ?? average)];
  return mean === peak ? mean : `${mean}, peak ${peak}`;
}

/** Draws tasks along the charts' time axis, to show what was running during a spike. */
function tasksPanel(reply: Replies[string], period: Period): Child {
  const answer = answerOf(reply);
  if (answer === undefined) return reply === undefined && h('div.panel', loadingBar('Tasks'));
  const startOf = (row: Row): number => time(row, 'start') ?? period.from;
  const tasks = rows(answer, 'tasks').filter((row) => startOf(row) >= period.from);
  const failed = tasks.filter(({ state }) => state === 'failed');
  const others = tasks.filter(({ state }) => state !== 'failed');
  const unknownCount = tasks.filter(({ state }) => state === 'unknown').length;
  // Returns a function that draws a task as a tick from `y` down to the bottom of the 16-pixel strip. Failed tasks get the
  // full height.
  const tickDrawer = (tag: string, y: number) => (row: Row) =>
    h(tag, { x: axisPosition(period, startOf(row)), y, width: 3, height: 16 - y });
  const { omits_jobs: omitsJobs, has_dropped: hasDropped } = record(answer['runs']);
  const isComplete = answer['coverage'] === 'complete' && omitsJobs !== true && hasDropped !== true;
  const unknownClause = unknownCount === 0 ? '' : `, and ${unknownCount} ${UNKNOWN_STATUS}`;
  const summary = `${failed.length} of ${tasks.length}${isComplete ? '' : ' listed'} failed${unknownClause}`;
  const words = tasks.length > 0 ? summary : `none ${isComplete ? 'ran' : 'are listed'}`;
  const readouts = [...failed, ...others].map((row) => ({
    from: startOf(row),
    to: startOf(row),
    words: [taskName(row), text(row, 'id'), `began (${text(row, 'state')})`].filter(Boolean).join(' '),
  }));
  const marks = [
    h('rect.zone', { width: '100%', height: 16 }),
    others.map(tickDrawer('rect', 8)),
    failed.map(tickDrawer('rect.bad', 0)),
  ];
  return h(
    'div.panel',
    h('p', h('span.muted', 'Tasks'), ' ', h('b', words)),
    tasks.length > 0 && withChartFrame({ label: `Tasks: ${words}`, height: 16, period, readouts }, marks),
    omitsJobs === true && footnote('A backup of several guests is listed only if it failed for this one.'),
    hasDropped === true && footnote('The oldest tasks of this period are no longer listed.'),
  );
}
