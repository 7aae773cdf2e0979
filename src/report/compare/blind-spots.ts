/**
 * Turns data that has been unreadable for a day or more into findings. No check can, because only a report knows for how long:
 *
 *     Monday      the disks of pve1 are read
 *     Tuesday     they can't be read, and no finding says why   `newlyUnread`, and the time is saved in `unreadSince`
 *     Wednesday   they still can't be read                      a warning: "Still can't read disks on pve1"
 *
 * A *blind spot* is one kind of data that can't be read in one place. The health check hands it over with the `finding` to raise
 * if it lasts, whose `on` is the place (`pve1`), and whose `fault` is the kind of data (`disks`). Its `explanation` says what
 * already tells the reader of it:
 *
 *     none        nothing: it is timed, and its finding is raised after a day
 *     alarm       another alarm: it is timed, but its finding isn't raised
 *     explained   a known cause, such as an offline node: it is ignored
 */

import { inSentence, isoTime } from '../../answer/units.ts';
import { unreadSentence } from '../../answer/unread-words.ts';
import { CLUSTER } from '../../findings/finding.ts';
import { type CurrentBlindSpot, type CurrentFinding, WHOLE_NODE } from '../../findings/health-run.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { hasPassed } from '../../util/time/has-passed.ts';
import type { CarriedFinding, CurrentRun, SavedRun } from '../runs.ts';
import { hadPrivilege, visibilityOf } from './run-visibility.ts';

const MAX_NAMED = 3;

/** Today's blind spots, each given as its finding, and what the next report must know of them. */
interface TrackedBlindSpots extends Pick<SavedRun, 'unreadSince' | 'withSmart'> {
  /** The findings to add to today's run: those that are raised, and those that the administrator has accepted. */
  readonly findings: readonly CurrentFinding[];
  /** The blind spots that are new today, and that nothing explains. */
  readonly newlyUnread: readonly CurrentFinding[];
  /** Those that have lasted a day or more, and aren't accepted. Even the periodic "nothing new" message names them. */
  readonly stillUnread: readonly CurrentFinding[];
}

interface TimedBlindSpot extends CurrentBlindSpot {
  readonly key: string;
  readonly isNew: boolean;
  /** When the data was first unreadable, in seconds since the epoch. */
  readonly since: number;
}

const isUnexplained = ({ explanation }: CurrentBlindSpot): boolean => explanation === 'none';
const isAccepted = ({ finding }: CurrentBlindSpot): boolean => finding.accepted === true;
const findingOf = ({ finding }: CurrentBlindSpot): CurrentFinding => finding;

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

/** Adds when each blind spot began. Leaves out those whose data was never readable, as they raise no alarm. */
function addStartTimes(spots: readonly CurrentBlindSpot[], before: SavedRun | undefined, now: number): TimedBlindSpot[] {
  const savedStarts = new Map(before?.unreadSince?.map(({ key, since }) => [key, since]));
  return spots.flatMap((spot) => {
    const key = blindSpotKey(spot.finding);
    const savedStart = savedStarts.get(key);
    // Allow no start in the future, or a clock that was set back would put off the alarm.
    if (savedStart !== undefined) return { ...spot, key, isNew: false, since: Math.min(savedStart, now) };
    return shouldBeReadable(spot, before) ? { ...spot, key, isNew: true, since: now } : [];
  });
}

/**
 * Whether a new blind spot is a loss. Data that was never readable is none: many USB disks never report SMART, and a token that
 * was limited from the start isn't meant to read the rest.
 */
function shouldBeReadable({ finding: { device }, refusals }: CurrentBlindSpot, before: SavedRun | undefined): boolean {
  // A disk (`device`) gives no SMART status.
  if (device !== undefined) return before?.withSmart?.includes(device) === true;
  // No check was refused the data, so the read has failed, as by a timeout.
  if (refusals.length === 0) return true;
  // The token is refused in its very first report.
  if (before === undefined) return false;
  const visibleBefore = visibilityOf(before);
  const sawEverything = (check: string): boolean => visibleBefore.ran(check) && visibleBefore.gapOf(check) === undefined;
  // `needs` is unset for a backup server's privilege. A report doesn't save those, so go by what the refused check saw then.
  return refusals.some(({ check, needs }) => (needs === undefined ? sawEverything(check) : hadPrivilege(before, needs)));
}

/** The findings share one headline, which names all the lasting blind spots. */
function raiseFindings(lasting: readonly TimedBlindSpot[]): readonly CurrentFinding[] {
  const headline = unreadSentence(nameBlindSpots(lasting.map(findingOf)), 'lasting');
  return lasting
    .filter(isUnexplained)
    .map(({ finding, since }) => ({ ...finding, headline, figures: `${finding.figures}, since ${isoTime(since)}` }));
}

/**
 * Returns today's start times, and the earlier ones on the nodes that don't respond today. If the disks of pve1 can't be read on
 * Monday and Wednesday, and pve1 is silent on Tuesday, their time still runs from Monday.
 */
function startTimesToSave(
  timed: readonly TimedBlindSpot[],
  before: SavedRun | undefined,
  { blindSpots = [] }: CurrentRun,
): SavedRun['unreadSince'] {
  // A start is saved with its node, so that it can be kept. The node's own silence (`WHOLE_NODE`) has none, and is never kept.
  const todays = timed.map(({ key, since, finding: { fault, node } }) => ({
    key,
    since,
    node: fault === WHOLE_NODE ? undefined : node,
  }));
  const silentNodes = blindSpots.filter(({ finding }) => finding.fault === WHOLE_NODE).map(({ finding }) => finding.on);
  const onSilentNodes = (before?.unreadSince ?? []).filter(({ node }) => node !== undefined && silentNodes.includes(node));
  const todaysKeys = new Set(todays.map(({ key }) => key));
  return [...todays, ...onSilentNodes.filter(({ key }) => !todaysKeys.has(key))];
}

/** Returns the findings that a tracked run's blind spots become if they last, whether or not they have lasted already. */
export function listUnexplainedBlindSpots({ blindSpots = [], unreadSince = [] }: CurrentRun): readonly CurrentFinding[] {
  const timedKeys = new Set(unreadSince.map(({ key }) => key));
  const timed = blindSpots.filter(({ finding }) => timedKeys.has(blindSpotKey(finding)));
  return timed.filter((spot) => isUnexplained(spot) && !isAccepted(spot)).map(findingOf);
}

/**
 * Whether one of today's blind spots may cover the data of an earlier finding such as "Still can't read disks on pve1", so that
 * it can't be called resolved.
 */
export function isStillUnread(old: CarriedFinding, { blindSpots = [], unreadSince = [] }: CurrentRun): boolean {
  const keysOfNewerSpots = unreadSince.filter(({ since }) => since > old.seenAt).map(({ key }) => key);
  return blindSpots.some(({ finding, refusals }) => {
    // Today pve1 doesn't respond at all.
    if (finding.fault === WHOLE_NODE) return finding.on === old.node;
    // The same kind of data is missing in the same place, or in one that contains the other, as pve1 does its disk /dev/sda.
    if (finding.fault === old.fault) return [old.on, old.node, CLUSTER.name].includes(finding.on) || old.on === CLUSTER.name;
    // The token has since been refused other data. The old blind spot may have vanished only because the token sees less.
    return refusals.length > 0 && keysOfNewerSpots.includes(blindSpotKey(finding));
  });
}

/** Names blind spots for the reader, such as `disks on pve1 and node pve2`. */
export function nameBlindSpots(findings: readonly CurrentFinding[], maxNames = MAX_NAMED): string {
  const names = findings.map(({ label, faultTitle }) => faultTitle ?? label);
  return inSentence(unique(names), 'and', maxNames);
}

/** Identifies a blind spot from run to run, such as `pve1:disks`. A disk goes by its node and serial number (`device`). */
export function blindSpotKey({ on, device, fault }: CurrentFinding): string {
  return `${device ?? on}:${fault}`;
}
