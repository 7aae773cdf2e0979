/** Gives a period's console sessions one row in the text. A team opens dozens a day, which would crowd out what it changed. */

import { sum } from 'd3-array';
import { counted, isoMinute, shortList } from '../../answer/units.ts';
import type { RunEvent, TimelineEvent } from '../../models/incidents/timeline.ts';
import { parseUpid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique } from '../../util/collections/unique.ts';

/** Up to this many sessions keep their own rows. */
const MAX_SEPARATE_SESSIONS = 3;

interface FoldedSessions {
  /** All events, with a summary of the sessions in place of the last one. */
  readonly events: readonly TimelineEvent[];
  /** The sessions that need no row any more. */
  readonly folded: ReadonlySet<TimelineEvent>;
}

/** @param events in time order. */
export function foldConsoleSessions(events: readonly TimelineEvent[]): FoldedSessions {
  const taskOf = ({ upid = '' }: TimelineEvent) => parseUpid(upid);
  const taskEvents = events.filter((event) => event.kind === 'run');
  const sessions = taskEvents.filter((event) => event.level === 'info' && isTaskType(taskOf(event), 'console'));
  const [first] = sessions;
  const last = sessions.at(-1);
  if (first === undefined || last === undefined || sessions.length <= MAX_SEPARATE_SESSIONS) return { events, folded: new Set() };

  const count = countRuns(sessions);
  const errorCount = countRuns(sessions.filter(({ reason }) => reason !== undefined));
  const errors = errorCount === 0 ? '' : `; ${errorCount} ended with an error`;
  const users = unique(sessions.flatMap((session) => taskOf(session)?.user ?? []));
  // The nodes' shells come first, so that the list doesn't cut them off: what is changed in them leaves no task.
  const nodes = sessions.filter(({ vmid }) => vmid === undefined).flatMap(({ node }) => node ?? []);
  const targets = unique([...nodes, ...sessions.flatMap(({ vmid }) => vmid ?? [])]);
  const what = `${counted(count, 'console session')} since ${isoMinute(first.time)}, by ${shortList(users)}, on ${shortList(targets)}${errors}`;
  const { time } = last;
  const summary: RunEvent = { kind: 'run', time, source: 'task', level: 'info', node: undefined, vmid: undefined, what };
  return { events: events.map((event) => (event === last ? summary : event)), folded: new Set(sessions) };
}

function countRuns(events: readonly RunEvent[]): number {
  return sum(events, ({ runs = 1 }) => runs);
}
