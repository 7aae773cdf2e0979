/** How the tools word jobs that are overdue, new or being removed, whose target is off, and whose replicas fill a pool. */
import { describe, expect, test } from 'vitest';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const labWith = (job = {}) => new ReplicatedLab().addReplicated(100, { node: 'pve1', isHa: false, job });
const findingsOf = async (lab, args) => (await lab.call('check_health', args)).structured.findings ?? [];

/** Returns the job's row in list_replication, having checked that get_guest agrees. */
async function rowOf(lab) {
  const [row] = (await lab.call('list_replication')).structured.jobs;
  const [ofGuest] = (await lab.call('get_guest', { vmid: 100, sections: 'replication' })).structured.replication;
  expect([ofGuest.state, ofGuest.next]).toEqual([row.state, row.next]);
  return row;
}

test.each(['mon..fri 8..17:0/15', 'some future syntax'])(
  'a job for %s is late a day after it was due, until it syncs',
  async (schedule) => {
    const lab = labWith({ schedule });
    await lab.report();
    Object.assign(lab.job(), { last_sync: lab.now });
    expect((await rowOf(lab.pass(DAY))).state).toBe('ok');
    expect((await rowOf(lab.pass(1800))).state).toBe('late');
    expect((await lab.report()).changes).toEqual(['new R02 100-0']);
    expect((await lab.pass(DAY).sync().report()).changes).toEqual(['resolved R02 100-0']);
  },
);

test('a new job, and one after "Schedule now", are due now', async () => {
  const lab = labWith({ last_sync: 0, last_try: 0 });
  const now = new Date(1000 * lab.now).toISOString().replace('.000', '');
  expect(await rowOf(lab)).toMatchObject({ state: 'never ran', next: now });
  lab.job().last_sync = lab.now - 300;
  expect(await rowOf(lab)).toMatchObject({ state: 'ok', next: now });
});

test("a job that is being removed has no next run, and isn't failing", async () => {
  const lab = labWith({ remove_job: 'full', fail_count: 4, error: 'no', last_sync: 0 });
  const { state, next } = await rowOf(lab);
  expect([state, next]).toEqual(['being removed', undefined]);
  expect(await findingsOf(lab, { area: 'replication' })).toEqual([]);
  expect((await lab.call('list_replication')).text).toMatch(/^Replication of guest 100 is being removed/);
});

test('a target that is offline is given as the reason for what is missing', async () => {
  const lab = Object.assign(labWith(), { offlineNodes: ['pve2'] });
  lab.failOnce(lab.job(), 200);
  expect((await lab.call('list_replication')).structured.problems).toMatchObject([
    { where: [{ node: 'pve2' }], kind: 'node-unreachable' },
  ]);
});

describe('without quorum, no node is asked for its jobs', () => {
  const isSent = async (lab) => {
    const { sent } = await lab.call('list_replication');
    return sent.some(({ template }) => template === '/nodes/{node}/replication');
  };

  test('although all are still listed as online', async () => {
    const lab = labWith();
    expect(await isSent(lab)).toBe(true);
    lab.responses['/cluster/ha/status/current'] = [{ type: 'quorum', node: 'pve1', quorate: 0 }];
    expect(await isSent(lab)).toBe(false);
  });

  test("nor if most are offline, and the token can't read the quorum", async () => {
    const lab = new ReplicatedLab(['pve1', 'pve2', 'pve3']).addReplicated(100, { node: 'pve1' });
    lab.fails = ({ path }) =>
      /^\/cluster.*status/.test(path) ? { status: 403, reason: 'Permission check failed (/, Sys.Audit)' } : undefined;
    expect(await isSent(Object.assign(lab, { offlineNodes: ['pve3'] }))).toBe(true);
    expect(await isSent(Object.assign(lab, { offlineNodes: ['pve2', 'pve3'] }))).toBe(false);
  });
});

describe.each([{}, { node: 'pve2' }])('on a full target, asked with %o', (scope) => {
  function fullTarget(disk) {
    const lab = labWith().addReplicated(101, { isHa: false });
    lab.replication.pop();
    lab.guest(100).config.scsi0 = `tank:vm-100-disk-0,${disk}`;
    lab.guest(100).fileSystems = [];
    lab.storages[1].used = 870 * GIB;
    return lab;
  }
  async function evidenceOf(lab) {
    const { text } = await lab.call('check_health', { check: 'S03', ...scope });
    // With both pools full, one row names each with its evidence in brackets.
    return /pve2\/tank(?:\t| \()([^\t]*)/.exec(text)[1];
  }
  const balanceOf = async (lab) => (await lab.call('list_storage_content', { storage: 'tank', node: 'pve2' })).text;

  test('replicas are counted', async () => {
    const lab = fullTarget('size=850G');
    for (const words of [await evidenceOf(lab), await balanceOf(lab)]) {
      expect(words).toMatch(/850 GiB .*replicas/);
      expect(words).not.toMatch(/leftover/);
    }
  });

  test.each(['size=10G', 'size=850G,replicate=0'])('a disk with %s explains nothing', async (disk) => {
    const lab = fullTarget(disk);
    for (const words of [await evidenceOf(lab), await balanceOf(lab)]) expect(words).toMatch(/leftover/);
  });

  test("a replica whose size can't be read isn't taken for a leftover", async () => {
    const lab = fullTarget('size=850G');
    lab.fails = ({ path }) => (path.includes('/qemu/100/') ? { status: 500, reason: 'broken' } : undefined);
    expect(await evidenceOf(lab)).toMatch(/; it may hold replicas of 100/);
  });
});

test("a full target's balance reads the configurations of only so many replicated guests", async () => {
  const lab = new ReplicatedLab();
  for (let vmid = 100; vmid < 400; vmid++) lab.addReplicated(vmid, { node: 'pve1', isHa: false });
  lab.storages[1].used = 870 * GIB;
  const { sent } = await lab.call('list_storage_content', { storage: 'tank', node: 'pve2' });
  expect(sent.filter(({ template }) => template.endsWith('/config'))).toHaveLength(200);
});
