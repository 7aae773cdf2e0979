/** What a reboot has to wait for, and what it needn't: silent nodes, running transfers, and replication. */
import { describe, expect, test } from 'vitest';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab, SSH_FAILED } from '../../support/replicated-lab.ts';

const nodesOf = (count) => Array.from({ length: count }, (_, i) => `pve${i + 1}`);
const labOf = (count, guest = {}) =>
  new ReplicatedLab(nodesOf(count)).addReplicated(100, { node: 'pve1', isHa: false, ...guest });

async function planOf(lab) {
  const { reboot, reboot_guests: [step] = [] } = (await lab.call('get_node_status', { node: 'pve1', sections: 'reboot' }))
    .structured;
  return { safe: reboot.safe, aborted: reboot.aborted_tasks, ...step };
}

describe('a node that is listed as online, but is silent', () => {
  const isOfPve2 = ({ path }) => path.startsWith('/nodes/pve2/');
  const refuse = (lab) =>
    Object.assign(lab, { fails: (job) => (isOfPve2(job) ? { status: 595, reason: 'No route to host' } : undefined) });
  const hang = (lab) => Object.assign(lab, { isLost: isOfPve2 });

  test.each([2, 3, 4])('leaves the reboot open if its vote is needed, among %i nodes', async (count) => {
    expect((await planOf(labOf(count))).safe).toBe('yes');
    expect((await planOf(refuse(labOf(count)))).safe).toBe('unknown');
    expect((await planOf(hang(labOf(count)))).safe).toBe('unknown');
  });

  test('among five, matters only if a guest needs its room', async () => {
    const lab = refuse(labOf(5));
    expect(await planOf(lab)).toMatchObject({ safe: 'yes', action: 'migrate live' });
    // The other nodes have no room, so it would go to the silent one.
    lab.fullNodes = ['pve3', 'pve4', 'pve5'];
    expect((await planOf(lab)).safe).toBe('unknown');
    lab.guest(100).config.hostpci0 = '0000:01:00.0';
    expect((await planOf(lab)).safe).toBe('yes');
  });

  test("isn't one whose storage alone is slow", async () => {
    const lab = Object.assign(labOf(3), { isLost: ({ path }) => path === '/nodes/pve2/storage' });
    expect((await planOf(lab)).safe).toBe('yes');
  });
});

describe('a running task', () => {
  const safeDuring = async (node, type, log = [], isRunning = true) => {
    const lab = labOf(3);
    lab.addTaskOn(node, type, 300, 120, { isRunning, log });
    return (await planOf(lab)).safe;
  };
  const migrationTo = (node) => [`2026-11-30 11:58:00 starting migration of VM 300 to node '${node}' (10.0.0.11)`];

  test.each('qmrestore vzrestore qmclone vzclone qmmove move_volume qmigrate vzmigrate migrateall qmtunnel'.split(' '))(
    '%s on the node leaves the reboot open',
    async (type) => expect(await safeDuring('pve1', type)).toBe('unknown'),
  );

  test.each('qmcreate vzcreate qmconfig qmrollback qmsnapshot vzdelsnapshot qmdestroy qmsuspend'.split(' '))(
    'so does %s, which leaves a lock or half a disk behind',
    async (type) => expect(await safeDuring('pve1', type)).toBe('unknown'),
  );

  test.each(['vzdump', 'vncproxy', 'aptupdate', 'download'])('%s does not', async (type) =>
    expect(await safeDuring('pve1', type)).toBe('yes'),
  );

  test("on another node matters only if it is a migration to this one, or doesn't say where to", async () => {
    expect(await safeDuring('pve2', 'qmigrate', migrationTo('pve1'))).toBe('unknown');
    expect(await safeDuring('pve2', 'vzmigrate')).toBe('unknown');
    expect(await safeDuring('pve2', 'qmigrate', migrationTo('pve3'))).toBe('yes');
    expect(await safeDuring('pve2', 'qmigrate', migrationTo('pve1'), false)).toBe('yes');
    expect(await safeDuring('pve2', 'qmrestore')).toBe('yes');
  });

  test("doesn't count if it is only still listed, because it has ended or its node is off", async () => {
    const lab = labOf(4);
    lab.addTaskOn('pve1', 'qmmove', 300, 120, { isRunning: true });
    lab.responses['/nodes/{node}/tasks/{upid}/status'] = { status: 'stopped', exitstatus: 'OK' };
    expect((await planOf(lab)).safe).toBe('yes');
    const withLostNode = Object.assign(labOf(5), { offlineNodes: ['pve5'] });
    withLostNode.addTaskOn('pve5', 'qmigrate', 300, DAY, { isRunning: true });
    expect((await planOf(withLostNode)).safe).toBe('yes');
  });

  test("can't be ruled out if the tasks can't be read", async () => {
    const lab = Object.assign(labOf(3), {
      fails: ({ path }) => (path === '/cluster/tasks' ? { status: 500, reason: 'broken' } : undefined),
    });
    expect((await planOf(lab)).safe).toBe('unknown');
  });
});

describe('a job that failed around the boot of its target, 10 minutes ago', () => {
  const actionAfter = async (change) => {
    const lab = labOf(2).boot('pve2', 600);
    lab.job().last_sync = lab.now - 1500;
    lab.failOnce(lab.job(), 700);
    Object.assign(lab.job(), change(lab.now));
    return (await planOf(lab)).action;
  };

  test.each([
    ['once', () => ({})],
    ['twice', () => ({ fail_count: 2 })],
    ['two minutes after it', (now) => ({ last_try: now - 480 })],
    ['and left no log', () => ({ log: [] })],
    ['and was then disabled', () => ({ disable: 1 })],
  ])('%s is no obstacle', async (_, change) => expect(await actionAfter(change)).toBe('migrate live'));

  test.each([
    ['three times', () => ({ fail_count: 3 })],
    ['three minutes after it', (now) => ({ last_try: now - 420 })],
    ['without ever having synced', () => ({ last_sync: 0 })],
    ['for a reason of its own', () => ({ error: 'No common base snapshot on volume(s) tank:vm-100-disk-0' })],
    ['for such a reason, and was then disabled', () => ({ error: 'No common base snapshot', fail_count: 9, disable: 1 })],
    ['because the login failed', () => ({ error: `Host key verification failed. ${SSH_FAILED}`, log: [] })],
    ['for a reason that only its log gives', () => ({ error: SSH_FAILED, log: ['Host key verification failed.'] })],
  ])('%s stays one', async (_, change) => expect(await actionAfter(change)).toBe('shut down'));
});

describe('a run in progress', () => {
  const runningFor = (seconds, nodes = 3) => {
    const lab = labOf(nodes);
    Object.assign(lab.job(), { pid: 7, last_try: lab.now - seconds, last_sync: lab.now - seconds - 900 });
    return lab;
  };

  test('keeps its guest from migrating to any node once it is long', async () => {
    expect((await planOf(runningFor(30))).action).toBe('migrate live');
    expect(await planOf(runningFor(2 * DAY))).toMatchObject({ action: 'shut down', why: expect.stringContaining('100-0') });
  });

  test("doesn't hold up the advice for another node's job", async () => {
    const lab = runningFor(30, 2);
    lab.addReplicated(101, { isHa: false, job: { last_sync: lab.now - DAY } });
    expect((await lab.call('check_health', { check: 'R02' })).structured.findings[0].change).toMatch(/schedule-now 101-0/);
  });

  test('that hangs is announced at once, and neither it nor a job behind it is told to sync now', async () => {
    const lab = labOf(3);
    await lab.report();
    lab.pass(2 * DAY);
    Object.assign(lab.job(), { pid: 7, last_try: lab.now - 2 * DAY, last_sync: lab.now - 2 * DAY - 900 });
    Object.assign(lab.job('100-1'), { last_sync: lab.now - 2 * DAY - 900 });
    expect((await lab.report()).changes).toEqual(['new R02 100-0', 'new R02 100-1']);
    const stepsOf = async () => (await lab.call('check_health', { check: 'R02' })).text.match(/schedule-now [\d-]+/g) ?? [];
    expect(await stepsOf()).toEqual([]);
    lab.job().pid = undefined;
    expect(await stepsOf()).toEqual(['schedule-now 100-0', 'schedule-now 100-1']);
  });
});

test("a job that is being removed blocks a VM's migration to its target, but not a container's", async () => {
  const job = { remove_job: 'full', fail_count: 5, error: SSH_FAILED };
  expect((await planOf(labOf(2, { job }))).action).toBe('shut down');
  expect((await planOf(labOf(2, { job, type: 'lxc' }))).action).toBe('migrate offline');
});

describe("a guest's target", () => {
  const targetWith = async (job) =>
    (await labOf(2, { job, isHa: true }).call('get_guest', { vmid: 100, sections: 'migration' })).structured.targets[0];

  test("can't recover it from a replica that is being removed", async () =>
    expect((await targetWith({ remove_job: 'full' })).ha_recovery).toBe('no'));

  test('is only a risk if the job kept failing before it was disabled', async () => {
    const job = { fail_count: 9, error: 'out of space' };
    expect((await targetWith(job)).live_migration).toBe('no');
    expect((await targetWith({ ...job, disable: 1 })).live_migration).toBe('risky');
  });
});
