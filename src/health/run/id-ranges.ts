import { type CheckInfo, shortId } from '../../findings/check.ts';
import { healthChecks } from '../all-checks.ts';

/** Formats check ids as ranges, in order of area and number: `Q01-Q05, N02`. */
export function idRanges(checks: readonly CheckInfo[]): string {
  const series = (check: CheckInfo): string => check.id.slice(0, -2);
  const number = (check: CheckInfo): number => Number(check.id.slice(-2));
  const order = [...new Set(healthChecks.map(series))];
  const runs: CheckInfo[][] = [];
  for (const check of [...new Set(checks)].sort(
    (a, b) => order.indexOf(series(a)) - order.indexOf(series(b)) || number(a) - number(b),
  )) {
    const last = runs.at(-1)?.at(-1);
    if (last !== undefined && series(last) === series(check) && number(last) + 1 === number(check)) runs.at(-1)?.push(check);
    else runs.push([check]);
  }
  return runs
    .map((run) => run.map(shortId))
    .map((ids) => (ids.length > 2 ? `${ids[0]}-${ids.at(-1)}` : ids.join(', ')))
    .join(', ');
}
