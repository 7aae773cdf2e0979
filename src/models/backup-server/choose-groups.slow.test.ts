import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerGroup } from 'fake-proxmox/pbs/types.ts';
import { expect, test } from 'vitest';
import { readerOn, SECONDS, serverWithNas } from '../../../test/support/server-with-nas.ts';
import { groupText } from '../../pbs/snapshots/read-groups.ts';
import { DAY } from '../../util/time/durations.ts';
import { readUrgentFirst } from './choose-groups.ts';
import { readSurvey } from './read-survey.ts';

const NAME = 'vm/100/2026-11-29T02:00:00Z';
const ERROR = `verify nas1:${NAME}/drive-scsi0.img.fidx failed: chunks could not be verified`;
const PROGRESS: readonly string[] = Array(3_500).fill('  check drive-scsi0.img.fidx');

test.each([
  ['its error is in the unread middle of the log', [...PROGRESS, ERROR, ...PROGRESS], DAY],
  ['its error fits every namespace', [ERROR], DAY],
  ['the job last ran three weeks ago', [ERROR], 21 * DAY],
])("the group on a verification's closing list is read first if %s", async (_, lines, age) => {
  const { world, nas, newSession } = serverWithNas();
  const snapshots = [{ time: SECONDS - 3_600, size: 1e9, archives: ['drive-scsi0.img.fidx'], cryptMode: 'none' as const }];
  const group: ServerGroup = { type: 'vm', id: '100', owner: 'pve@pbs!nas', snapshots };
  for (let customer = 0; customer < 90; customer += 1) nas[0].namespaces.set(`site/c${customer}`, [group]);
  const log = [...lines, 'Failed to verify the following snapshots/groups:', `\tns/site/ns/c88/${NAME}`];
  const status = 'verification failed - please check the log for details';
  const last = serverTask('verificationjob', 'nas1:all', SECONDS - age, { status, log });
  world.tasks.push(last);
  world.jobs.push({ kind: 'verify', config: { id: 'all', store: 'nas1' }, schedule: 'monthly', last });
  const groups = await readUrgentFirst(await readSurvey([readerOn(newSession())]));
  expect(groups.map(groupText)[0]).toBe('nas1/site/c88 vm/100');
});
