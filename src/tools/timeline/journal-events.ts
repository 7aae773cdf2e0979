/** Turns the digest of a node's journal into events. */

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

/** Beyond so many kinds of line of one node, only trouble gives an event. */
const MAX_GROUPS = 40;

/** A node's trouble this shortly before a guest's error is shown with it. */
const LEAD_UP = MINUTE;

/** A node's trouble this shortly before its abrupt end is shown to its guests, the most telling first. */
const BEFORE_END = 5 * MINUTE;
const MAX_BEFORE_END = 4;

/** The guest that a timeline is about, on one node. */
interface GuestInFocus {
  readonly guest: GuestPast['guest'];
  readonly subject: LoggedGuest;
  /** Its tasks on that node. */
  readonly tasks: readonly Task[];
  readonly isDueAtBoot: boolean;
  wasThere(time: number): boolean;
}

/** A node's digest with only one guest's lines. */
export interface FocusedDigest extends NodeDigest {
  readonly vmid?: number;
  /** The node's unusual errors and warnings that it leaves out, most telling first. One of them can still be the cause. */
  readonly otherProblems?: readonly LineGroup[];
}

export function journalEvents(digest: FocusedDigest, span: Period): readonly TimelineEvent[] {
  const eventOf = (lines: LineGroup, place: number, prefix = ''): TimelineEvent => ({
    // An abrupt end can lie before the period that has the boot.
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
  const news = digest.news.filter(({ level }, place) => level !== 'info' || place < MAX_GROUPS);
  // An old complaint has its row where it began.
  const isShown = (last: LineGroup): boolean =>
    news.some(
      (group) => beginAlike(group, last) || (last.isOld === true && last.level !== 'info' && shapeOf(group) === shapeOf(last)),
    );
  const ofAllEnds = digest.boots.flatMap((boot) => boot.lastLines);
  const isRepeat = (last: LineGroup): boolean =>
    last.level === 'info' &&
    ofAllEnds.find(({ program, example }) => program === last.program && example === last.example) !== last;
  const lastLines = digest.boots.flatMap((boot) =>
    boot.lastLines
      .filter((last) => !isShown(last) && !isRepeat(last))
      .map((last, at) => eventOf(last, news.length + at, 'before the node went down: ')),
  );
  return [...news.map((lines, place) => eventOf(lines, place)), ...lastLines];
}

/** Monitors and scripts log in all day, so theirs are often a node's last lines. */
function isLogIn({ program, level, example = '' }: LineGroup): boolean {
  return level === 'info' && program.startsWith('systemd') && /\bsession[ -]\d/i.test(example);
}

/** Keeps all that get_guest would show, the faults of the node that aren't another guest's, and the guest's lines that are only unusual. */
export function focused(digest: NodeDigest, { guest, subject, tasks, isDueAtBoot, wasThere }: GuestInFocus): FocusedDigest {
  const about = linesAboutGuest(digest, subject);
  const failures = tasks.filter(({ state }) => FAILURES.includes(state)).map(timeOfTask);
  const errors = about.own.filter(({ level }) => level === 'error').map(({ first }) => ({ from: first, to: first }));
  const problemTimes = [...failures, ...errors].map(({ from, to }) => ({ from: from - LEAD_UP, to }));
  const stop = digest.guestStops.get(guest.vmid) ?? 0;
  const isUnasked = !tasks.map(timeOfTask).some(({ from, to }) => from <= stop && stop <= to);
  const past = { guest, since: 0, tasks, problemTimes, isUnasked, isDueAtBoot };
  const { own, below, ofBoot, nearby } = guestJournalIn(digest, about, past);
  const faults = problemLinesIn(about.ofNode).filter(canHitAnyGuest);
  const ofAnyVm = guest.type === 'qemu' ? about.ofNode.filter(isOfUnknownVm) : [];
  const boots = digest.boots.filter(({ time, lastSeen = time }) => wasThere(lastSeen));
  const beforeEnds = boots.flatMap((boot) => problemsBefore(boot, about.ofNode));
  const isOfItsTime = ({ vmids, first, last }: LineGroup): boolean =>
    vmids.includes(guest.vmid) || wasThere(first) || wasThere(last);
  const all = [...own, ...below, ...ofBoot, ...beforeEnds, ...nearby, ...faults, ...about.own, ...ofAnyVm];
  const kept = groupBy(all.filter(isOfItsTime), keyOf);
  const news = [...kept.values()].map(([first]) => first);
  const otherProblems = problemLinesIn(about.ofNode).filter(
    (group) => !kept.has(keyOf(group)) && group.family !== 'mail' && isOfItsTime(group),
  );
  return { ...digest, vmid: guest.vmid, boots, news, chronic: about.chronic, otherProblems };
}

/** What ends a node ends its guests, whatever it names. */
function problemsBefore({ after, lastSeen }: Boot, lines: readonly LineGroup[]): readonly LineGroup[] {
  if (after !== 'abrupt' || lastSeen === undefined) return [];
  const last = problemLinesIn(lines).filter((group) => canEndNode(group) && group.vmids.length === 0 && group.first <= lastSeen);
  return last.filter(({ first }) => lastSeen - first <= BEFORE_END).slice(0, MAX_BEFORE_END);
}

function canHitAnyGuest({ fault, vmids }: LineGroup): boolean {
  return fault !== undefined && FAULTS[fault].course !== 'background' && vmids.length === 0;
}

/** Each look at a digest folds its lines anew. */
function keyOf({ program, example, first }: LineGroup): string {
  return `${first} ${program} ${example}`;
}

function shapeOf({ program, names, example = '' }: LineGroup): string {
  return `${program} ${names} ${journalShapeOf(example)}`;
}

/** The errors of ordinary days, most frequent first. One that several nodes log stands once. */
export function chronicLines(all: readonly LineGroup[]): readonly LineGroup[] {
  const alike = [...groupBy(all, shapeOf).values()];
  return alike.map((same) => ({ ...same[0], count: sum(same.map(({ count }) => count)) })).sort((a, b) => b.count - a.count);
}
