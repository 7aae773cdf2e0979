/**
 * Turns data that has been unreadable for a day or more into findings. No check can, because only a report knows for how long:
 *
 *     Monday      the disks of pve1 are read
 *     Tuesday     they can't be read, and no finding says why   `newlyUnread`, and the time is saved in `unreadSince`
 *     Wednesday   they still can't be read                      a warning: "Still can't read disks on pve1"
 *
 * A *blind spot* is one kind of data that can't be read in one place. The health check hands it over with the `finding` to raise
 * if it lasts, and with an `explanation`, which says what already tells the reader of it:
 *
 *     none        nothing: it is timed, and its finding is raised after a day
 *     alarm       another alarm: it is timed, but its finding isn't raised
 *     explained   a known cause, such as an offline node: it is ignored
 */

import { isoTime } from '../../../answer/units.ts';
import { unreadSentence } from '../../../answer/unread-words.ts';
import type { CurrentBlindSpot, CurrentFinding } from '../../../findings/health-run.ts';
import { unique } from '../../../util/collections/unique.ts';
import { DAY } from '../../../util/time/durations.ts';
import { hasPassed } from '../../../util/time/has-passed.ts';
import type { CurrentRun, SavedRun } from '../../runs.ts';
import { blindSpotKey, nameBlindSpots } from './names.ts';
import { addStartTimes, startTimesToSave, type TimedBlindSpot } from './start-times.ts';

/** Today's blind spots, each given as its finding, and what the next report must know of them. */
interface TrackedBlindSpots extends Pick<SavedRun, 'unreadSince' | 'withSmart'> {
  /** The findings to add to today's run: those that are raised, and those that the administrator has accepted. */
  readonly findings: readonly CurrentFinding[];
  /** The blind spots that are new today, and that nothing explains. */
  readonly newlyUnread: readonly CurrentFinding[];
  /** Those that have lasted a day or more, and aren't accepted. Even the periodic "nothing new" message names them. */
  readonly stillUnread: readonly CurrentFinding[];
}

/** @param before the run that the last report saved */
export function trackBlindSpots(before: SavedRun | undefined, now: CurrentRun): TrackedBlindSpots {
  const spots = (now.blindSpots ?? []).filter(({ explanation }) => explanation !== 'explained');
  const timed = addStartTimes(spots, before, now.asOf);
  const lasting = timed.filter((spot) => !isAccepted(spot) && hasPassed(DAY, now.asOf - spot.since));
  return {
    findings: [...raiseFindings(lasting), ...spots.filter(isAccepted).map(findingOf)],
    newlyUnread: timed.filter((spot) => spot.isNew && isUnexplained(spot)).map(findingOf),
    stillUnread: lasting.map(findingOf),
    unreadSince: startTimesToSave(timed, before, now),
    // Remember every disk that has ever had a SMART status, because only such a disk's missing status is timed.
    withSmart: unique([...(now.withSmart ?? []), ...(before?.withSmart ?? [])]),
  };
}

/** The findings share one headline, which names all the lasting blind spots. */
function raiseFindings(lasting: readonly TimedBlindSpot[]): readonly CurrentFinding[] {
  const headline = unreadSentence(nameBlindSpots(lasting.map(findingOf)), 'lasting');
  return lasting
    .filter(isUnexplained)
    .map(({ finding, since }) => ({ ...finding, headline, figures: `${finding.figures}, since ${isoTime(since)}` }));
}

/** Returns the findings that a tracked run's blind spots become if they last, whether or not they have lasted already. */
export function listUnexplainedBlindSpots({ blindSpots = [], unreadSince = [] }: CurrentRun): readonly CurrentFinding[] {
  const timedKeys = new Set(unreadSince.map(({ key }) => key));
  const timed = blindSpots.filter(({ finding }) => timedKeys.has(blindSpotKey(finding)));
  return timed.filter((spot) => isUnexplained(spot) && !isAccepted(spot)).map(findingOf);
}

const isUnexplained = ({ explanation }: CurrentBlindSpot): boolean => explanation === 'none';
const isAccepted = ({ finding }: CurrentBlindSpot): boolean => finding.accepted === true;
const findingOf = ({ finding }: CurrentBlindSpot): CurrentFinding => finding;
