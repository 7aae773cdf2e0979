/** Chooses the series (cpu, mem, netin and so on) that get_metrics shows. */

import { ApiError } from '../../api/errors.ts';
import { closest } from '../../config/suggest.ts';
import { isSeriesWorthShowing } from '../../models/metrics/watched.ts';
import { type MetricsTarget, type Point, SERIES, type SeriesSpec } from '../../pve/metrics/read-metrics.ts';
import { resolveValue } from '../../toolkit/synonyms.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

/** Returns the series that are recorded for the target. Among guests, only containers have `disk`. */
function knownSeries(target: MetricsTarget): readonly SeriesSpec[] {
  const isVm = target.kind === 'guest' && target.type !== 'lxc';
  return SERIES[target.kind].filter(({ name }) => !(isVm && name === 'disk'));
}

/** The default series, and pressure and the ZFS cache if they matter in this period. */
export function usualSeries(target: MetricsTarget, points: readonly Point[]): readonly SeriesSpec[] {
  return knownSeries(target).filter(
    ({ name, byDefault }) => byDefault === true || isSeriesWorthShowing(points, target.kind, name),
  );
}

/** The series that the caller named, in display order. Undefined if there are none. */
export function namedSeries(names: readonly string[] | undefined, target: MetricsTarget): readonly SeriesSpec[] | undefined {
  if (names === undefined || names.length === 0) return undefined;
  const known = knownSeries(target);
  if (names.includes('all')) return known;
  const knownNames = known.map((series) => series.name);
  const requestedNames = names.flatMap((name) => nonEmpty(findSeriesCalled(name, known)) ?? name);
  const name = requestedNames.find((requested) => !knownNames.includes(requested));
  if (name === undefined) return known.filter((series) => requestedNames.includes(series.name));

  const suggestion = closest(name, knownNames);
  const existsForOtherTargets = Object.values(SERIES)
    .flat()
    .some((series) => series.name === name);
  const fault = existsForOtherTargets ? `is not recorded for a ${kindWord(target)}` : 'is not the name of a series';
  throw new ApiError('bad-argument', `series: ${JSON.stringify(name)} ${fault}.`, {
    hint: `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Recorded: ${knownNames.join(', ')}.`,
  });
}

/** Returns the names of the series that a word stands for. There can be several, as for `network`. */
function findSeriesCalled(word: string, known: readonly SeriesSpec[]): readonly string[] {
  return known.flatMap(({ name }) => resolveValue(word, [name]) ?? []);
}

function kindWord(target: MetricsTarget): string {
  if (target.kind !== 'guest') return target.kind;
  return target.type === 'qemu' ? 'virtual machine' : 'container';
}
