/**
 * Decides when a report reminds its reader of what is still critical. With `--remind 7d`, a failing disk that was announced on day
 * 1 is announced again on day 8. For that, each report saves an *age*: the seconds since the last announcement.
 */

import type { CurrentFinding } from '../../findings/health-run.ts';
import { hasPassed } from '../../util/time/has-passed.ts';
import type { CurrentRun, SavedRun } from '../runs.ts';
import { wasPostponed } from './announced.ts';
import type { FindingChange } from './classify-changes.ts';
import { isOpenCritical } from './finding-kinds.ts';
import type { PairedRuns } from './paired-runs.ts';

type Ages = ReadonlyMap<CurrentFinding, number>;

/**
 * One reminder covers all lasting critical findings and *outages* (nodes that don't respond). It is due as soon as one of them
 * is.
 */
export interface Reminder {
  readonly isDue: boolean;
  readonly findings: readonly CurrentFinding[];
  readonly outages: readonly string[];
  /** How long ago the outages were last announced, in seconds. */
  readonly outageAge: number | undefined;
}

/** @param remindAfter the age at which a reminder is due, or undefined if none is wanted */
export function planReminder(
  before: SavedRun | undefined,
  today: CurrentRun,
  findingAges: Ages = new Map(),
  remindAfter?: number,
): Reminder {
  const outages = (today.nodeOutages ?? []).filter((outage) => before?.nodeOutages?.includes(outage));
  const outageAge = before && outages.length > 0 ? advanceAge(today.asOf - before.asOf, before.outageUnannouncedFor) : undefined;
  const ages = [...findingAges.values(), outageAge].filter((age) => age !== undefined);
  const isDue = remindAfter !== undefined && ages.some((age) => hasPassed(remindAfter, age));
  return { isDue, findings: [...findingAges.keys()], outages, outageAge };
}

/**
 * For each finding that was critical and still is, returns how long ago it was last announced.
 *
 * @param alarms today's new and worse alarms, which need no reminder
 */
export function secondsSinceAnnounced({ inBothRuns, now }: PairedRuns, alarms: readonly FindingChange[]): Ages {
  const news = new Set(alarms.map(({ finding }) => finding));
  const stillCritical = inBothRuns.filter(
    ([old, finding]) => isOpenCritical(old) && isOpenCritical(finding) && !wasPostponed(old),
  );
  const withoutNews = stillCritical.filter(([, finding]) => !news.has(finding));
  return new Map(withoutNews.map(([old, finding]) => [finding, advanceAge(now.asOf - old.seenAt, old.unannouncedFor)]));
}

/**
 * Adds the elapsed time to an age, counting negative values as 0. After a morning with a wrong clock, time seems to run
 * backwards. Earlier releases also saved such negative ages.
 */
function advanceAge(elapsed: number, age = 0): number {
  return Math.max(age, 0) + Math.max(elapsed, 0);
}
