/**
 * Turns the digest of a node's journal into events, and narrows a digest to one guest. A digest groups similar lines. It
 * lists the `unusual` groups, most significant first, and the `chronic` problems, which ordinary days have too. A group's
 * `first` and `last` are the times of its first and last line.
 */

import { sum } from 'd3-array';
import type { Boot, LineGroup } from '../../logs/digest.ts';
import { beginAlike, complaintsIn, groupText, problemLinesIn } from '../../logs/digest-lines.ts';
import { FAULTS } from '../../logs/faults.ts';
import { canEndNode } from '../../logs/incidents.ts';
import { journalShapeOf } from '../../logs/line-shape.ts';
import type { JournalEvent } from '../../models/incidents/timeline.ts';
import { type GuestPast, guestJournalIn } from '../../models/related-lines/guest-journal.ts';
import { type LoggedGuest, linesAboutGuest } from '../../models/related-lines/guest-lines.ts';
import { isOfUnknownVm } from '../../models/related-lines/node-lines.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';
import { FAILURES, type Task, timeOfTask } from '../../pve/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';

/** After this many of a node's groups, only errors and warnings become events. */
const MAX_GROUPS = 40;

/** A node's problems within this time before a guest's error are shown with that error. */
const GUEST_ERROR_LOOKBACK_S = MINUTE;

/** A node's problems within this time before it crashed are shown in its guests' timelines. */
const CRASH_LOOKBACK_S = 5 * MINUTE;
const MAX_GROUPS_BEFORE_CRASH = 4;

/** The guest that a timeline is about, on one node. */
interface GuestInFocus {
  readonly guest: GuestPast['guest'];
  /** What identifies the guest in journal lines. */
  readonly subject: LoggedGuest;
  /** Its tasks on that node. */
  readonly tasks: readonly Task[];
  /** True if the guest should start when this node boots. */
  readonly isDueAtBoot: boolean;
  /** Whether the guest was on this node at that time, or on its way there. */
  wasThere(time: number): boolean;
}

/** A node's digest with only one guest's lines. */
export interface FocusedDigest extends NodeDigest {
  readonly vmid?: number;
  /** The node's unusual errors and warnings that it leaves out, most significant first. One of them can still be the cause. */
  readonly otherProblems?: readonly LineGroup[];
}

/** Returns an event for each unusual group, and for the last lines before each crash. */
export function journalEvents(digest: FocusedDigest, span: Period): readonly JournalEvent[] {
  const unusualGroups = digest.unusual.filter(({ level }, place) => level !== 'info' || place < MAX_GROUPS);
  const unusualEvents = unusualGroups.map((lines, place) => toEvent(lines, place, digest, span));

  const allLastLines = digest.boots.flatMap((boot) => boot.lastLines);
  const eventsBeforeCrashes = digest.boots.flatMap((boot) =>
    boot.lastLines
      .filter((lines) => !isAmongUnusual(lines, unusualGroups) && !isRepeatedInfo(lines, allLastLines))
      .map((lines, index) => toEvent(lines, unusualGroups.length + index, digest, span))
      .map((event) => ({ ...event, what: `before the node went down: ${event.what}` })),
  );
  return [...unusualEvents, ...eventsBeforeCrashes];
}

/** @param place the group's rank among those of its node: 0 is the most significant */
function toEvent(lines: LineGroup, place: number, digest: FocusedDigest, span: Period): JournalEvent {
  const isHarmlessClientRequest = lines.isProvoked && complaintsIn([lines]).length === 0;
  return {
    kind: 'journal',
    // The lines before a crash can predate the period in which the node booted again.
    time: Math.max(lines.first, span.from),
    source: lines.program === 'kernel' ? 'kernel' : 'journal',
    level: lines.level,
    node: digest.node,
    vmid: lines.vmids.length === 1 ? lines.vmids[0] : lines.vmids.find((vmid) => vmid === digest.vmid),
    what: groupText(lines),
    lines,
    episodes: lines.episodes,
    place,
    isRoutine: isLogIn(lines) || isHarmlessClientRequest,
  };
}

/**
 * Whether lines from just before a crash are among the unusual groups too. A long-standing problem is listed there at the
 * time when it began, so it is matched by its message alone.
 */
function isAmongUnusual(lines: LineGroup, unusualGroups: readonly LineGroup[]): boolean {
  if (unusualGroups.some((group) => beginAlike(group, lines))) return true;
  const isLongStandingProblem = lines.isNothingNew === true && lines.level !== 'info';
  return isLongStandingProblem && unusualGroups.some((group) => messageShape(group) === messageShape(lines));
}

/** Whether the lines report no problem, and an earlier one of `groups` has the same message. */
function isRepeatedInfo(lines: LineGroup, groups: readonly LineGroup[]): boolean {
  if (lines.level !== 'info') return false;
  const firstOccurrence = groups.find(({ program, example }) => program === lines.program && example === lines.example);
  return firstOccurrence !== lines;
}

/**
 * Whether the lines are systemd's about a log-in session. Monitors and scripts log in all day, so these are often a node's
 * last.
 */
function isLogIn({ program, level, example = '' }: LineGroup): boolean {
  return level === 'info' && program.startsWith('systemd') && /\bsession[ -]\d/i.test(example);
}

/**
 * Narrows a digest to one guest. Keeps all that get_guest would show, the node's faults that aren't another guest's, and the
 * guest's lines that are merely unusual.
 */
export function narrowDigestToGuest(digest: NodeDigest, focus: GuestInFocus): FocusedDigest {
  const { guest, subject, wasThere } = focus;
  const linesByRelation = linesAboutGuest(digest, subject);
  const { ofNode: nodeLines, chronic } = linesByRelation;
  const nodeProblems = problemLinesIn(nodeLines);
  // A boot counts if the guest was there when the node went down, which `lastSeen` dates if it is known.
  const boots = digest.boots.filter(({ time, lastSeen }) => wasThere(lastSeen ?? time));
  const shownByGetGuest = selectAsGetGuest(digest, focus, linesByRelation);

  // Most significant first. A group can be in several of these lists; only its first position is kept below.
  const candidates = [
    ...shownByGetGuest.problems,
    ...boots.flatMap((boot) => problemsBeforeCrash(boot, nodeLines)),
    ...shownByGetGuest.coincidingLines,
    ...nodeProblems.filter(canHitAnyGuest),
    ...linesByRelation.own,
    ...(guest.type === 'qemu' ? nodeLines.filter(isOfUnknownVm) : []),
  ];
  const mayConcernGuest = ({ vmids, first, last }: LineGroup): boolean =>
    vmids.includes(guest.vmid) || wasThere(first) || wasThere(last);
  const keptByKey = groupBy(candidates.filter(mayConcernGuest), groupKey);
  const unusual = [...keptByKey.values()].map(([group]) => group);
  const otherProblems = nodeProblems.filter(
    (group) => !keptByKey.has(groupKey(group)) && group.family !== 'mail' && mayConcernGuest(group),
  );
  return { ...digest, vmid: guest.vmid, boots, unusual, chronic, otherProblems };
}

/** Returns the groups that get_guest would show: the problems that concern the guest, and the lines logged around them. */
function selectAsGetGuest(digest: NodeDigest, focus: GuestInFocus, linesByRelation: ReturnType<typeof linesAboutGuest>) {
  const journal = guestJournalIn(digest, linesByRelation, buildGuestPast(digest, focus, linesByRelation.own));
  const { own: guestProblems, below: dependencyProblems, ofBoot: bootProblems, nearby: coincidingLines } = journal;
  return { problems: [...guestProblems, ...dependencyProblems, ...bootProblems], coincidingLines };
}

/** Works out when the guest had problems, and whether it stopped while none of its tasks was running. */
function buildGuestPast(digest: NodeDigest, focus: GuestInFocus, guestLines: readonly LineGroup[]): GuestPast {
  const { guest, tasks, isDueAtBoot } = focus;
  const failureTimes = tasks.filter(({ state }) => FAILURES.includes(state)).map(timeOfTask);
  const errorTimes = guestLines.filter(({ level }) => level === 'error').map(({ first }) => ({ from: first, to: first }));
  const problemTimes = [...failureTimes, ...errorTimes].map(({ from, to }) => ({ from: from - GUEST_ERROR_LOOKBACK_S, to }));
  const stopTime = digest.guestStops.get(guest.vmid) ?? 0;
  const stoppedDuringTask = tasks.map(timeOfTask).some(({ from, to }) => from <= stopTime && stopTime <= to);
  return { guest, since: 0, tasks, problemTimes, isUnasked: !stoppedDuringTask, isDueAtBoot };
}

/** Returns the problems that may have crashed the node. They concern all its guests, although they name none. */
function problemsBeforeCrash({ previousEnd, lastSeen }: Boot, lines: readonly LineGroup[]): readonly LineGroup[] {
  if (previousEnd !== 'abrupt' || lastSeen === undefined) return [];
  const candidates = problemLinesIn(lines).filter(
    (group) => canEndNode(group) && group.vmids.length === 0 && group.first <= lastSeen,
  );
  return candidates.filter(({ first }) => lastSeen - first <= CRASH_LOOKBACK_S).slice(0, MAX_GROUPS_BEFORE_CRASH);
}

function canHitAnyGuest({ fault, vmids }: LineGroup): boolean {
  return fault !== undefined && FAULTS[fault].course !== 'background' && vmids.length === 0;
}

/** Identifies a group by its content, because each query of a digest creates new group objects. */
function groupKey({ program, example, first }: LineGroup): string {
  return `${first} ${program} ${example}`;
}

/** Returns a key that is the same for the same kind of message about the same devices, whenever and wherever it was logged. */
function messageShape({ program, names, example = '' }: LineGroup): string {
  return `${program} ${names} ${journalShapeOf(example)}`;
}

/** Merges the chronic errors that several nodes share, and sorts them by frequency. */
export function chronicLines(groups: readonly LineGroup[]): readonly LineGroup[] {
  const byShape = [...groupBy(groups, messageShape).values()];
  return byShape
    .map((sameShape) => ({ ...sameShape[0], count: sum(sameShape, ({ count }) => count) }))
    .sort((a, b) => b.count - a.count);
}
