import type { DemoTask } from '../world/types.ts';
import type { Row } from './resource-rows.ts';

/** Double-encodes text, as the API does for log files: each UTF-8 byte becomes a character, so only ASCII is unchanged. */
export function doubleEncoded(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/** Returns the fields common to all task responses. */
export function taskIdentity(task: DemoTask): Row {
  return {
    upid: task.upid,
    node: task.node,
    starttime: task.starttime,
    type: task.type,
    id: task.id,
    user: task.user,
    ...(task.tokenid === undefined ? {} : { tokenid: task.tokenid }),
  };
}

/** A row of /cluster/tasks. A running task has no end time or status; a finished one has no process id. */
export function clusterTaskRow(task: DemoTask): Row {
  return task.endtime === undefined
    ? { ...taskIdentity(task), pid: task.pid, saved: '0' }
    : { ...taskIdentity(task), endtime: task.endtime, status: doubleEncoded(task.status ?? ''), saved: '1' };
}

/** A row of /nodes/{node}/tasks. */
export function nodeTaskRow(task: DemoTask): Row {
  const row = { ...taskIdentity(task), pid: task.pid, pstart: task.pstart };
  return task.endtime === undefined
    ? { ...row, saved: '0', status: 'RUNNING' }
    : { ...row, endtime: task.endtime, status: doubleEncoded(task.status ?? '') };
}
