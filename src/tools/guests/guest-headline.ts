/** The first line of get_guest's answer. */

import type { Subject } from '../../answer/answer.ts';
import { counted, formatAge, formatDuration } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { Judged } from '../../findings/check.ts';
import { rankOf } from '../../findings/severity.ts';
import { deadVmChecks } from '../../health/guests/dead-vms.ts';
import { isFault, isOwn, isPressing } from '../../health/subject/subject.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import { NOTHING_LEFT_OUT } from '../../models/backups/left-out.ts';
import { observationText } from '../../models/metrics/observation-text.ts';
import { describeMigration, type Migration } from '../../models/placement/migration.ts';
import { describeStartObstacles, startObstacles } from '../../models/placement/start-obstacles.ts';
import { isFailing } from '../../pve/ha/replication-status.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { isSymptom } from '../../pve/related-lines/guest-journal.ts';
import { wentDownUnasked } from '../../pve/tasks/last-change.ts';
import { isAtWork } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { actionName, isBackupJob } from '../../pve/tasks/task-types.ts';
import { DAY } from '../../util/time/durations.ts';
import { shorten } from '../../util/words/cut.ts';
import { describeBackups } from '../backups/guest-backups-answer.ts';
import { type Clauses, type FirstLine, firstLine, firstLineOfList, only } from '../common/first-line.ts';
import { guestTitle, stateInWords } from '../common/guest-text.ts';
import { findingClauses, isNotable } from '../common/show-findings.ts';
import { describeAddresses } from './get-guest-network.ts';
import { isOffline } from './get-guest-status.ts';
import { endOfLastRun, lastChangeText, loopText } from './guest-events.ts';
import { recoveryClauses, strandedClauses } from './guest-moves-text.ts';
import { describeSnapshots } from './list-snapshots.ts';
import type { GuestReview } from './read-guest-review.ts';
import { describeLogged, isSerious } from './read-logged-trouble.ts';

const QUOTED_CHARS = 140;
/** A name can be as long as a host's. */
const NAME_CHARS = 63;

export function guestHeadline(review: GuestReview, migration: Migration | undefined, gaps: Gaps): FirstLine {
  const { guest, sections } = review;
  const title = guestTitle({ ...guest, name: guest.name && shorten(guest.name, NAME_CHARS) });
  const opening = `${title}: ${stateText(review)}`;
  if (sections !== undefined) return firstLineOfList(opening, sectionSummaries(review, migration), gaps);
  return firstLine(opening, inOrderOfImportance(review), gaps);
}

export function conditionOf({ guest, examination, lastChange }: GuestReview): Subject['condition'] {
  if (guest.status === 'stopped') return wentDownUnasked(lastChange) ? 'went down' : undefined;
  const saysItHangs = ({ check, finding }: Judged): boolean =>
    finding.on.vmid === guest.vmid && deadVmChecks.some(({ id }) => id === check.id);
  return examination?.findings.some(saysItHangs) === true ? 'not responding' : undefined;
}

/** Stopped writes and its own trouble come first, then faults in what it rests on, and only then what protects it. */
function inOrderOfImportance(review: GuestReview): readonly Clauses[] {
  const { guest, isBrief, examination, figures, history, journal } = review;
  const findings = examination?.findings ?? [];
  const finding = (found: Judged | undefined): Clauses => {
    const clauses = examination === undefined ? [] : findingClauses(found, examination);
    // The evidence of several guests' findings stands in their table.
    return isBrief ? clauses.slice(-1) : clauses;
  };
  const own = findings.filter((found) => examination !== undefined && isOwn(found, examination.subject));
  const below = findings.filter((found) => isNotable(found) && !own.includes(found)).length;
  const severe = history.filter(({ isOfHost, recurs, observation }) => !isOfHost && !recurs && observation.isSevere);
  const ongoing = severe.find(({ observation }) => observation.isOngoing);
  return [
    startClauses(review),
    endClauses(review),
    writeStopClauses(review, finding(worstFault(review))),
    own.some(isFault) ? finding(worstFault(review)) : [],
    only(loopText(review)),
    downClauses(review),
    ...taskClauses(review),
    finding(worstFault(review)),
    only(figures.find(({ isSlight }) => isSlight !== true)?.text),
    only(ongoing && observationText(ongoing.observation)),
    quoting('in the journal', journal?.own.find(isSymptom)),
    finding(own.find(({ check }) => check.bearsOnRunning)),
    only(figures[0]?.text),
    finding(own.find(isNotable)),
    guest.status === 'running' ? [] : only(lastChangeText(review)),
    only(severe[0] && observationText(severe[0].observation)),
    only(below === 0 ? undefined : `${counted(below, 'finding')} about what it rests on`),
    only(lastChangeText(review)),
    examination?.isWrong === true ? [] : only(backupsText(review)),
  ];
}

function startClauses(review: GuestReview): Clauses {
  const { start, nowMs } = review;
  const stranded = strandedClauses(review);
  return stranded.length > 0 ? stranded : only(start && describeStartObstacles(start, nowMs));
}

/** A guest whose writes wait or fail is still listed as running, and that matters more than its past. */
function writeStopClauses({ guest, examination }: GuestReview, cause: Clauses): Clauses {
  const stopped = examination?.dependencies.find(({ writeStop }) => writeStop !== undefined && writeStop.extent !== 'maybe');
  if (stopped === undefined || !isActive(guest)) return [];
  return cause.flatMap((clause) => [`storage ${stopped.name} is ${stopped.figures}; ${clause}`, clause]);
}

/** The last time that it went down unasked. A migration since then doesn't make the last day's fencing old news, but a stop does. */
function downClauses(review: GuestReview): Clauses {
  const { guest, lastChange, recovered, nowMs } = review;
  const fencedAt = recovered?.fencing.time ?? 0;
  if (wentDownUnasked(lastChange))
    return fencedAt > (lastChange?.earlierStart?.start ?? nowMs) ? recoveryClauses(review) : only(lastChangeText(review));
  if (nowMs / 1000 - fencedAt >= DAY) return [];
  return guest.status === 'stopped' ? only(lastChangeText(review)) : recoveryClauses(review);
}

/** The worst fault that it can feel now. Of equally severe ones, its own. */
export function worstFault({ examination }: GuestReview): Judged | undefined {
  if (examination === undefined) return undefined;
  const faults = examination.findings.filter((found) => isPressing(found, examination.subject));
  const worst = faults.filter(({ severity }) => rankOf(severity) === rankOf(faults[0]?.severity ?? 'info'));
  return worst.find((found) => isOwn(found, examination.subject)) ?? worst[0];
}

/** What its backups leave out is a finding. */
export function backupsText({ details: { backups }, nowMs }: GuestReview): string | undefined {
  return backups && describeBackups({ ...backups, leftOut: NOTHING_LEFT_OUT }, nowMs);
}

function stateText(review: GuestReview): string {
  const { guest, inventory, start } = review;
  const state =
    conditionOf(review) === 'not responding' ? 'not responding, although shown as running' : stateInWords(guest.status);
  // A lock that keeps it from starting is named among those reasons.
  const isLockNamed = start !== undefined && startObstacles(start).some(({ kind }) => kind === 'lock');
  return [
    isOffline(inventory, guest.node) ? `state unknown (${guest.node} is offline)` : state,
    ...(guest.template ? ['template'] : []),
    ...(guest.lock === undefined || isLockNamed ? [] : [`locked (${guest.lock})`]),
  ].join(', ');
}

function endClauses(review: GuestReview): Clauses {
  const end = endOfLastRun(review);
  if (end === undefined) return [];
  const ago = formatAge(end.last, review.nowMs);
  if (faultTypeOf(end)?.part === 'memory') return [`${review.guest.node} ran out of memory and killed it ${ago}`];
  return [...quoting(`it crashed ${ago}`, end), `it crashed ${ago}`];
}

function quoting(lead: string, group: LineGroup | undefined): Clauses {
  return group === undefined ? [] : withQuote(lead, groupText(group));
}

/** The sections have the whole of what is quoted. */
function withQuote(lead: string, quote: string): Clauses {
  return [QUOTED_CHARS, QUOTED_CHARS / 2].map((chars) => `${lead}: ${shortenError(quote, chars)}`);
}

/** A task that is at work on it, the newest failure that still stands, and one that only a log shows. */
function taskClauses({ guest, open, failed, logged, causes, nowMs }: GuestReview): readonly Clauses[] {
  const atWork = open.find(isAtWork);
  const span = formatDuration(Math.max(0, nowMs / 1000 - (atWork?.start ?? 0)));
  const nameOf = (task: Task): string => (isBackupJob(task) ? 'a backup job' : `its ${actionName(task)}`);
  const failures = failed.slice(0, 1).map((task) => {
    const where = task.node === guest.node ? '' : ` on ${task.node}`;
    const lead = `${nameOf(task)} failed${where}${task.start === undefined ? '' : ` ${formatAge(task.start, nowMs)}`}`;
    return withQuote(lead, causes.get(task.upid) ?? task.status ?? 'no reason given');
  });
  const serious = logged.find(isSerious);
  return [
    only(atWork && `${nameOf(atWork)} has been running for ${span}`),
    ...failures,
    only(serious && describeLogged(serious, nowMs)),
  ];
}

/** For someone who asked for sections: what those hold. */
function sectionSummaries(review: GuestReview, migration: Migration | undefined): readonly string[] {
  const { guest, details, nowMs } = review;
  const { backups, snapshots, pending, replication = [], network } = details;
  const failing = replication.filter(isFailing).length;
  const changes = pending?.changes.length ?? 0;
  return [
    strandedClauses(review)[0],
    migration && describeMigration(migration),
    ...taskClauses(review).map(([longest]) => longest),
    failing === 0 ? undefined : `${counted(failing, 'replication job')} failing`,
    // For a stopped guest, only static addresses are known.
    network && (isActive(guest) || network.addresses.length > 0) ? describeAddresses(network) : undefined,
    backups && describeBackups(backups, nowMs),
    snapshots && describeSnapshots(snapshots, nowMs),
    changes === 0 ? undefined : counted(changes, 'pending change'),
  ].filter((part) => part !== undefined);
}
