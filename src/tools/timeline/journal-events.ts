/**
 * Turns the digest of a node's journal into events, and narrows a digest to one guest. A digest groups similar lines: its
 * `news` are the unusual groups, most significant first, and `chronic` are the problems that ordinary days have too.
 */

import { sum } from '../../answer/units.ts';
import type { Boot, LineGroup } from '../../logs/digest.ts';
import { beginAlike, complaintsIn, groupText, problemLinesIn } from '../../logs/digest-lines.ts';
import { FAULTS } from '../../logs/faults.ts';
import { canEndNode } from '../../logs/incidents.ts';
import { journalShapeOf } from '../../logs/line-shape.ts';
import type { TimelineEvent } from '../../models/incidents/timeline.ts';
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
  wasThere(time: number): boolean;
}

/** A node's digest with only one guest's lines. */
export interface FocusedDigest extends NodeDigest {
  readonly vmid?: number;
  /** The node's unusual errors and warnings that it leaves out, most significant first. One of them can still be the cause. */
  readonly otherProblems?: readonly LineGroup[];
}

/** Returns an event for each unusual group, and for the last lines before each crash. */
export function journalEvents(digest: FocusedDigest, span: Period): readonly TimelineEvent[] {
  const toEvent = (lines: LineGroup, place: number, prefix = ''): TimelineEvent => ({
    // The lines before a crash can predate the period in which the node booted again.
    time: Math.max(lines.first, span.from),
    source: lines.program === 'kernel' ? 'kernel' : 'journal',
    grade: lines.level,
    node: digest.node,
    vmid: lines.vmids.length === 1 ? lines.vmids[0] : lines.vmids.find((vmid) => vmid === digest.vmid),
    what: `${prefix}${groupText(lines)}`,
    lines,
    episodes: lines.episodes,
    place,
    isRoutine: isLogIn(lines) || (lines.isProvoked && complaintsIn([lines]).length === 0),
  });
  const unusualGroups = digest.unusual.filter(({ level }, place) => level !== 'info' || place < MAX_GROUPS);
  // A long-standing problem already has a row at the time when it began.
  const isAmongUnusual = (lastLine: LineGroup): boolean =>
    unusualGroups.some(
      (group) =>
        beginAlike(group, lastLine) ||
        (lastLine.isOld === true && lastLine.level !== 'info' && messageShape(group) === messageShape(lastLine)),
    );
  const allLastLines = digest.boots.flatMap((boot) => boot.lastLines);
  const isRepeat = (lastLine: LineGroup): boolean =>
    lastLine.level === 'info' &&
    allLastLines.find(({ program, example }) => program === lastLine.program && example === lastLine.example) !== lastLine;
  const lastLines = digest.boots.flatMap((boot) =>
    boot.lastLines
      .filter((last) => !isAmongUnusual(last) && !isRepeat(last))
      .map((last, at) => toEvent(last, unusualGroups.length + at, 'before the node went down: ')),
  );
  return [...unusualGroups.map((lines, place) => toEvent(lines, place)), ...lastLines];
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
export function narrowDigestToGuest(
  digest: NodeDigest,
  { guest, subject, tasks, isDueAtBoot, wasThere }: GuestInFocus,
): FocusedDigest {
  const linesByRelation = linesAboutGuest(digest, subject);
  const failures = tasks.filter(({ state }) => FAILURES.includes(state)).map(timeOfTask);
  const errors = linesByRelation.own.filter(({ level }) => level === 'error').map(({ first }) => ({ from: first, to: first }));
  const problemTimes = [...failures, ...errors].map(({ from, to }) => ({ from: from - GUEST_ERROR_LOOKBACK_S, to }));
  const stopTime = digest.guestStops.get(guest.vmid) ?? 0;
  // No task was running when the guest stopped.
  const isUnasked = !tasks.map(timeOfTask).some(({ from, to }) => from <= stopTime && stopTime <= to);
  const past = { guest, since: 0, tasks, problemTimes, isUnasked, isDueAtBoot };
  const { own, below, ofBoot, nearby } = guestJournalIn(digest, linesByRelation, past);
  const faults = problemLinesIn(linesByRelation.ofNode).filter(canHitAnyGuest);
  const unknownVmLines = guest.type === 'qemu' ? linesByRelation.ofNode.filter(isOfUnknownVm) : [];
  const boots = digest.boots.filter(({ time, lastSeen = time }) => wasThere(lastSeen));
  const linesBeforeCrashes = boots.flatMap((boot) => problemsBeforeCrash(boot, linesByRelation.ofNode));
  const concernsGuestsStay = ({ vmids, first, last }: LineGroup): boolean =>
    vmids.includes(guest.vmid) || wasThere(first) || wasThere(last);
  const candidates = [
    ...own,
    ...below,
    ...ofBoot,
    ...linesBeforeCrashes,
    ...nearby,
    ...faults,
    ...linesByRelation.own,
    ...unknownVmLines,
  ];
  const keptGroups = groupBy(candidates.filter(concernsGuestsStay), groupKey);
  const news = [...keptGroups.values()].map(([first]) => first);
  const otherProblems = problemLinesIn(linesByRelation.ofNode).filter(
    (group) => !keptGroups.has(groupKey(group)) && group.family !== 'mail' && concernsGuestsStay(group),
  );
  return { ...digest, vmid: guest.vmid, boots, unusual: news, chronic: linesByRelation.chronic, otherProblems };
}

/** Returns the problems that may have crashed the node. They concern all its guests, although they name none. */
function problemsBeforeCrash({ after, lastSeen }: Boot, lines: readonly LineGroup[]): readonly LineGroup[] {
  if (after !== 'abrupt' || lastSeen === undefined) return [];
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

function messageShape({ program, names, example = '' }: LineGroup): string {
  return `${program} ${names} ${journalShapeOf(example)}`;
}

/** Merges the chronic errors that several nodes share, and sorts them by frequency. */
export function chronicLines(groups: readonly LineGroup[]): readonly LineGroup[] {
  const byShape = [...groupBy(groups, messageShape).values()];
  return byShape
    .map((sameShape) => ({ ...sameShape[0], count: sum(sameShape.map(({ count }) => count)) }))
    .sort((a, b) => b.count - a.count);
}
