import { z } from 'zod';
import { formatDuration, shareOf, wholePercent } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { attempt, mergeGaps, NOT_ASKED } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { closest } from '../../config/suggest.ts';
import { describeBalloon, reportsOwnMemory } from '../../models/guests/guest-memory.ts';
import { isWorthComparing } from '../../models/metrics/busy-guests.ts';
import { isAccountedFor } from '../../models/metrics/explain.ts';
import { fillPoints, forecast } from '../../models/metrics/forecast.ts';
import { gapsOf, type MetricsHole } from '../../models/metrics/gaps.ts';
import { hasMixedMemoryViews } from '../../models/metrics/memory-views.ts';
import { leadClauses, minuteOf } from '../../models/metrics/observation-text.ts';
import { isGap, isStall, type Observation, observe } from '../../models/metrics/observe.ts';
import { type Circumstances, lastStartOf, readCircumstances } from '../../models/metrics/read-circumstances.ts';
import {
  needsExplaining,
  onsetJournalNotes,
  onsetJournalText,
  onsetOf,
  readOnsetJournal,
} from '../../models/metrics/read-onset-journal.ts';
import { lastSizeChange, sinceReplaced, sizeChangeText } from '../../models/metrics/size-change.ts';
import { matters } from '../../models/metrics/watched.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { type Inventory, readInventory } from '../../pve/inventory/read-inventory.ts';
import {
  type MetricsTarget,
  type Point,
  readHistory,
  SERIES,
  type SeriesSpec,
  TIMEFRAMES,
} from '../../pve/metrics/read-metrics.ts';
import { resolveValue } from '../../toolkit/synonyms.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { lengthOf, type Period } from '../../util/time/period.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { firstLines, type Sentence } from '../common/first-lines.ts';
import { guest, node, since, storage, until } from '../common/params.ts';
import { digestSeries, type Grid, gridOf, type SeriesDigest } from './metrics-digest.ts';
import {
  type Asked,
  monthsNotes,
  periodArguments,
  periodNotes,
  periodText,
  pointsIn,
  resolvePeriod,
  sameArguments,
  timeArguments,
} from './metrics-period.ts';
import {
  figuresOf,
  MAX_POINTS,
  OUTPUT,
  observationRows,
  outputWithSpikes,
  pointRows,
  resolutionText,
  spanOf,
} from './metrics-tables.ts';
import { resolveMetricsTarget } from './metrics-target.ts';

const MAX_OBSERVATIONS = 6;
const MAX_GAP_OBSERVATIONS = 3;

export const getMetrics = defineTool({
  name: 'get_metrics',
  title: 'Metrics over time',
  toolset: 'metrics',
  description:
    'Was a host or VM busy yesterday? Graphs and history of CPU usage, memory, disk and network traffic, with peaks and their causes.',
  searchHint:
    'graph chart history trend performance usage cpu memory ram network traffic io rrd busy spike yesterday last week month',
  params: {
    ...guest,
    node: node.optional(),
    storage: storage.optional(),
    timeframe: z.enum(TIMEFRAMES).describe('Default day').optional(),
    since: since.optional(),
    until: until.optional(),
    series: z.array(z.string().min(1).max(40)).max(20).describe('Such as cpu, or "all"').optional(),
    points: z.boolean().describe('Up to 60 data points').optional(),
  },
  output: OUTPUT,
  ifGuestElsewhere: 'follow the guest',
  async run(args, call) {
    const { target, words, subject, guest: vm, nodeOnline, notes } = await resolveMetricsTarget(call, args);
    const range = await resolvePeriod(call, target, args);
    const requestedSeries = namedSeries(args.series, target);
    const history = await readHistory(call, target, range.timeframe);
    const recorded = history.data;
    const measured = pointsIn(recorded, range.period);
    const wanted = requestedSeries ?? usualSeries(target, measured);
    const observations = observe(recorded, target.kind, range.period).filter((one) => isWanted(one, requestedSeries));
    // The span lists the gaps, so they needn't crowd out the rest.
    const olderGaps = observations.filter(isGap).slice(MAX_GAP_OBSERVATIONS);
    const shown = observations.filter((one) => !olderGaps.includes(one)).slice(0, MAX_OBSERVATIONS);
    const inventory = await readInventory(call);
    const circumstances = await readCircumstances(
      call,
      inventory,
      { target, timeframe: range.timeframe, points: recorded },
      shown,
    );
    const open = circumstances.data.find(needsExplaining);
    const onset = open && onsetOf(open.observation, call.now() / 1000);
    const logged = open === undefined ? NOT_ASKED : await readOnsetJournal(call, inventory, open);
    const leads = headlineObservations(circumstances.data);
    const showsMemory = wanted.some(({ name }) => name === 'mem');
    // The history doesn't record the balloon, so in it a starved VM seems to have plenty.
    const asksBalloon = showsMemory && nodeOnline && args.until === undefined && vm !== undefined && reportsOwnMemory(vm);
    const live = asksBalloon ? await attempt({ node: vm.node, vmid: vm.vmid }, () => readGuestStatus(call, vm)) : NOT_ASKED;
    const balloon = live.data && describeBalloon(live.data);

    const grid = gridOf(measured);
    const digests = wanted
      .flatMap((series) => digestSeries(grid, series) ?? [])
      .map((digest) =>
        target.kind === 'storage' ? withStorageGrowth(digest, measured) : withoutSawtoothTrend(digest, observations),
      );
    const resized = target.kind === 'storage' ? lastSizeChange(measured) : undefined;
    const gaps = gapsOf(measured);
    const { thresholds } = call.session.health;
    const figures = figuresOf(digests, ({ warns }) => (warns === undefined ? undefined : thresholdOf(thresholds, warns) / 100));
    const points = pointRows(grid, wanted);
    const ofBalloon = balloon && `Memory is shown against its configured size, but now ${balloon}`;
    const news = [...leads.flatMap(leadClauses).map(capitalise), resized && capitalise(sizeChangeText(resized)), ofBalloon];
    const scope = `${words} ${periodText(range, measured)}`;
    const calm = !news.some(Boolean) && 'No peak or change stands out';
    return {
      ...(digests.length === 0
        ? firstLines([`Nothing was recorded for ${scope}`, ofBalloon])
        : firstLines(
            [...news, gapsText(gaps), calm, ...digests.map(levelText)],
            `Metrics for ${scope}: ${samplesText(grid, gaps)}`,
          )),
      output: args.points === true ? outputWithSpikes(grid, digests) : undefined,
      sections: {
        observations: observationRows(circumstances.data),
        journal: logged.data && onsetJournalText(logged.data, call.now()),
        span: digests.length === 0 ? undefined : spanOf(measured, grid, gaps),
        ...(args.points === true ? { points } : figures),
      },
      inView: { ...figures, points },
      subject,
      gaps: mergeGaps(history, circumstances, logged, live),
      notes: [
        ...notes,
        ...monthsNotes(args),
        ...periodNotes(range, recorded),
        ...(logged.data === undefined ? [] : onsetJournalNotes(logged.data, target)),
        ...(observations.length > shown.length
          ? [
              `${shown.length} of ${observations.length} observations are shown; since= and until= show those of a shorter period.`,
            ]
          : []),
        ...(args.points === true && grid.slots.length > MAX_POINTS
          ? [`Each row is an average over ${formatDuration((grid.slots.length * grid.step) / MAX_POINTS)}.`]
          : []),
        ...(resized?.replaced === true
          ? [
              'Another file system took its place, as when a disk is unmounted. per_day is about the present one; avg, max and min cover both.',
            ]
          : []),
        ...(showsMemory ? memoryNotes(target, measured, shown) : []),
        ...missingDataNotes(wanted, digests, target, measured, nodeOnline),
      ],
      next: [
        ...(digests.length === 0 && isTooYoungFor(range, target, inventory)
          ? [suggestCall('get_metrics', `${subjectArguments(target)} timeframe=hour shows what is too recent for this history.`)]
          : []),
        ...(target.kind === 'guest' && observations.some(isStall)
          ? [
              suggestCall(
                'get_metrics',
                `node=${target.node} ${sameArguments(range)} shows whether its node was busy then, and with which guests.`,
              ),
            ]
          : []),
        ...(target.kind === 'storage' && observations.length > 0
          ? [suggestCall('list_storage', `node=${target.node} shows how much can still be written.`)]
          : []),
        ...(call.journal === 'allowed' ? journalSteps(target, range, circumstances.data, onset) : []),
      ],
    };
  },
});

/** The first observation, after a severe daily one if it is mild. The headline counts the gaps already. */
function headlineObservations(observed: readonly Circumstances[]): readonly Circumstances[] {
  const changes = observed.filter(({ observation }) => !isGap(observation));
  const severe = changes.find(({ observation }) => observation.isSevere);
  return [...new Set([severe, changes[0]])].filter((entry) => entry !== undefined);
}

/** Much trouble leaves no mark in the history, or one that no task explains. */
function journalSteps(
  target: MetricsTarget,
  range: Asked,
  observed: readonly Circumstances[],
  onset: Period | undefined,
): readonly Words[] {
  if (target.kind === 'storage') return [];
  // The timeline leads here with the period of a node's peak, and mustn't be led back to.
  if (target.kind === 'node' && range.period !== undefined && observed.some(isWorthComparing)) return [];
  const subject = subjectArguments(target);
  if (onset !== undefined)
    return [suggestCall('get_incident_timeline', `${subject} ${timeArguments(onset)} shows what else happened then.`)];
  // Someone who names a period is looking for something that happened in it.
  const isExplained = observed.length === 0 ? range.period === undefined : observed.every(isAccountedFor);
  if (isExplained) return [];
  return [
    suggestCall(
      'get_incident_timeline',
      `${subject} ${periodArguments(range)} adds what else happened, which this answer doesn't cover.`,
    ),
  ];
}

/** A long history has no point yet for what has run for less than one of its intervals. */
function isTooYoungFor({ timeframe, period }: Asked, target: MetricsTarget, inventory: Inventory): boolean {
  return period === undefined && timeframe !== 'hour' && lastStartOf(target, inventory) !== undefined;
}

function subjectArguments(target: MetricsTarget): string {
  return target.kind === 'guest' ? `vmid=${target.vmid}` : `node=${target.node}`;
}

function memoryNotes(target: MetricsTarget, points: readonly Point[], shown: readonly Observation[]): readonly string[] {
  if (target.kind !== 'guest' || target.type !== 'qemu') return [];
  if (hasMixedMemoryViews(points))
    return [
      "For part of this period, mem is the host's view, because the guest's own didn't arrive. The switch is no change in use.",
    ];
  const hasJumped = shown.some(
    (observation) => (observation.kind === 'peak' || observation.kind === 'step') && observation.series.name === 'mem',
  );
  return hasJumped && !points.some(({ values }) => values.has('memhost'))
    ? ["mem also jumps when the balloon driver starts or stops reporting, which a history from before 9.0 doesn't show."]
    : [];
}

function knownSeries(target: MetricsTarget): readonly SeriesSpec[] {
  return SERIES[target.kind].filter((series) => series.name !== 'disk' || target.kind !== 'guest' || target.type === 'lxc');
}

/** The default series, and pressure and the ZFS cache if they matter in this period. */
function usualSeries(target: MetricsTarget, points: readonly Point[]): readonly SeriesSpec[] {
  return knownSeries(target).filter(({ name, byDefault }) => byDefault === true || matters(points, target.kind, name));
}

/** The series that the caller named, in display order. Undefined if there are none. */
function namedSeries(names: readonly string[] | undefined, target: MetricsTarget): readonly SeriesSpec[] | undefined {
  if (names === undefined || names.length === 0) return undefined;
  const known = knownSeries(target);
  if (names.includes('all')) return known;
  const all = known.map((series) => series.name);
  const meant = names.flatMap((name) => nonEmpty(findSeriesCalled(name, known)) ?? name);
  for (const name of meant) {
    if (all.includes(name)) continue;
    const near = closest(name, all);
    const isOfOthers = Object.values(SERIES)
      .flat()
      .some((series) => series.name === name);
    const fault = isOfOthers ? `is not recorded for a ${kindWord(target)}` : 'is not the name of a series';
    throw new ApiError('bad-argument', `series: ${JSON.stringify(name)} ${fault}.`, {
      hint: `${near === undefined ? '' : `Did you mean ${near}? `}Recorded: ${all.join(', ')}.`,
    });
  }
  return known.filter((series) => meant.includes(series.name));
}

/** A word can stand for several series, as `network` does. */
function findSeriesCalled(word: string, known: readonly SeriesSpec[]): readonly string[] {
  return known.flatMap(({ name }) => resolveValue(word, [name]) ?? []);
}

function kindWord(target: MetricsTarget): string {
  if (target.kind !== 'guest') return target.kind;
  return target.type === 'qemu' ? 'virtual machine' : 'container';
}

/** A storage's growth is that of its forecast, where there is one, so that check_capacity says the same. */
function withStorageGrowth(digest: SeriesDigest, points: readonly Point[]): SeriesDigest {
  const { perDay } = forecast(fillPoints(points), digest.limit ?? 0, 0);
  return { ...digest, perDay: perDay ?? digestSeries(gridOf(sinceReplaced(points)), digest.series)?.perDay };
}

/** A line through climbs and their resets is far flatter than any of the climbs. */
function withoutSawtoothTrend(digest: SeriesDigest, observations: readonly Observation[]): SeriesDigest {
  const isSawtooth = observations.some(
    (observation) =>
      observation.kind === 'climb' && observation.series.name === digest.series.name && observation.resets.length > 1,
  );
  return isSawtooth ? { ...digest, perDay: undefined } : digest;
}

function isWanted(observation: Observation, requestedSeries: readonly SeriesSpec[] | undefined): boolean {
  // The span already says when the measurements begin.
  if (!('series' in observation)) return !observation.isFirst;
  const seriesNames = [observation, ...observation.along].map(({ series }) => series.name);
  return requestedSeries === undefined || requestedSeries.some(({ name }) => seriesNames.includes(name));
}

function samplesText(grid: Grid, [first]: readonly MetricsHole[]): string {
  if (first === undefined) return `${resolutionText(grid)}, no gaps`;
  return `${resolutionText(grid)}${first.isFirst ? `, none before ${minuteOf(first.to)}` : ''}`;
}

/** The time before the first measurement is no gap: the node or guest may not have existed yet. */
function gapsText(holes: readonly MetricsHole[]): Sentence {
  const gaps = holes.filter(({ isFirst }) => !isFirst);
  if (gaps.length === 0) return undefined;
  const longest = formatDuration(Math.max(...gaps.map(lengthOf)));
  return `The history has ${gaps.length === 1 ? `1 gap of ${longest}` : `${gaps.length} gaps, the longest ${longest}`}`;
}

const LEVEL_NAMES: Readonly<Record<string, string>> = { cpu: 'CPU', mem: 'Memory', memused: 'Memory' };

/** Answers "Was it busy?". */
function levelText({ series, avg, max, last, limit }: SeriesDigest): Sentence {
  if (series.name === 'used')
    return limit !== undefined && `The last measurement shows ${wholePercent(shareOf(last, limit))} used`;
  const name = LEVEL_NAMES[series.name];
  const fullScale = series.unit === 'share' ? 1 : limit;
  if (name === undefined || fullScale === undefined) return undefined;
  const [average, highest] = [avg, max].map((value) => wholePercent(shareOf(value, fullScale)));
  return `${name} averaged ${average}${highest === average ? '' : `, and reached ${highest}`}`;
}

function missingDataNotes(
  wanted: readonly SeriesSpec[],
  digests: readonly SeriesDigest[],
  target: MetricsTarget,
  measured: readonly Point[],
  nodeOnline: boolean,
): string[] {
  const notes: string[] = [];
  const newest = measured.findLast((point) => point.values.size > 0)?.time;
  if (!nodeOnline)
    notes.push(
      newest === undefined
        ? `Node ${target.node} is not online and recorded nothing in this period. Try a longer timeframe.`
        : `Node ${target.node} is not online. These are older measurements, the last from ${minuteOf(newest)}.`,
    );
  const empty = wanted.filter((series) => !digests.some((digest) => digest.series === series)).map((series) => series.name);
  if (empty.length > 0 && digests.length > 0) notes.push(`Nothing was recorded for ${empty.join(', ')} in this period.`);
  // For a stopped guest, Proxmox VE records only the configured CPU count, memory size and disk size.
  const stoppedCount = measured.filter(({ values }) => values.size > 0 && !values.has('cpu')).length;
  if (target.kind === 'guest' && stoppedCount > measured.length / 100)
    notes.push('The time in which this guest was stopped appears as gaps, not zeros.');
  return notes;
}
