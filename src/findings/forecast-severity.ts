import { DAY } from '../util/time/durations.ts';
import type { CheckContext } from './check.ts';

/**
 * Grades the forecast of a storage or datastore. Unless it is also nearly full, that is at most a warning, because an import
 * looks like a runaway until it ends.
 *
 * @param fullIn in seconds; undefined without a reliable forecast
 */
export function gradeForecast(
  fullIn: number | undefined,
  isNearlyFull: boolean,
  threshold: CheckContext['threshold'],
): 'critical' | 'warning' | undefined {
  if (fullIn === undefined) return undefined;
  if (isNearlyFull && fullIn <= threshold('forecast-critical') * DAY) return 'critical';
  return fullIn <= threshold('forecast-warning') * DAY ? 'warning' : undefined;
}
