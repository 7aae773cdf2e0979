/** What a guest's tasks and their logs say went wrong. */

import { gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { readBackupEvents, reasonsOfEvents, tasksOfEvents } from '../../models/backups/history/read-guest-events.ts';
import { atNextStart } from '../../models/placement/pending-changes.ts';
import { readStartFacts } from '../../models/placement/read-start-facts.ts';
import type { StartFacts } from '../../models/placement/start-obstacles.ts';
import type { Call } from '../../pve/api/call.ts';
import { migrationBehind } from '../../pve/tasks/guest-moves.ts';
import { hasProblem, readEvidence } from '../../pve/tasks/read-causes.ts';
import { openTasks, RECENT_TASK_S, recentTasks, taskToQuote, withoutRefusedRequests } from '../../pve/tasks/read-guest-tasks.ts';
import { FAILURES, newestTaskFirst, type Task, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { type GuestQuestion, tasksOnCurrentNode, wantsGuestSection } from './read-guest-details.ts';
import { type Logged, NOTHING_LOGGED, readLoggedProblems } from './read-logged-problems.ts';

/** Maximum number of task logs that are read for the causes of failures. */
const MAX_LOGS = 2;

export interface GuestTaskProblems extends Logged {
  /** The guest's latest tasks that are running, or had problems and haven't succeeded since. */
  readonly unresolvedTasks: readonly Task[];
  /** The tasks in `unresolvedTasks` that failed in the last week. */
  readonly failedTasks: readonly Task[];
  /** The guest's tasks, newest first. `sections=tasks` adds the backup jobs that failed for it, and deletions of its backups. */
  readonly allTasks: readonly Task[] | undefined;
  /** What the logs of its tasks add to their status, by UPID. */
  readonly taskCauses: ReadonlyMap<string, string>;
  /** An excerpt from one task's log. `text` is undefined if the log says no more than the task's status. */
  readonly excerpt: { readonly of: Task; readonly text: string | undefined } | undefined;
  /** What its next start depends on. Only for a stopped guest. */
  readonly startFacts: StartFacts | undefined;
}

/**
 * Drops the tasks whose failure only echoes another problem: a start that is part of a migration, and a request that HA
 * refused because the guest is in its error state.
 */
function withoutEchoes(guest: GuestQuestion['guest'], candidates: readonly Task[], allTasks: readonly Task[]): readonly Task[] {
  const standaloneTasks = candidates.filter((task) => migrationBehind(task, allTasks) === undefined);
  return withoutRefusedRequests(guest, standaloneTasks);
}

/** Picks from the guest's recent tasks those that are unresolved, those that failed, and the one whose log is quoted. */
function selectTasks({ guest, details, isBrief }: GuestQuestion, now: number) {
  const tasks = recentTasks(details.tasks ?? [], now);
  const unresolvedTasks = openTasks(tasks);
  const failedTasks = withoutEchoes(guest, unresolvedTasks, tasks).filter(
    (task) => FAILURES.includes(task.state) && !isTaskType(task, 'console') && wasActiveAfter(task, now - RECENT_TASK_S),
  );
  const quotedTask = isBrief ? undefined : taskToQuote(withoutEchoes(guest, tasks, tasks));
  return { unresolvedTasks, failedTasks, quotedTask };
}

export async function readTaskProblems(call: Call, question: GuestQuestion): Promise<Reading<GuestTaskProblems>> {
  const { guest, inventory, details, sections } = question;
  const { config } = details;
  const now = call.now() / 1000;
  const { unresolvedTasks, failedTasks, quotedTask } = selectTasks(question, now);
  const mayListStorages = sections === undefined && !question.skip?.includes('storage-content');
  const checksNextStart = mayListStorages && config !== undefined && guest.status === 'stopped';
  const next = checksNextStart ? atNextStart({ guest, config, changes: details.pending?.changes }) : undefined;
  const searchesLogs = wantsGuestSection(question, 'backups') || wantsGuestSection(question, 'tasks');
  const { data, ...gaps } = await gather({
    startFacts: next ? readStartFacts(call, next.guest, inventory, next.config, tasksOnCurrentNode(guest, details)) : NOT_ASKED,
    evidence: readEvidence(call, inventory.guests, {
      explain: unresolvedTasks.filter(hasProblem),
      max: MAX_LOGS,
      quote: quotedTask,
    }),
    logged: searchesLogs ? readLoggedProblems(call, question) : withGaps(NOTHING_LOGGED),
    events: sections?.includes('tasks')
      ? readBackupEvents(call, inventory, { vmid: guest.vmid, from: now - RECENT_TASK_S })
      : NOT_ASKED,
  });
  const { startFacts, evidence: taskLogs, logged, events: backupEvents } = data;
  const allTasks = details.tasks && [...details.tasks, ...tasksOfEvents(backupEvents)].sort(newestTaskFirst);
  const taskCauses = new Map([...taskLogs.causes, ...reasonsOfEvents(backupEvents)]);
  const excerpt = quotedTask && call.logExcerpts ? { of: quotedTask, text: taskLogs.excerpt } : undefined;
  const taskProblems = { ...logged, allTasks, unresolvedTasks, failedTasks, taskCauses, excerpt, startFacts };
  return withGaps(taskProblems, gaps);
}
