import { expect, test } from 'vitest';
import { askLive, now } from '../../../test/support/live-cluster.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { readDryRun } from '../../pve/storage/read-backups.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { markUnfinishedSnapshots } from './mark-unfinished.ts';

const LAST = now() - HOUR;
const iso = (time: number) => new Date(time * 1000).toISOString().replace('.000', '');
const snapshot = (ctime: number) => ({ volid: `pbs:backup/vm/100/${iso(ctime)}`, ctime });
const begun = (time = LAST, storage = 'pbs') => [
  `INFO: starting new backup job: vzdump --all 1 --storage ${storage}`,
  'INFO: Starting Backup of VM 100 (qemu)',
  `INFO: creating Proxmox Backup Server archive 'vm/100/${iso(time)}'`,
];
const failed = (why = 'connection reset', vmid = 100) => `ERROR: Backup of VM ${vmid} failed - ${why}`;
const FINISHED = 'INFO: Finished Backup of VM 100 (00:01:00)';
const numbered = (log: readonly string[]) => log.map((t) => ({ t }));

interface Run {
  readonly log: readonly string[];
  readonly status?: string;
  readonly node?: string;
  readonly time?: number;
  readonly id?: string;
}

function taskOf({ status = 'job errors', node = 'n1', time = LAST, id }: Run, index: number) {
  const endtime = status === 'RUNNING' ? undefined : time + 600;
  return { upid: String(index), type: 'vzdump', user: 'root@pam', id, node, status, starttime: time - 10, endtime };
}

async function judge(runs: readonly Run[], times = [LAST], { lock = '', seesTasks = true } = {}) {
  let logs = 0;
  const nodes = ['n1', 'n2'].map((node) => ({ type: 'node', node, status: 'online' }));
  const call = stubCall((path, { node, upid }) => {
    if (path === '/access/permissions') return { '/nodes': { 'Sys.Audit': 1 } };
    if (path === '/cluster/resources') return [...nodes, { type: 'qemu', vmid: 100, node: 'n1', lock }];
    if (path.endsWith('/prunebackups')) return times.map(snapshot);
    if (path.endsWith('/tasks') && !seesTasks) return new ApiError('upstream', 'no task list');
    if (path.endsWith('/tasks')) return runs.map(taskOf).filter((task) => task.node === (node ?? task.node));
    if (!path.endsWith('/log')) return [];
    logs += 1;
    return numbered(runs[Number(upid)]?.log ?? []);
  });
  const backups = await markUnfinishedSnapshots(call, await readDryRun(call, { node: 'n1', storage: 'pbs', vmid: 100 }));
  const states = backups.map(({ isBeingWritten, unfinished, isDoubtful }) => {
    if (unfinished) return isBeingWritten ? 'running' : 'failed';
    return isDoubtful ? 'doubtful' : 'counts';
  });
  return { states, logs };
}

const BROKEN = { log: [...begun(), failed()] };

test.each<[string, Run[], string]>([
  ['failed', [BROKEN], 'failed'],
  ['failed at 100%', [{ log: [...begun(), 'INFO: 100% (8.0 GiB of 8.0 GiB) in 9s', failed()] }], 'failed'],
  ['died', [{ log: begun(), status: 'unexpected status' }], 'failed'],
  [
    'failed on its former node',
    [
      { log: ['TASK OK'], status: 'OK' },
      { ...BROKEN, node: 'n2' },
    ],
    'failed',
  ],
  ['failed while another waited', [{ log: [...begun(LAST + 30), FINISHED], status: 'OK' }, BROKEN], 'failed'],
  ['is writing it', [{ log: begun(), status: 'RUNNING' }], 'running'],
  ['failed, and has lost its log', [{ log: [] }], 'doubtful'],
  ['has gone on to other guests', [{ log: [...begun(), FINISHED], status: 'RUNNING' }], 'counts'],
  ['is pruning', [{ log: [...begun(), 'INFO: prune older backups with retention: keep-last=1'], status: 'RUNNING' }], 'counts'],
  ['failed on another guest', [{ log: [...begun(), FINISHED, failed('locked', 101)] }], 'counts'],
  ['failed in pruning', [{ log: [...begun(), failed('error pruning backups - check log')] }], 'counts'],
  ['failed in a hook', [{ log: [...begun(), failed("command '/hook backup-end stop 100' failed")] }], 'counts'],
  ['was stopped afterwards', [{ log: [...begun(), 'INFO: transferred 8 GiB in 9 seconds', failed('interrupted')] }], 'counts'],
  ['is unknown, while one to another storage failed', [{ log: [...begun(LAST + 9, 'far'), failed()] }], 'counts'],
  ['died, and has lost the end of its log', [{ log: begun().slice(0, 1), status: 'unexpected status' }], 'doubtful'],
  ['was stopped after the client had summed up', [{ log: [...begun(), 'INFO: Duration: 5s', failed()] }], 'counts'],
  ['failed after a hook had summed up', [{ log: [...begun().toSpliced(2, 0, 'INFO: Duration: 5s'), failed()] }], 'failed'],
  ["is unknown, while another guest's failed", [{ log: [], id: '101' }], 'counts'],
  ['is unknown', [], 'counts'],
])('a snapshot whose run %s', async (_, runs, state) => {
  expect((await judge(runs)).states).toEqual([state]);
});

test.each([
  ['backup', 'doubtful'],
  ['', 'counts'],
])('without the tasks, the snapshot of a guest with the lock "%s": %s', async (lock, state) => {
  expect((await judge([], [LAST], { lock, seesTasks: false })).states).toEqual([state]);
});

test('a snapshot is doubtful if the tasks end amid failures', async () => {
  expect((await judge([BROKEN], [LAST, LAST - DAY])).states).toEqual(['failed', 'doubtful']);
});

test.each([
  ['succeed', 'OK', FINISHED, 0, 'counts'],
  ['fail on other guests', 'job errors', FINISHED, 1, 'counts'],
  ['fail', 'job errors', failed(), 150, 'doubtful'],
])('the logs that are read of 200 runs that %s', async (_, status, ending, count, oldest) => {
  const times = Array.from({ length: 200 }, (_, hours) => LAST - hours * HOUR);
  const runs = times.map((time) => ({ time, status, log: [...begun(time), ending] }));
  const { logs, states } = await judge(runs, times);
  expect([logs, states.at(-1)]).toEqual([count, oldest]);
});

test('all tools pass over the snapshot of a failed run', async () => {
  const good = LAST - 5 * DAY;
  const storage = { storage: 'pbs', content: 'backup', shared: 1 };
  const responses = {
    '/cluster/resources': [
      { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
      { type: 'qemu', vmid: 100, node: 'n1', status: 'running' },
      { ...storage, type: 'storage', node: 'n1', plugintype: 'pbs', status: 'available' },
    ],
    '/storage': [{ ...storage, type: 'pbs' }],
    '/cluster/backup': [{ id: 'nightly', all: 1, schedule: '02:00', storage: 'pbs' }],
    '/nodes/{node}/storage/{storage}/prunebackups': [good, LAST].map(snapshot),
    '/nodes/{node}/tasks': [BROKEN, { log: [], status: 'OK', time: good }].map(taskOf),
    '/nodes/{node}/tasks/{upid}/log': numbered(BROKEN.log),
  };
  const ask = async (tool: string, args = {}) => (await askLive({ vms: [{}], responses }, tool, { vmid: 100, ...args })).answer;
  expect(await ask('check_backup_coverage')).toMatchObject({ guests: [{ state: 'stale', backups: 1 }] });
  expect(await ask('check_health', { check: ['B09'] })).toMatchObject({ findings: [{ id: 'PVE-B09' }] });
  expect(await ask('get_guest', { sections: ['backups'] })).toMatchObject({ backups: [{ newest: iso(good), backups: 1 }] });
  expect(await ask('list_storage_content', { storage: 'pbs' })).toMatchObject({ volumes: [{ flags: ['unfinished'] }, {}] });

  responses['/nodes/{node}/tasks/{upid}/log'] = [];
  expect(await ask('check_backup_coverage')).toMatchObject({ guests: [{ state: 'doubtful' }] });
  expect(await ask('check_health', { check: ['B09'] })).toMatchObject({
    incomplete_checks: expect.arrayContaining([expect.objectContaining({ why: expect.stringContaining('100') })]),
  });
  // It is news, also for someone who didn't name the check.
  expect(await ask('check_health', { area: ['backups'] })).toMatchObject({
    coverage_why: expect.stringContaining('100 may be unfinished'),
  });
});
