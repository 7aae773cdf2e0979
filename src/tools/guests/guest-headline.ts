/**
 * Words the headline and subline of get_guest. The headline gives the guest's state, and then its most important problem.
 *
 * A `Clauses` value is one candidate statement: its full wording first, then any shorter ones. An empty list means that
 * there is nothing to say.
 */

import type { Subject } from '../../answer/answer.ts';
import { formatAge, formatDuration } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { RankedFinding } from '../../findings/check.ts';
import { deadVmChecks } from '../../health/guests/dead-vms.ts';
import { hinders, isFault, isOwn } from '../../health/subject/subject.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import { NOTHING_LEFT_OUT } from '../../models/backups/left-out.ts';
import { stoppedUnexpectedly } from '../../models/guests/last-change.ts';
import { observationText } from '../../models/metrics/observation-text.ts';
import type { Migration } from '../../models/placement/migration.ts';
import { describeStartObstacles, type StartObstacle, startObstacles } from '../../models/placement/start-obstacles.ts';
import { isSymptom } from '../../models/related-lines/guest-journal.ts';
import { HALTED, isActive } from '../../pve/inventory/guest-state.ts';
import { isAtWork } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { actionName, isMultiGuestBackup } from '../../pve/tasks/task-types.ts';
import { DAY } from '../../util/time/durations.ts';
import { shorten } from '../../util/words/cut.ts';
import { describeBackups, hasNoBackup } from '../backups/guest-backups-answer.ts';
import {
  asSentences,
  type Clauses,
  type FirstLines,
  firstLines,
  firstNonEmpty,
  toClauses,
  withQuote,
} from '../common/first-lines.ts';
import { guestAndState, guestTitle, onOfflineNode } from '../common/guest-text.ts';
import { allClear, findingClauses, isNotable, otherProblems } from '../common/show-findings.ts';
import { isOffline } from './get-guest-status.ts';
import { endOfLastRun, lastChangeText, settingChangeText, startLoopText } from './guest-events.ts';
import { recoveryClauses, strandedClauses } from './guest-moves-text.ts';
import { hasWorkedSince, openFailureLines, openFailureTasks } from './open-failures.ts';
import type { GuestReview } from './read-guest-review.ts';
import { describeLogged, isSerious } from './read-logged-problems.ts';
import { sectionSummaries } from './section-summaries.ts';

/** A name can be far longer than a line. */
const NAME_CHARS = 40;
const STALE_LOCK = 'PVE-G01';
const VM_HALTED = 'PVE-G02';
const CANNOT_START = 'PVE-G30';
const DOWN_DESPITE_START = 'PVE-G37';

interface GuestLines extends FirstLines {
  /** The full wording of each statement in the two lines, so that notes and sections don't repeat it. */
  readonly clausesInHeadline: readonly string[];
  readonly hasProblem?: boolean;
}

export function guestHeadline(review: GuestReview, migration: Migration | undefined, gaps: Gaps): GuestLines {
  if (review.sections === undefined) return defaultLines(review, gaps);
  const problemClauses = [strandedClauses(review), ...taskClauses(review)].flatMap((clauses) => clauses.slice(0, 1));
  const summaries = sectionSummaries(review, migration, problemClauses);
  return {
    ...firstLines([openingSentence(review), toClauses(summaries[0])], asSentences(summaries.slice(1))),
    clausesInHeadline: summaries,
  };
}

/** Words the lines of a call without `sections=`. */
function defaultLines(review: GuestReview, gaps: Gaps): GuestLines {
  const { guest, examination, figures, details, lastChange } = review;
  const problem = listProblemCandidates(review).find(({ length }) => length > 0);
  const hasProblem = problem !== undefined;
  const lacksBackup = details.backups !== undefined && hasNoBackup(details.backups);
  const mentionsBackups = !hasProblem || (lacksBackup && !hasBackupFinding(review));
  const backups = mentionsBackups ? backupsText(review) : undefined;
  const verdict = hasProblem ? undefined : allClearText(review, gaps, lacksBackup);
  const change = lastChangeText(review);

  // Without a problem, the headline says why the guest isn't running, that it has no backup, or that all is well.
  const whyNotRunning = guest.status === 'running' ? undefined : change;
  const fallbacks = lacksBackup ? [whyNotRunning, backups, verdict] : [whyNotRunning, verdict, backups];
  const lead = problem ?? firstNonEmpty(fallbacks.map(toClauses));
  const leadFindings = examination?.findings.filter((result) => describeFinding(result, review)[0] === problem?.[0]) ?? [];

  // The subline has the circumstances, the remaining findings and the closing remarks, without what the headline says.
  const circumstances = [
    ignoredByHaText(review),
    settingChangeText(review),
    lacksBackup ? backups : undefined,
    verdict,
    hasProblem && lastChange?.event === 'started' ? undefined : change,
  ];
  const remainingFindings = describeRemainingFindings(review, lead, leadFindings);
  const figure = figures.find(({ isSlight }) => !hasProblem || !isSlight);
  const closing = [figure?.text, lacksBackup ? undefined : backups];
  return {
    ...firstLines(
      [openingSentence(review, leadFindings), lead],
      asSentences(circumstances, lead),
      remainingFindings,
      asSentences(closing, lead),
    ),
    clausesInHeadline: [lead[0], ...circumstances, ...closing].flatMap(toClauses),
    hasProblem,
  };
}

/** Returns the all-clear, unless the guest is halted, or too little was read to give one. */
function allClearText({ guest, examination, details }: GuestReview, gaps: Gaps, lacksBackup: boolean): string | undefined {
  if (examination === undefined || details.live === undefined || details.config === undefined) return undefined;
  return HALTED.has(guest.status) ? undefined : allClear(examination, gaps, lacksBackup);
}

function ignoredByHaText({ guest }: GuestReview): string | undefined {
  return guest.status === 'stopped' && guest.haState === 'ignored'
    ? `its HA state is "ignored", so HA won't start it`
    : undefined;
}

/** Sums up the findings that the headline doesn't cover. */
function describeRemainingFindings(review: GuestReview, lead: Clauses, leadFindings: readonly RankedFinding[]) {
  const { examination } = review;
  if (examination === undefined) return undefined;
  const leadsWithWriteStop = writeStopClauses(review).includes(lead[0] ?? '');
  const writeStopCause = leadsWithWriteStop ? worstDependencyFault(review) : undefined;
  const impliedFindings = examination.findings.filter((result) => isImpliedByState(result, review));
  return otherProblems(examination, [writeStopCause, ...leadFindings, ...impliedFindings]);
}

/** Returns what the guest's status doesn't show: that it went down without a task, or that it hangs. */
export function conditionOf({ guest, examination, lastChange }: GuestReview): Subject['condition'] {
  if (guest.status === 'stopped') return stoppedUnexpectedly(lastChange) ? 'went down' : undefined;
  const saysItHangs = ({ check, finding }: RankedFinding): boolean =>
    finding.on.vmid === guest.vmid && deadVmChecks.some(({ id }) => id === check.id);
  return examination?.findings.some(saysItHangs) === true ? 'not responding' : undefined;
}

/** Lists the candidates for the headline, most important first. */
function listProblemCandidates(review: GuestReview): readonly Clauses[] {
  const { guest, examination, figures, history, journal } = review;
  const describe = (result: RankedFinding | undefined): Clauses => describeFinding(result, review);
  const quote = (lines: LineGroup | undefined): Clauses => withJournalQuote('its node logged a problem', lines);
  const allGuestFindings = examination?.findings.filter((result) => isOwn(result, examination.subject)) ?? [];
  const guestFindings = allGuestFindings.filter((result) => !isImpliedByState(result, review));
  const stateFindings = allGuestFindings.filter((result) => !guestFindings.includes(result));

  const metricAnomalies = history.filter(({ isOfHost, recurs, observation }) => !isOfHost && !recurs && observation.isSevere);
  const ongoingAnomaly = metricAnomalies.find(({ observation }) => observation.isOngoing);
  const pastAnomaly = guest.status === 'running' ? metricAnomalies[0] : undefined;
  const severeFigure = figures.find(({ isSlight }) => !isSlight);
  const slightFigure = figures.find(({ symptom }) => symptom !== 'clock');
  const guestLines = journal?.own.find((group) => isSymptom(group) && !hasWorkedSince(group, review));
  const dependencyLines = journal?.below.find(isSymptom);
  return [
    // What explains the guest's state.
    startClauses(review),
    crashClauses(review),
    writeStopClauses(review),
    describe(findWorstCause(stateFindings, review)),

    // Its own faults and tasks, and then faults in what it depends on.
    describe(guestFindings.find(isFault)),
    toClauses(startLoopText(review)),
    unexpectedStopClauses(review),
    ...taskClauses(review),
    describe(worstDependencyFault(review)),

    // Symptoms in its live figures, its metrics and the journal.
    toClauses(severeFigure?.text),
    toClauses(ongoingAnomaly && observationText(ongoingAnomaly.observation)),
    quote(guestLines),

    // Findings of something that isn't broken, such as a missing backup.
    describe(guestFindings.find(({ check }) => check.affectsRunningGuest)),
    describe(guestFindings.find(isNotable)),

    // Lesser symptoms.
    toClauses(slightFigure?.text),
    quote(dependencyLines),
    toClauses(pastAnomaly && observationText(pastAnomaly.observation)),
    ...minorFailureClauses(review),
  ];
}

function findWorstCause(effects: readonly RankedFinding[], { examination }: GuestReview): RankedFinding | undefined {
  const causes = effects.flatMap((effect) => effect.causes);
  return examination?.findings.find(({ finding }) => causes.some((cause) => cause.finding === finding));
}

/** Failures that raise no alarm, such as a nightly one. The answer quotes them, so it can't give an all-clear. */
function minorFailureClauses(review: GuestReview): readonly Clauses[] {
  return [
    ...openFailureLines(review).map((group) =>
      withJournalQuote(
        `its node logged ${faultTypeOf(group)?.name ?? 'a problem'} ${formatAge(group.last, review.nowMs)}`,
        group,
      ),
    ),
    ...openFailureTasks(review).map((task) => failureClauses(task, review)),
  ];
}

function describeFinding(result: RankedFinding | undefined, { examination, isBrief }: GuestReview): Clauses {
  // The opening sentence already says that the VM is not responding.
  if (result !== undefined && deadVmChecks.some(({ id }) => id === result.check.id)) return [result.finding.evidence];
  const clauses = examination === undefined ? [] : findingClauses(result, examination);
  // With several guests, the shortest wording is enough, because their table has the evidence.
  return isBrief ? clauses.slice(-1) : clauses;
}

/** Whether a finding only repeats what the headline says in its own words: that the guest is halted, or is down and why. */
function isImpliedByState({ check }: RankedFinding, review: GuestReview): boolean {
  if (check.id === DOWN_DESPITE_START) return stoppedUnexpectedly(review.lastChange) || review.startFacts?.failure !== undefined;
  if (check.id === CANNOT_START) return obstaclesOf(review).length > 0;
  return check.id === VM_HALTED;
}

function obstaclesOf({ startFacts }: GuestReview): readonly StartObstacle[] {
  return startFacts === undefined ? [] : startObstacles(startFacts);
}

/** Says why a stopped guest can't start: its disks are stranded on another node, or something else is in the way. */
function startClauses(review: GuestReview): Clauses {
  const { startFacts, nowMs } = review;
  const stranded = strandedClauses(review);
  return stranded.length > 0 ? stranded : toClauses(startFacts && describeStartObstacles(startFacts, nowMs));
}

/**
 * Reports a storage of the guest that takes no more writes. A guest whose writes wait or fail is still listed as running,
 * and that matters more than its past.
 */
function writeStopClauses(review: GuestReview): Clauses {
  const { guest, examination } = review;
  const stoppedStorage = examination?.dependencies.find(
    ({ writeStop }) => writeStop !== undefined && writeStop.extent !== 'maybe',
  );
  if (stoppedStorage === undefined || !isActive(guest)) return [];
  const state = `its storage, ${stoppedStorage.name}, is ${stoppedStorage.figures}`;
  const cause = describeFinding(worstDependencyFault(review), review);
  return cause.length === 0 ? [state] : cause.map((clause) => `${state}. ${clause}`);
}

/**
 * Describes the last time that the guest went down without a task. A fencing in the last day still counts after a migration,
 * but not after the guest was stopped.
 */
function unexpectedStopClauses(review: GuestReview): Clauses {
  const { guest, lastChange, haRecovery, nowMs } = review;
  const fencedAt = haRecovery?.fencing.time ?? 0;
  if (stoppedUnexpectedly(lastChange)) {
    const startedAt = lastChange?.earlierStart?.start;
    const wasFencedSinceStart = startedAt !== undefined && fencedAt > startedAt;
    return wasFencedSinceStart ? recoveryClauses(review) : toClauses(lastChangeText(review));
  }
  if (nowMs / 1000 - fencedAt >= DAY) return [];
  return guest.status === 'stopped' ? toClauses(lastChangeText(review)) : recoveryClauses(review);
}

/** Returns the worst fault in the guest's dependencies that stops or slows it. A busy node slows only running guests. */
function worstDependencyFault({ guest, examination }: GuestReview): RankedFinding | undefined {
  const faults = examination?.findings.filter((result) => hinders(result) && !isOwn(result, examination.subject));
  return faults?.find(({ check }) => isActive(guest) || check.affectsRunningGuest !== true);
}

/** Returns the guest's own worst fault or, failing that, the worst in its dependencies. */
export function worstFault(review: GuestReview): RankedFinding | undefined {
  const { examination } = review;
  return (
    examination?.findings.find((result) => isFault(result) && isOwn(result, examination.subject)) ?? worstDependencyFault(review)
  );
}

/** Describes the guest's backups, without the volumes that they leave out: a finding reports those. */
export function backupsText({ details: { backups }, nowMs }: GuestReview): string | undefined {
  return backups && describeBackups({ ...backups, leftOut: NOTHING_LEFT_OUT }, nowMs);
}

export function hasBackupFinding({ examination }: GuestReview): boolean {
  return examination?.findings.some((result) => isNotable(result) && result.check.area === 'backups') === true;
}

/**
 * Names the guest and its state.
 *
 * @param leading the findings that follow this sentence in the headline
 */
function openingSentence(review: GuestReview, leading: readonly RankedFinding[] = []): string {
  const { inventory } = review;
  const guest = { ...review.guest, name: review.guest.name && shorten(review.guest.name, NAME_CHARS) };
  if (isOffline(inventory, guest.node)) return onOfflineNode(guest);
  if (conditionOf(review) === 'not responding') return `${guestTitle(guest)} is not responding, although shown as running`;
  // The next sentence names a lock that is stale, or keeps it from starting.
  const isLockNamed =
    leading.some(({ check }) => check.id === STALE_LOCK) || obstaclesOf(review).some(({ kind }) => kind === 'lock');
  return guestAndState(isLockNamed ? { ...guest, lock: undefined } : guest);
}

function crashClauses(review: GuestReview): Clauses {
  const end = endOfLastRun(review);
  if (end === undefined) return [];
  const ago = formatAge(end.last, review.nowMs);
  if (faultTypeOf(end)?.part === 'memory') return [`node ${review.guest.node} ran out of memory and killed it ${ago}`];
  return withJournalQuote(`it crashed ${ago}`, end);
}

function withJournalQuote(lead: string, group: LineGroup | undefined): Clauses {
  return group === undefined ? [] : withQuote(lead, 'the journal says', groupText(group));
}

/** Returns the candidates from tasks: a running one, the newest unresolved failure, and a problem that only a log shows. */
function taskClauses(review: GuestReview): readonly Clauses[] {
  const { unresolvedTasks, failedTasks, loggedProblems, nowMs } = review;
  const runningTask = unresolvedTasks.find(isAtWork);
  const span = formatDuration(Math.max(0, nowMs / 1000 - (runningTask?.start ?? 0)));
  const loggedProblem = loggedProblems.find(isSerious);
  return [
    toClauses(runningTask && `${taskName(runningTask)} has been running for ${span}`),
    ...failedTasks.slice(0, 1).map((task) => failureClauses(task, review)),
    toClauses(loggedProblem && describeLogged(loggedProblem, nowMs)),
  ];
}

function failureClauses(task: Task, { guest, taskCauses, nowMs }: GuestReview): Clauses {
  const where = task.node === guest.node ? '' : ` on ${task.node}`;
  const outcome = task.state === 'warning' ? 'ended with a warning' : 'failed';
  const lead = `${taskName(task)} ${outcome}${where}${task.start === undefined ? '' : ` ${formatAge(task.start, nowMs)}`}`;
  return withQuote(lead, 'reason', taskCauses.get(task.upid) ?? task.status ?? 'no reason given');
}

function taskName(task: Task): string {
  return isMultiGuestBackup(task) ? 'a backup job' : `its ${actionName(task)}`;
}
