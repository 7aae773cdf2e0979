/** What the tools say while a guest runs from its replica, and its former node still holds newer data. */
import { describe, expect, test } from 'vitest';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';
import { nodeRule } from '../../support/small-cluster.ts';

const THREE_NODES = ['pve1', 'pve2', 'pve3'];
const NEVER_SYNCED = { last_sync: 0, last_try: 0 };
const NO_COPY = /never (?:succeeded|run|ran)|no replica|no copy/i;

const labWith = (guest = {}, nodes = undefined) => new ReplicatedLab(nodes).addReplicated(100, guest);

async function alarmsOf(lab, args = { area: ['replication', 'ha'] }) {
  const { findings = [] } = (await lab.call('check_health', args)).structured;
  return findings.filter(({ severity }) => severity !== 'info').map(({ id }) => id.slice(4));
}

async function findingOf(lab, check) {
  return (await lab.call('check_health', { check })).structured.findings[0];
}

const planOf = async (lab, node) => (await lab.call('get_node_status', { node, sections: 'reboot' })).structured;

describe.each([
  ['an enabled job, and the node off', () => labWith().failOver()],
  ['a disabled job, and the node off', () => labWith({ job: { disable: 1 } }).failOver()],
  ['an enabled job, and the node back', () => labWith().failOver().boot('pve2')],
  [
    "a container's disabled job, a month later",
    () =>
      labWith({ type: 'lxc', job: { disable: 1 } })
        .failOver()
        .boot('pve2')
        .pass(30 * DAY),
  ],
  [
    'a job that has yet to be tried',
    () =>
      labWith({ job: { disable: 1 } })
        .failOver()
        .boot('pve2')
        .reenable(),
  ],
])('with %s', (_, open) => {
  test('R06 is the only alarm', async () => expect(await alarmsOf(open())).toEqual(['R06']));

  test.each([
    ['check_health', {}],
    ['check_health', { node: 'pve2' }],
    ['list_replication', {}],
    ['list_replication', { job: '100-0' }],
    ['get_guest', { vmid: 100 }],
    ['get_guest', { vmid: 100, sections: 'replication' }],
    ['get_ha_status', {}],
    ['get_node_status', { node: 'pve1', sections: 'reboot' }],
    ['get_node_status', { node: 'pve2', sections: 'reboot' }],
    ['search_inventory', { depends_on: 'node:pve2' }],
  ])('%s %o warns, and never denies the replica', async (tool, args) => {
    const { text } = await open().call(tool, args);
    expect(text).toMatch(/overwrites/);
    expect(text).not.toMatch(NO_COPY);
  });

  test("the timeline and a node's dependents don't deny it either", async () => {
    expect((await open().call('get_incident_timeline', { vmid: 100 })).text).not.toMatch(NO_COPY);
    expect((await open().call('search_inventory', { depends_on: 'node:pve1' })).text).not.toMatch(NO_COPY);
  });
});

describe('once the node is back', () => {
  const open = () =>
    labWith({ job: { disable: 1 } })
      .failOver()
      .boot('pve2');

  test('a migration there is risky, and no reboot of the two nodes is safe', async () => {
    const lab = open();
    const { targets } = (await lab.call('get_guest', { vmid: 100, sections: 'migration' })).structured;
    expect(targets).toMatchObject([{ live_migration: 'risky', offline_migration: 'risky', ha_recovery: 'risky' }]);
    const plan = await planOf(lab, 'pve1');
    expect([plan.reboot.safe, plan.reboot_guests[0].action]).toEqual(['unknown', 'shut down']);
    expect(plan.reboot_guests[0].why).toMatch(/overwrites/);
    expect((await planOf(lab, 'pve2')).reboot.safe).toBe('unknown');
  });

  test('a reboot that makes HA migrate it is not safe', async () => {
    const plan = await planOf(Object.assign(open(), { shutdownPolicy: 'migrate' }), 'pve1');
    expect([plan.reboot.safe, plan.reboot_guests[0].action]).toEqual(['no', 'stop it first']);
  });

  test('the advice to migrate it to its preferred node carries the warning', async () => {
    const lab = Object.assign(open(), { rules: [nodeRule('vm:100', 'pve2:2,pve1:1')], failback: 0 });
    expect((await findingOf(lab, 'H17')).remark).toMatch(/overwrites.*migrate/);
    expect((await findingOf(lab.sync(), 'H17')).remark).not.toMatch(/overwrites/);
  });

  test('the first sync ends every warning', async () => {
    const lab = open().sync();
    expect(await alarmsOf(lab)).toEqual([]);
    expect((await lab.call('get_guest', { vmid: 100 })).text).not.toMatch(/overwrites/);
    expect((await planOf(lab, 'pve1')).reboot.safe).toBe('yes');
  });

  test('R06 holds after the guest has left HA', async () => {
    const lab = open();
    lab.guest(100).row.hastate = undefined;
    expect(await alarmsOf(lab)).toEqual(['R06']);
  });
});

test('the step that disables the job is offered only while that helps', async () => {
  const lab = labWith().failOver();
  expect((await findingOf(lab, 'R06')).change).toMatch(/`ssh pve1 pvesr disable 100-0`/);
  lab.job().disable = 1;
  expect((await findingOf(lab, 'R06')).change).toBeUndefined();
  lab.job().remove_job = 'full';
  const finding = await findingOf(lab, 'R06');
  expect([finding.change, finding.remark]).toEqual([undefined, expect.stringContaining('pvesr delete --force')]);
});

test.each([{}, { disable: 1 }, { remove_job: 'full' }])(
  'the advice for the job %j also stops the load balancer',
  async (state) => {
    const lab = labWith().failOver();
    Object.assign(lab.job(), state);
    expect((await findingOf(lab, 'R06')).remark).toContain('rebalancing');
  },
);

test("the advice doesn't wait for a node that is back", async () => {
  const lab = labWith().failOver();
  expect((await findingOf(lab, 'R06')).remark).toMatch(/returns/);
  expect((await findingOf(lab.boot('pve2'), 'R06')).remark).not.toMatch(/returns/);
});

describe('a recovery is found', () => {
  test("back on the guest's first node, by the lost node's last tasks", async () => {
    const lab = labWith({ node: 'pve1' }).failOver('pve1', 'pve2').boot('pve1').sync().pass(DAY).failOver();
    expect(await alarmsOf(lab)).toEqual(['R06']);
  });

  test('for each of two nodes that were lost in turn', async () => {
    const lab = labWith({}, THREE_NODES).failOver().boot('pve2').pass(DAY).failOver('pve1', 'pve3').boot('pve1');
    const { jobs } = (await lab.call('list_replication')).structured;
    const { findings } = (await lab.call('check_health', { check: 'R06' })).structured;
    expect([jobs.length, findings.flatMap(({ on }) => on).length]).toEqual([2, 2]);
  });

  test('although a start on the former node has since failed', async () => {
    const lab = labWith().failOver().boot('pve2');
    lab.addTaskOn('pve2', 'qmstart', 100, 60);
    lab.tasks[0].status = 'start failed';
    expect(await alarmsOf(lab)).toEqual(['R06']);
  });

  test('if somebody started another guest from its replica minutes later', async () => {
    const lab = labWith().addReplicated(101, { isHa: false }).failOver();
    lab.tasks = lab.tasks.filter(({ id, node }) => id !== '101' || node !== 'pve1');
    lab.addTaskOn('pve1', 'qmstart', 101, 1500);
    expect((await findingOf(lab, 'R06'))?.on).toEqual(['100-0 g100']);
  });

  test("if somebody opened its console during the outage, and the lost node's tasks are gone", async () => {
    const lab = labWith().failOver();
    lab.tasks = lab.tasks.filter(({ node }) => node !== 'pve2');
    lab.addTaskOn('pve1', 'vncproxy', 100, 1850);
    expect(await alarmsOf(lab)).toEqual(['R06']);
  });
});

describe('with three nodes', () => {
  const open = () => labWith({}, THREE_NODES).failOver().boot('pve2');

  test("only the job to the former node is R06, and the other hasn't lost its replica", async () => {
    const lab = open();
    const { jobs } = (await lab.call('list_replication', { job: '100-1' })).structured;
    expect(jobs).toMatchObject([{ target: 'pve3', state: 'not synced since recovery' }]);
    expect((await lab.call('check_health', { check: 'R06' })).structured.findings).toHaveLength(1);
    expect(await alarmsOf(lab)).toEqual(['R06', 'R02']);
    expect(JSON.stringify((await lab.call('check_health')).structured)).not.toMatch(NO_COPY);
  });

  test("the third one's dependents don't deny its replica", async () => {
    expect((await open().call('search_inventory', { depends_on: 'node:pve3' })).text).not.toMatch(NO_COPY);
  });

  test('the former node still warns once the guest has migrated to the third', async () => {
    const lab = open().sync('100-1');
    lab.migrate(100, 'pve3');
    // A live migration starts the VM on its target by itself, without HA.
    lab.tasks[0].log = [];
    expect((await planOf(lab, 'pve2')).reboot.safe).toBe('unknown');
    expect((await lab.call('search_inventory', { depends_on: 'node:pve2' })).text).toMatch(/overwrites/);
  });

  test('R06 follows the guest to the third, whose own reboot was safe until then', async () => {
    const lab = open().sync('100-1');
    expect((await planOf(lab, 'pve3')).reboot.safe).toBe('yes');
    lab.migrate(100, 'pve3');
    expect(await alarmsOf(lab)).toEqual(['R06']);
  });
});

describe('a job that has never synced', () => {
  test('is no R06 after a migration, or after a start that somebody asked HA for', async () => {
    const migrated = labWith({ job: NEVER_SYNCED });
    migrated.migrate(100, 'pve1');
    const movedByHand = labWith().failOver().boot('pve2');
    movedByHand.addTaskOn('pve1', 'hastart', 100, 1810);
    expect(await alarmsOf(migrated, { check: 'R06' })).toEqual([]);
    expect(await alarmsOf(movedByHand, { check: 'R06' })).toEqual([]);
  });

  test('is no R06 if the guest has run on the former node since its recovery', async () => {
    const lab = labWith().failOver().boot('pve2').sync().pass(DAY);
    lab.migrate(100, 'pve2', 7200);
    lab.migrate(100, 'pve1');
    Object.assign(lab.job(), NEVER_SYNCED);
    expect(await alarmsOf(lab, { check: 'R06' })).toEqual([]);
  });

  test('is no R06 for a new guest with the VMID of a recovered one', async () => {
    const lab = labWith({ job: { disable: 1 } })
      .failOver()
      .boot('pve2');
    lab.addTaskOn('pve1', 'qmdestroy', 100, 300);
    expect(await alarmsOf(lab, { check: 'R06' })).toEqual([]);
  });

  test('has never run if the recovery before it is over', async () => {
    const { jobs } = (await labWith({}, THREE_NODES).failOver().boot('pve2').sync().call('list_replication')).structured;
    expect(jobs.map(({ state }) => state)).toEqual(['never ran', 'ok']);
  });

  test("names the risk in every advice to sync, if it is an HA guest's", async () => {
    const lab = labWith({ job: NEVER_SYNCED });
    const { remark, change } = await findingOf(lab, 'R03');
    const plan = await planOf(lab, 'pve2');
    expect([plan.reboot.safe, plan.reboot_guests[0].action]).toEqual(['yes', 'migrate live']);
    const advice = [remark, change, plan.reboot_guests[0].why, (await findingOf(lab, 'G18')).remark];
    advice.push((await lab.call('list_replication')).text);
    advice.push((await planOf(Object.assign(lab, { shutdownPolicy: 'migrate' }), 'pve2')).reboot_guests[0].why);
    lab.failOnce(lab.job(), 60);
    lab.offlineNodes = ['pve2'];
    lab.moveJobs(lab.guest(100), 'pve2', 'pve1');
    lab.guest(100).row.node = 'pve1';
    advice.push((await findingOf(lab, 'R01')).remark, (await findingOf(lab, 'R04')).remark);
    for (const words of advice) expect(words).toMatch(/overwrites/);
  });

  test('is plainly new for any other guest', async () => {
    const lab = labWith({ job: NEVER_SYNCED, isHa: false });
    for (const { text } of [await lab.call('check_health', { check: 'R03' }), await lab.call('list_replication')]) {
      expect(text).toMatch(NO_COPY);
      expect(text).not.toMatch(/overwrites/);
    }
  });

  test("gets no all-clear, and no migration, while the tasks can't be read", async () => {
    const lab = labWith({ job: { disable: 1 } })
      .failOver()
      .boot('pve2');
    lab.fails = ({ path }) => (path === '/nodes/pve2/tasks' ? { status: 500, reason: 'broken' } : undefined);
    expect((await lab.call('check_health', { check: 'R06' })).structured.coverage).toBe('partial');
    expect(await alarmsOf(lab)).toEqual([]);
    const plan = await planOf(lab, 'pve1');
    expect([plan.reboot.safe, plan.reboot_guests[0].action]).toEqual(['unknown', "can't tell"]);
  });
});

test('a health check reads each list of tasks once, and list_replication none while all jobs have synced', async () => {
  const listsIn = ({ sent }) =>
    sent.filter(({ template, query }) => template === '/nodes/{node}/tasks' && query.limit === '5000');
  expect(listsIn(await labWith().failOver().boot('pve2').call('check_health'))).toHaveLength(2);
  expect(listsIn(await labWith().call('list_replication'))).toEqual([]);
});
