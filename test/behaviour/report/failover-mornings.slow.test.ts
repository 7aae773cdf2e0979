/** Stories of reports on a cluster with HA and replication: a failover, and a rolling reboot. */
import { describe, expect, test } from 'vitest';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';
import { nodeRule } from '../../support/small-cluster.ts';

/** Lets a day pass, changes the lab, and returns what that morning's message announces. Silence is an empty list. */
async function morning(lab, change = () => undefined) {
  change(lab.pass(DAY));
  const { changed, changes } = await lab.report();
  return changed ? changes.filter((line) => !/^(?:held_back|unchecked)/.test(line)) : [];
}

async function openLab(nodes = undefined, guest = {}) {
  const lab = new ReplicatedLab(nodes).addReplicated(100, guest);
  await lab.report();
  return lab;
}

const disableJob = (lab) => Object.assign(lab.job(), { disable: 1, last_sync: lab.now - 22 * DAY });
const NODE_LOST = ['new Q02 pve2', 'new Q03 cluster'];
const NODE_BACK = ['resolved Q02 pve2', 'resolved Q03 cluster'];

describe('a failover', () => {
  test.each(['qemu', 'lxc'])('from a disabled job to the first sync, for a %s guest', async (type) => {
    const lab = await openLab(undefined, { type });
    expect(await morning(lab, disableJob)).toEqual(['new H14 100']);

    const { changes, text, briefText } = await lab.pass(DAY).failOver().report();
    expect(changes).toEqual([...NODE_LOST, 'new R06 100-0', 'no_longer_listed H14 100']);
    // The warning precedes the advice to look after the node, and is in the line that even a phone shows.
    expect(briefText((brief) => brief.length < 400).split('\n')[0]).toMatch(/overwrites .* pve2/);
    expect(text).toMatch(
      /disabled.*failback or automatic rebalancing before pve2 returns.*copy its disks to a file on pve2.*Node offline/s,
    );

    expect(await morning(lab)).toEqual([]);
    expect(await morning(lab, () => lab.boot('pve2'))).toEqual(NODE_BACK);
    expect(await morning(lab)).toEqual([]);
    expect(await morning(lab, () => lab.sync())).toEqual(['no_longer_listed R06 100-0']);
    expect(await morning(lab)).toEqual([]);
  });

  test('of an ordinary job is one alarm, also beside a preferred node and a third one', async () => {
    const lab = await openLab(['pve1', 'pve2', 'pve3']);
    Object.assign(lab, { rules: [nodeRule('vm:100', 'pve2:2,pve1:1,pve3:1')], failback: 0 });
    expect(await morning(lab, () => lab.failOver().sync('100-1'))).toEqual([...NODE_LOST, 'new R06 100-0']);
    expect(await morning(lab, () => Object.assign(lab.job(), { disable: 1 }))).toEqual([]);
    expect(await morning(lab, () => lab.boot('pve2'))).toEqual(NODE_BACK);
    expect(await morning(lab, () => lab.sync())).toEqual(['new H17 100', 'no_longer_listed R06 100-0']);
  });

  test('whose job keeps failing after the node is back is a second alarm', async () => {
    const lab = await openLab();
    const failTimes = (count) => () => Object.assign(lab.job(), { fail_count: count, error: 'volume already exists', log: [] });
    expect(await morning(lab, () => lab.failOver())).toEqual([...NODE_LOST, 'new R06 100-0']);
    expect(await morning(lab, () => lab.boot('pve2'))).toEqual(NODE_BACK);
    expect(await morning(lab, failTimes(2))).toEqual([]);
    expect(await morning(lab, failTimes(3))).toEqual(['new R01 100-0']);

    const { structured } = await lab.call('check_health', { check: ['R01', 'R06'] });
    const remarks = Object.fromEntries(structured.findings.map(({ id, remark }) => [id, remark]));
    expect(remarks['PVE-R01']).toMatch(/^first save the guest's newer data/);
    expect(remarks['PVE-R06']).toMatch(/fix what makes the job fail$/);
  });

  test('resolves nothing if the node returned and synced between two reports', async () => {
    const lab = await openLab();
    const fail = () => Object.assign(lab.job(), { last_sync: lab.now - 22 * DAY, last_try: lab.now - 60, fail_count: 900 });
    expect(await morning(lab, fail)).toEqual(['new H14 100', 'new R01 100-0']);
    expect(await morning(lab, () => lab.failOver().boot('pve2').sync())).toEqual([
      'no_longer_listed H14 100',
      'no_longer_listed R01 100-0',
    ]);
  });

  test('that is weeks old still ends the stale replica, and is still an alarm', async () => {
    const lab = await openLab();
    await morning(lab, disableJob);
    const weeksLater = () =>
      lab
        .failOver()
        .boot('pve2')
        .pass(20 * DAY);
    expect(await morning(lab, weeksLater)).toEqual(['new R06 100-0', 'no_longer_listed H14 100']);
  });

  test('keeps a later stale replica from being resolved only for a week', async () => {
    const lab = await openLab();
    await morning(lab, () =>
      lab
        .failOver()
        .boot('pve2')
        .sync()
        .pass(8 * DAY),
    );
    // A short uptime makes the report read the guest's tasks.
    lab.runGuest(lab.guest(100), 'pve1', 600);
    expect(await morning(lab, disableJob)).toEqual(['new H14 100']);
    expect(await morning(lab, () => lab.sync())).toEqual(['resolved H14 100']);
  });

  test("stays open while the former node's tasks are gone or can't be read", async () => {
    const lab = await openLab();
    await morning(lab, () => lab.failOver().boot('pve2'));
    const { fails, tasks } = lab;
    lab.fails = ({ path }) => (path === '/nodes/pve2/tasks' ? { status: 500, reason: 'broken' } : undefined);
    expect((await lab.pass(DAY).report()).changes).toEqual(['held_back R01 100-0', 'unchecked R06 100-0']);
    Object.assign(lab, { fails, tasks: tasks.filter(({ node }) => node !== 'pve2') });
    expect((await lab.pass(DAY).report()).changes).toContain('unchecked R06 100-0');
  });

  test('that unread tasks may hide keeps the stale replica from being resolved', async () => {
    const lab = await openLab();
    await morning(lab, disableJob);
    const { fails } = lab.pass(DAY).failOver().boot('pve2').sync();
    lab.fails = ({ path }) => (path === '/nodes/pve2/tasks' ? { status: 500, reason: 'broken' } : undefined);
    expect((await lab.report()).changes).toEqual(['unchecked H14 100']);
    expect(await morning(lab, () => Object.assign(lab, { fails }))).toContain('no_longer_listed H14 100');
  });

  test.each([
    ['off', (lab) => lab],
    ['back', (lab) => lab.boot('pve2')],
  ])("that the tasks don't show never resolves the stale replica, with the node %s", async (_, change) => {
    const lab = await openLab();
    await morning(lab, disableJob);
    const missedFailover = () => Object.assign(change(lab.failOver()), { tasks: [] });
    const changes = [await morning(lab, missedFailover), await morning(lab, () => lab.boot('pve2').sync())];
    expect(changes.flat().filter((line) => line.includes('H14'))).toEqual(['no_longer_listed H14 100']);
  });

  test('is no longer listed once its job is removed', async () => {
    const lab = await openLab();
    await morning(lab, () => lab.failOver().boot('pve2'));
    expect(await morning(lab, () => lab.replication.pop())).toEqual(['new G18 100', 'new H13 100', 'no_longer_listed R06 100-0']);
  });
});

test('a stale replica is resolved by a sync, and by a migration, which is no recovery', async () => {
  const lab = await openLab();
  await morning(lab, disableJob);
  expect(await morning(lab, () => lab.sync().migrate(100, 'pve1'))).toEqual(['resolved H14 100']);
});

test('a new job resolves the alarms about local disks, although a report saw it before its first sync', async () => {
  const lab = new ReplicatedLab().addReplicated(100, { job: { last_sync: 0, last_try: 0 } });
  const job = lab.replication.pop();
  await lab.report();
  const changes = [await morning(lab, () => lab.replication.push(job)), await morning(lab, () => lab.sync())].flat();
  expect(changes).toContain('resolved G18 100');
  expect(changes).not.toContain('no_longer_listed G18 100');
});

test("a stale replica isn't resolved by switching off the node that holds it", async () => {
  const lab = await openLab(undefined, { node: 'pve1' });
  await morning(lab, disableJob);
  expect(await morning(lab, () => Object.assign(lab, { offlineNodes: ['pve2'] }))).toEqual(NODE_LOST);
  expect(await morning(lab, () => lab.boot('pve2'))).toEqual(NODE_BACK);
  expect(await morning(lab, () => lab.sync())).toEqual(['resolved H14 100']);
});

test.each([
  [1, 20 * 60],
  [2, 20 * 60],
  [1, 60 * 60],
])('a rolling reboot sends no message, with %i failed runs and a last sync %i s ago', async (failures, lag) => {
  const lab = await openLab();
  const planOf = async (node) => {
    const { reboot, reboot_guests = [] } = (await lab.call('get_node_status', { node, sections: 'reboot' })).structured;
    return [reboot.safe, ...reboot_guests.map(({ action, to }) => `${action} ${to}`)];
  };
  async function reboot(node) {
    lab.pass(lag).boot(node, 90);
    lab.job().last_sync = lab.now - lag;
    for (let run = 0; run < failures; run++) lab.failOnce(lab.job(), 200);
    expect((await lab.report()).changed).toBe(false);
  }

  expect(await planOf('pve1')).toEqual(['yes']);
  await reboot('pve1');
  expect(await planOf('pve2')).toEqual(['yes', 'migrate live pve1']);
  lab.pass(120).sync().migrate(100, 'pve1', 60);
  expect(await planOf('pve2')).toEqual(['yes']);
  expect((await lab.report()).changed).toBe(false);
  await reboot('pve2');
  expect(await planOf('pve1')).toEqual(['yes', 'migrate live pve2']);
  expect(await morning(lab, () => lab.sync().migrate(100, 'pve2'))).toEqual([]);
  expect(await morning(lab)).toEqual([]);
});
