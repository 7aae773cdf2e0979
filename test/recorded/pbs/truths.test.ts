/** What is known to be true of the recorded server, and the questions that people ask of one, with the recommended token. */
import { describe, expect, test } from 'vitest';
import { ask, findingsIn, groupIn, nameOf } from './answers.ts';
import { PBS_AT, recorded } from './replay.ts';

const DAY = 86_400;
const briefing = await ask('auditplus', 'get_backup_server');
const list = await ask('auditplus', 'list_backup_snapshots', {});
const day = (time: string) => time?.slice(0, 10);
const job = (id: string) => briefing.jobs.find((row) => row.job === id);
const store = (name: string) => briefing.datastores.find((row) => row.datastore === name);

describe('the datastores', () => {
  test('each has its true state, and that of its garbage collection', () => {
    expect(briefing.datastores.map(({ datastore, state, gc }) => `${datastore} ${state} ${gc}`)).toEqual([
      'archive read-only no-schedule',
      'cold offline cannot-start',
      'main available warning',
      'oldnas error cannot-start',
      'partner available failed',
      'second available ok',
      'usb unplugged cannot-start',
    ]);
  });

  test('second is nearly full and was never verified; a flat datastore has no forecast', () => {
    expect(store('second')).toMatchObject({ used_pct: expect.closeTo(96.8, 0), unverified: 49, snapshots: 49 });
    expect(store('second').full_in_s / DAY).toBeCloseTo(0.48, 1);
    expect(store('archive').full_in_s).toBeUndefined();
  });

  test('what deduplication saves, what the last collection freed, and what is largest', () => {
    expect(store('main')).toMatchObject({ dedup: expect.closeTo(6.14, 1), gc_freed_bytes: 8_991_538, gc_pending_bytes: 0 });
    expect(store('main').largest[0]).toBe('office vm/101 16 MiB');
  });

  test("with datastore=, only its jobs and namespaces, and no other datastore's problems", async () => {
    const { jobs, namespaces, problems } = await ask('auditplus', 'get_backup_server', { datastore: 'second' });
    expect(jobs.map((row) => row.job).sort()).toEqual(['copy-customers', 'copy-manual', 'copy-office']);
    expect(namespaces.find((row) => row.namespace === 'office')).toMatchObject({ groups: 10, jobs: ['copy-office'] });
    expect(problems).toEqual([]);
  });
});

describe('the jobs', () => {
  test('each has its true state', () => {
    expect(Object.fromEntries(briefing.jobs.map((row) => [row.job, row.state]))).toEqual({
      'verify-office': 'failed',
      'verify-customers': 'misleading-ok',
      'verify-root': 'never-ran',
      'verify-archive': 'ok',
      'verify-cold': 'cannot-start',
      'verify-oldnas': 'cannot-start',
      'prune-office': 'ok',
      'prune-lab': 'ok',
      'prune-customers': 'disabled',
      'prune-archive': 'cannot-start',
      'pull-branch': 'ok',
      'pull-dead': 'failed',
      'push-lab': 'ok',
      'copy-office': 'ok',
      'copy-customers': 'failed',
      'copy-manual': 'never-ran',
      'tape-lab': 'failed',
    });
    expect(job('copy-office')).toMatchObject({ last_run: '2026-12-25T05:00:00Z', next_run: '2026-12-26T05:00:00Z' });
  });

  test.each([
    ['verify-office', /unfinished snapshots: vm\/104\/\S+, vm\/105\//],
    ['copy-customers', /vm\/300 failed - owner check failed/],
    ['pull-dead', /client error \(Connect\)/],
    ['tape-lab', /no usable media found/],
  ])('%s failed for the reason that its log gives', (id, reason) => {
    expect(job(id).reason).toMatch(reason);
  });

  test('garbage collection quotes the truncated index, and its missing chunk belongs to the damaged backup', () => {
    const found = findingsIn(briefing);
    expect(found.get('PBS-S01 garbage collection of partner').evidence).toMatch(/vm\/100\/2026-12-16\S+ index too small/);
    expect(found.get('PBS-V01 main/customers/acme vm/300').leads_to).toContain('PBS-S01 garbage collection of main');
  });
});

describe('the groups', () => {
  test.each([
    ['main/office vm/100', { name: 'dc01', state: 'ok', usable_verified: 'ok', second_copy: 'yes', restorable_days: 28 }],
    ['main/lab vm/100', { name: 'k8s-master', snapshots: 1, usable_verified: 'never', owner: 'pve-lab@pbs!backup' }],
    ['main vm/100', { name: 'dc01', state: 'dormant', second_copy: 'none', owner: 'hosts@pbs!backup' }],
    ['main/office vm/101', { state: 'older-failed', remark: 'failed verification: 2026-12-22' }],
    ['main/office vm/102', { state: 'stale', last_usable: '2026-12-13T00:00:00Z' }],
    ['main/office vm/103', { encryption: 'encrypted', second_copy: 'none' }],
    ['main/office vm/104', { state: 'unfinished', last_usable: '2026-12-23T00:00:03Z' }],
    ['main/office ct/106', { state: 'ok', second_copy: 'none' }],
    ['main/office vm/106', { state: 'dormant' }],
    ['main/office vm/107', { state: 'stale', owner: 'former@pbs', remark: expect.stringContaining('another owner') }],
    ['main/office vm/108', { state: 'empty', snapshots: 0 }],
    ['main/office vm/110', { state: 'kept' }],
    ['main/office ct/201', { encryption: 'signed', second_copy: 'none' }],
    ['main/office vm/550', { second_copy: 'none', copies: ['second/office (missing)'] }],
    ['main/lab vm/101', { state: 'ok', remark: 'a backup is running' }],
    ['main/customers/acme vm/300', { state: 'failed', last_usable: '2026-12-24T00:00:02Z', second_copy: 'behind' }],
    ['main/customers/acme/web ct/301', { usable_verified: 'never', second_copy: 'yes' }],
    ['main/branch vm/400', { copies: ['copy of partner/branch'] }],
    ['main host/pve1', { state: 'ok', snapshots: 3 }],
    ['second/office vm/100', { usable_verified: 'elsewhere', copies: ['copy of main/office'] }],
    ['partner/from-main vm/100', { copies: ['copy of main/lab'] }],
    ['archive vm/900', { state: 'kept', usable_verified: 'outdated' }],
  ])('%s', (name, truth) => {
    expect(groupIn(list, name)).toMatchObject(truth);
  });

  test('a group with only an unfinished snapshot has no backup', () => {
    expect(groupIn(list, 'main/office vm/105')).toMatchObject({ state: 'unfinished', snapshots: 1 });
    expect(groupIn(list, 'main/office vm/105').last_usable).toBeUndefined();
  });

  test.each([
    ['failed', ['main/customers/acme vm/300 2026-12-25 finished', 'main/office vm/101 2026-12-22 finished']],
    [
      'unfinished',
      [
        'main/lab vm/101 2026-12-25 running',
        'main/office vm/104 2026-12-25 unfinished',
        'main/office vm/105 2026-12-25 unfinished',
      ],
    ],
    [
      'protected',
      [
        'main/office vm/100 2026-11-27 finished',
        'main/office vm/110 2026-06-07 finished',
        'main/office vm/570 2026-12-18 finished',
      ],
    ],
  ])('state=%s', async (state, rows) => {
    const { snapshots } = await ask('auditplus', 'list_backup_snapshots', { state });
    expect(snapshots.map((row) => `${nameOf(row)} ${day(row.time)} ${row.state}`)).toEqual(rows);
  });

  test("a snapshot's copies are never those of a namesake that was backed up in the same second", async () => {
    const { snapshots } = await ask('auditplus', 'list_backup_snapshots', { vmid: 100, datastore: 'main' });
    const newest = snapshots.filter((row) => day(row.time) === '2026-12-25');
    expect(newest.map((row) => [nameOf(row), row.copies])).toEqual([
      ['main/lab vm/100', ['partner/from-main', 'tape monthly (unseen)']],
      ['main/office vm/100', ['second/office']],
    ]);
  });

  test("a guest's history has sizes, durations and the night that the copy lacks", async () => {
    const { snapshots } = await ask('auditplus', 'list_backup_snapshots', { name: 'erp-db', datastore: 'main/office' });
    expect(snapshots.filter((row) => row.copies.length === 0).map((row) => day(row.time))).toEqual(['2026-12-22']);
    expect(snapshots.filter((row) => row.size_bytes > 0 && row.duration_s >= 0)).toHaveLength(6);
  });

  test('retention keeps what the real prune job has just kept, and names the rule', async () => {
    const { snapshots } = await ask('auditplus', 'list_backup_snapshots', { state: 'any', datastore: 'main/office' });
    const pruned = snapshots.filter((row) => !/\/5\d\d$/.test(row.group));
    expect(pruned.filter((row) => row.retention === 'removed')).toEqual([]);
    expect(pruned.filter((row) => row.group === 'vm/100').map((row) => row.retention)).toEqual([
      ...Array(5).fill('daily'),
      ...Array(3).fill('weekly'),
      'protected',
    ]);
    // These arrived after the job had run.
    expect(
      snapshots
        .filter((row) => row.group === 'vm/550')
        .map((row) => row.retention)
        .slice(5),
    ).toEqual(['weekly', 'removed']);
  });
});

describe('the briefing', () => {
  test('begins with what can no longer be restored, and fits in one answer', async () => {
    expect(briefing.findings.filter((row) => row.severity === 'critical').map((row) => `${row.id} ${row.on}`)).toEqual([
      'PBS-B01 main/office vm/105',
      'PBS-D01 oldnas',
      'PBS-D03 second',
      'PBS-V01 main/customers/acme vm/300',
    ]);
    expect(briefing.hosts).toMatchObject([{ version: '4.2.0', zfs_pools: ['none'], services: 'not reported' }]);
  });

  test('leaves out accepted findings, and shows what they explained', async () => {
    const ignore = [{ id: 'PBS-D01', on: 'pbs oldnas', reason: 'being replaced' }];
    const found = findingsIn(await ask('auditplus', 'get_backup_server', {}, { health: { ignore, thresholds: {} } }));
    expect([found.has('PBS-D01 oldnas'), found.has('PBS-S02 verify job verify-oldnas')]).toEqual([false, true]);
  });
});

describe('the tasks', () => {
  test('a repeated failure stands once, and a running task has not failed', async () => {
    const { tasks } = await ask('auditplus', 'list_backup_server_tasks', { state: 'failed' });
    const all: { starttime: number; status?: string }[] = recorded('audit', '/nodes/localhost/tasks')?.data;
    const failed = all.filter(({ starttime, status = 'OK' }) => status !== 'OK' && starttime >= PBS_AT - 7 * DAY);
    expect(tasks.reduce((sum, row) => sum + row.times, 0)).toBe(failed.length);
    expect(tasks.filter((row) => row.on?.endsWith('pull-dead'))).toMatchObject([{ times: 7 }]);
    expect(tasks.find((row) => row.on?.endsWith('copy-office'))).toMatchObject({ later_ok: '2026-12-25T05:00:00Z' });
  });

  test('type=backup does not find tape jobs', async () => {
    const { tasks } = await ask('auditplus', 'list_backup_server_tasks', { type: 'backup', state: 'failed' });
    expect(tasks.map((row) => row.on).sort()).toEqual(['main:vm/104', 'main:vm/104', 'main:vm/105', 'main:vm/108']);
  });

  test('a log is found although a shell has eaten the backslashes of its id', async () => {
    const upid = 'UPID:pbs1:000008BF:0002B60B:00000003:6B2DEA40:verificationjob:mainx3averifyx2dcustomers:root@pam:';
    const { task } = await ask('auditplus', 'list_backup_server_tasks', { upid });
    expect(task).toMatchObject({
      on: 'main:verify-customers',
      state: 'failed',
      reason: expect.stringContaining('vm/300/2026-12-25'),
    });
  });
});
