/** What the tools say of a node that was renamed or removed, while guests and jobs still name it. */
import { describe, expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { DAY, NOW } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';

const MEMBERS = '/cluster/config/nodes';

/** Guest 101 is still listed under `old`, and guest 102 is still replicated to it. */
function labWithLeftovers(nodes = ['pve1', 'pve2']) {
  const lab = new ReplicatedLab(nodes);
  for (const vmid of [100, 101, 102]) lab.addReplicated(vmid, { node: 'pve1', isHa: false });
  Object.assign(lab.guest(101), { status: 'unknown', row: { node: 'old', name: undefined, maxmem: undefined } });
  if (nodes.length === 1) return lab;
  lab.job('101-0').source = 'old';
  Object.assign(lab.job('102-0'), { target: 'old', last_sync: NOW - DAY });
  lab.failOnce(lab.job('102-0'), DAY - 900);
  return lab;
}

function refuse(lab, path, failure) {
  const { fails } = lab;
  lab.fails = (job) => (job.path === path ? failure : fails(job));
}

async function findingsOf(lab, check, args = {}) {
  const { viewData } = await lab.ask('check_health', args);
  return rows(viewData, 'details').filter((row) => row.check === `PVE-${check}`);
}

describe('a guest that is listed under a node which is no member', () => {
  test.each([{}, { vmid: 101 }, { area: ['guests'] }, { area: ['backups'] }, { area: ['nodes'] }])(
    'is a warning of %j',
    async (args) => {
      expect(await findingsOf(labWithLeftovers(), 'Q14', args)).toMatchObject([{ on: '101', severity: 'warning' }]);
    },
  );

  test('is one on a standalone node too, where there is no corosync.conf', async () => {
    expect(await findingsOf(labWithLeftovers(['pve1']), 'Q14')).toMatchObject([{ on: '101' }]);
  });

  test('is one if the node says that it has no such file', async () => {
    const lab = labWithLeftovers(['pve1']);
    refuse(lab, MEMBERS, { status: 500, reason: 'node is not in a cluster, no join info available!' });
    expect(await findingsOf(lab, 'Q14')).toMatchObject([{ on: '101' }]);
  });

  test("is named by list_backup_jobs, and isn't blamed on its job's storage", async () => {
    const lab = labWithLeftovers();
    lab.storages.find(({ storage }) => storage === 'pbs').nodes = 'pve1,pve2';
    expect((await lab.ask('list_backup_jobs')).text).toMatch(/^1 backup job is enabled \(.*\)\. No job can back up 101,/);
    expect(await findingsOf(lab, 'B04')).toEqual([]);
  });

  test('is resolved once it has moved to a member', async () => {
    const lab = labWithLeftovers(['pve1']);
    await lab.report();
    lab.pass(DAY).runGuest(Object.assign(lab.guest(101), { status: 'running', row: {} }), 'pve1', 600);
    expect((await lab.report()).changes).toEqual(['resolved Q14 101']);
  });

  test("isn't resolved while the members can't be read", async () => {
    const lab = labWithLeftovers();
    await lab.report();
    refuse(lab.pass(DAY), MEMBERS, { status: 500, reason: 'ipcc_send_rec[1] failed' });
    expect((await lab.report()).changes.filter((change) => change.startsWith('resolved'))).toEqual([]);
  });
});

describe.each([
  ["corosync's configuration names it", (lab) => (lab.responses[MEMBERS] = ['pve1', 'pve2', 'old'].map((name) => ({ name })))],
  ["corosync's configuration fails", (lab) => refuse(lab, MEMBERS, { status: 500, reason: 'ipcc_send_rec[1] failed' })],
  ["corosync's configuration is refused", (lab) => refuse(lab, MEMBERS, { status: 403, reason: 'Permission check failed' })],
])('if %s', (_, change) => {
  const lab = labWithLeftovers();
  change(lab);

  test('the node is not called gone', async () => {
    expect(await findingsOf(lab, 'Q14')).toEqual([]);
    for (const [tool, args] of [
      ['get_guest', { vmid: 101 }],
      ['get_guest', { vmid: 102 }],
      ['list_replication'],
      ['check_health'],
    ])
      expect((await lab.ask(tool, args)).text, tool).not.toMatch(/node doesn't exist|renamed|no node old/);
  });
});

const QUESTIONS = clusterTools.flatMap(({ name }) =>
  [{}, { vmid: 101 }, { vmid: 102 }, { node: 'old' }].map((args) => [name, args]),
);

test('no tool calls the node offline, or suggests asking it', async () => {
  const server = labWithLeftovers().serve();
  const claims = [];
  for (const [tool, args] of QUESTIONS) {
    const { text } = await server.ask(tool, args);
    const claim = /.*(?:\bold\b[^.\n]*(?:offline|not online)|Next:.*node=old).*/.exec(text);
    if (claim !== null) claims.push(`${tool} ${JSON.stringify(args)}: ${claim[0]}`);
  }
  await server.close();
  expect(claims).toEqual([]);
});

test("a job to that node isn't said to be retried, or to wait for it", async () => {
  const lab = labWithLeftovers();
  const advice = [...(await findingsOf(lab, 'R01')), ...(await findingsOf(lab, 'R04'))].filter(({ on }) => on === '102-0');
  expect(advice.map(({ check, remark }) => [check, /pvesr delete --keep/.test(remark), /retried|bring/.test(remark)])).toEqual([
    ['PVE-R01', true, false],
    ['PVE-R04', true, false],
  ]);
});

test('the members are not read while every guest and job is on a listed node', async () => {
  const lab = new ReplicatedLab().addReplicated(100);
  for (const tool of ['list_guests', 'list_replication'])
    expect((await lab.ask(tool)).sent.map(({ path }) => path)).not.toContain(MEMBERS);
});

describe('while corosync has never started, so that pve1 lists itself alone', () => {
  function labWithoutCorosync() {
    const lab = new ReplicatedLab(['pve1']);
    lab.responses[MEMBERS] = ['pve1', 'pve2'].map((name) => ({ name }));
    lab.responses['/cluster/ha/status/current'] = [{ type: 'quorum', node: 'pve1', quorate: 0 }];
    lab.jobs[0].node = 'pve2';
    lab.storages[1].nodes = 'pve1,pve2';
    return lab;
  }

  test.each(['list_guests', 'list_storage', 'list_replication'])('%s knows a member that has no guests', async (tool) => {
    const lab = labWithoutCorosync();
    expect((await lab.ask(tool, { node: 'pve2' })).errorKind).not.toBe('not-found');
    expect((await lab.ask(tool, { node: 'pve3' })).errorKind).toBe('not-found');
  });

  test("no job or storage is said to name a missing node, if the members can't be read", async () => {
    const lab = labWithoutCorosync();
    refuse(lab, MEMBERS, { status: 500, reason: 'ipcc_send_rec[1] failed' });
    const { viewData } = await lab.ask('check_health');
    expect(rows(viewData, 'details').filter(({ evidence }) => /no node pve2|pve2 does not exist/.test(evidence))).toEqual([]);
  });
});
