import { type CheckInfo, shortId } from '../../findings/check.ts';
import { unique } from '../../util/collections/unique.ts';
import { healthChecks } from '../all-checks.ts';

/** Formats check ids as ranges, in order of area and number: `Q01-Q05, N02`. */
export function idRanges(checks: readonly CheckInfo[]): string {
  const seriesOrder = unique(healthChecks.map(seriesOf));
  const seriesRank = (check: CheckInfo): number => seriesOrder.indexOf(seriesOf(check));
  const sorted = unique(checks).sort((a, b) => seriesRank(a) - seriesRank(b) || numberOf(a) - numberOf(b));
  const ranges: CheckInfo[][] = [];
  for (const check of sorted) {
    const previous = ranges.at(-1)?.at(-1);
    if (previous !== undefined && areConsecutive(previous, check)) ranges.at(-1)?.push(check);
    else ranges.push([check]);
  }
  return ranges
    .map((range) => range.map(shortId))
    .map((ids) => (ids.length > 2 ? `${ids[0]}-${ids.at(-1)}` : ids.join(', ')))
    .join(', ');
}

function areConsecutive(first: CheckInfo, second: CheckInfo): boolean {
  return seriesOf(first) === seriesOf(second) && numberOf(first) + 1 === numberOf(second);
}

/** Returns `PVE-Q` for `PVE-Q01`. */
function seriesOf({ id }: CheckInfo): string {
  return id.slice(0, -2);
}

function numberOf({ id }: CheckInfo): number {
  return Number(id.slice(-2));
}
