/**
 * Builds a digest, the summary of a node's journal for a period. Its input is buckets: each holds up to a minute of lines
 * that differ only in their numbers.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import { classifyBootLines, significantInShutdown } from './boot-noise.ts';
import type { BootSession } from './boot-sessions.ts';
import { bootSessionsIn } from './boot-sessions.ts';
import { describeBoot } from './boots.ts';
import { clusterLogIn } from './cluster-log.ts';
import { lastDeliveriesIn } from './deliveries.ts';
import type { Digest, Fault, LineGroup } from './digest.ts';
import { isOfFileSystem } from './faults.ts';
import { foldReports, foldSiblings, withoutCopies } from './fold-lines.ts';
import { containerStartsIn, endsGuest, guestEndsIn, guestFinder } from './guests-of-lines.ts';
import { countLines } from './line-group.ts';
import { findPlannedWorkEffects } from './planned-work.ts';
import { withPortChanges } from './port-changes.ts';
import { findProvokedComplaints, withProvokedMarked } from './provoked-lines.ts';
import { rankLineGroups } from './rank-lines.ts';
import { settingChangesIn } from './setting-changes.ts';
import { statesIn } from './states.ts';
import { stuckMailIn } from './stuck-mail.ts';
import type { Bucket } from './tally.ts';
import { withTasks } from './task-workers.ts';
import { isAppArmorDenial, WARNING_PRIORITY } from './tone.ts';
import { type Candidate, findUnusualLines, hasBaseline, type Scope } from './unusual-lines.ts';
import { usbPortsIn } from './usb-ports.ts';

/** The kernel retries a command, or resets a link, several times within this many seconds before it gives up. */
const OCCASION_SECONDS = 2 * MINUTE;

/** @param tallied oldest first; those before the period show what is ordinary */
export function digestOf(tallied: readonly Bucket[], period: Period): Digest {
  // Annotate the buckets: which task logged them, whether a client's request caused them, and lasting changes of network
  // ports.
  const buckets = withPortChanges(withProvokedMarked(withTasks(tallied)));
  const inPeriod = ({ first }: Bucket): boolean => first >= period.from;
  const periodRead = { from: buckets[0]?.first ?? period.from, to: period.to };
  const scope: Scope = { period, read: periodRead, guestOf: guestFinder(buckets) };

  const sessions = bootSessionsIn(buckets);
  const { unusual, chronic } = selectLines(buckets, sessions, scope);
  const boots = sessions.flatMap((session, index) => {
    const time = session.bootedAt;
    return time === undefined || time < period.from ? [] : [describeBoot(time, session, sessions[index - 1], scope.guestOf)];
  });
  const periodBuckets = buckets.filter(inPeriod);
  const provoked = findProvokedComplaints(periodBuckets, [...unusual, ...chronic], scope);
  const linesAbout = createLinePicker({ unusual, chronic }, provoked);
  return {
    ...linesAbout(() => true),
    linesAbout,
    faults: summariseFaults(periodBuckets, scope),
    ...statesIn(buckets),
    stuckMail: stuckMailIn(buckets, period),
    deliveries: lastDeliveriesIn(buckets),
    cluster: clusterLogIn(buckets, sessions),
    boots,
    guestStops: new Map(periodBuckets.filter(endsGuest).map(({ template, last }) => [template.vmid ?? 0, last])),
    guestEnds: guestEndsIn(buckets).filter(({ time }) => period.from <= time && time <= period.to),
    containerStarts: containerStartsIn(periodBuckets),
    settingChanges: settingChangesIn(periodBuckets),
    usbPorts: usbPortsIn(buckets),
    linesRead: countLines(periodBuckets),
    hasBaseline: hasBaseline(periodRead),
  };
}

interface PickedLines {
  /** The lines that stand out. */
  readonly unusual: readonly Candidate[];
  /** The complaints that the node logs every day. */
  readonly chronic: readonly Candidate[];
}

/**
 * Picks the lines to show. Of a boot, only its real problems count in full: the `significant` ones, and those `repeated`
 * from the boot before. Its `doubtful` lines are complaints that a healthy boot may have too.
 */
function selectLines(buckets: readonly Bucket[], sessions: readonly BootSession[], scope: Scope): PickedLines {
  const classified = sessions.map((session, index) => ({ session, ...classifyBootLines(session, sessions[index - 1]) }));
  const withoutBootNoise = classified.flatMap(({ session, significant, repeated }) => [
    ...[...significant, ...repeated].sort(inJournalOrder),
    ...session.work,
    ...significantInShutdown(session),
  ]);
  const causedByPlannedWork = findPlannedWorkEffects(buckets);

  const alsoAtPreviousBoot = new Set(classified.flatMap(({ repeated }) => repeated));
  const unexplained = withoutBootNoise.filter((bucket) => !causedByPlannedWork.has(bucket) && !bucket.isProvoked);
  const notable = findUnusualLines(unexplained, scope).map((line) =>
    alsoAtPreviousBoot.has(line.bucket) ? asNothingNew(line) : line,
  );

  // Complaints that a boot or planned work may explain are shown only as information.
  const excusableBuckets = [
    ...classified.flatMap((boot) => boot.doubtful),
    ...withoutBootNoise.filter((bucket) => causedByPlannedWork.has(bucket)),
  ].sort(inJournalOrder);
  const shownTemplates = new Set(notable.map(({ bucket }) => bucket.template));
  const excusable = findUnusualLines(excusableBuckets, scope).filter(({ bucket }) => !shownTemplates.has(bucket.template));

  return {
    unusual: [...notable, ...excusable.map(asInfo)].filter(({ group }) => !isBackground(group) && isWorthShowing(group)),
    chronic: notable.filter(({ group }) => isBackground(group)),
  };
}

function inJournalOrder(a: Bucket, b: Bucket): number {
  return a.place - b.place;
}

function asNothingNew(candidate: Candidate): Candidate {
  return { ...candidate, group: { ...candidate.group, isNothingNew: true } };
}

/**
 * Whether everyday lines belong under `chronic`. A quoted line that plainly reports a failure doesn't, however often it came
 * before, unless it is a denial by AppArmor.
 */
function isBackground({ whyShown, level, example, isVague }: LineGroup): boolean {
  if (whyShown !== 'chronic') return false;
  const isQuoted = example !== undefined;
  return level === 'info' || !isQuoted || isVague === true || isAppArmorDenial(example);
}

/** Whether the lines deserve a row. Those of a program that isn't quoted do only as a complaint or a flood. */
function isWorthShowing({ example, level, whyShown, priority }: LineGroup): boolean {
  const isQuoted = example !== undefined;
  if (isQuoted || level !== 'info' || whyShown === 'burst') return true;
  return priority !== undefined && priority <= WARNING_PRIORITY;
}

function asInfo(candidate: Candidate): Candidate {
  return { ...candidate, group: { ...candidate.group, level: 'info', isOngoingError: false } };
}

/** Builds the digest's `linesAbout`. `provoked` are the complaints that were logged only because a client asked. */
function createLinePicker({ unusual, chronic }: PickedLines, provoked: readonly Candidate[]): Digest['linesAbout'] {
  return (isAbout) => {
    const isRelevant = ({ group }: Candidate): boolean => isAbout(group);
    // Lines that say the same of different devices (siblings) are merged, and each burst (report) is cut to its key lines.
    const keyLines = foldReports(foldSiblings(withoutCopies(unusual.filter(isRelevant))));
    const mergeRelevant = (lines: readonly Candidate[]) => foldSiblings(lines.filter(isRelevant)).map(({ group }) => group);
    return {
      unusual: [...rankLineGroups(keyLines), ...mergeRelevant(provoked)],
      chronic: mergeRelevant(chronic).sort((a, b) => b.count - a.count),
    };
  };
}

function summariseFaults(buckets: readonly Bucket[], { guestOf }: Scope): readonly Fault[] {
  const faults = buckets.flatMap((bucket) => {
    const { fault } = bucket.template;
    return fault === undefined ? [] : [{ fault: { ...fault, vmid: guestOf(bucket) }, bucket }];
  });
  const byFault = groupBy(faults, ({ fault }) => {
    const { kind, device, volume, array, vmid } = fault;
    return `${kind} ${isOfFileSystem(fault) ? volume : device} ${array} ${vmid}`;
  });
  return [...byFault.values()].map((sameFault) => {
    const [{ fault, bucket: oldest }] = sameFault;
    const faultBuckets = sameFault.map(({ bucket }) => bucket);
    const occasions = Math.max(...[...groupBy(faultBuckets, ({ boot }) => boot).values()].map(countOccasions));
    return {
      ...fault,
      count: countLines(faultBuckets),
      occasions,
      first: oldest.first,
      last: (faultBuckets.at(-1) ?? oldest).last,
    };
  });
}

function countOccasions(buckets: readonly Bucket[]): number {
  const starts: number[] = [];
  for (const { first } of buckets) if (first - (starts.at(-1) ?? 0) > OCCASION_SECONDS) starts.push(first);
  return starts.length;
}
