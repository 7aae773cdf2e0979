import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Harness, openHarness } from '../../support/harness.ts';
import { linesOf } from '../../support/read-answer.ts';

function withGraveOsds(status) {
  const checks = { OSD_DOWN: { ...status.health.checks.OSD_DOWN, severity: 'HEALTH_ERR' } };
  return { ...status, health: { status: 'HEALTH_ERR', checks } };
}

test.each([
  ['an OSD', (status) => status, /^get_incident_timeline node=pve\d /],
  ['an OSD that causes a worse finding', withGraveOsds, /^get_incident_timeline node=pve\d /],
  ['every manager', (status) => ({ ...status, mgrmap: { available: false } }), /^get_incident_timeline service=ceph-mgr since=/],
  [
    'a monitor',
    (status) => ({ ...status, quorum_names: status.quorum_names.slice(0, -1) }),
    /^get_incident_timeline node=pve2 service=ceph-mon@pve2 since=/,
  ],
])('if %s of Ceph is down, the answer leads to the journal', async (_, change, step) => {
  const h = await openHarness({ role: 'logs', frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  h.demo.faults.add({
    kind: 'changed',
    match: /ceph\/status/,
    change: ({ body }) => ({ body: JSON.stringify({ data: change(JSON.parse(String(body)).data) }) }),
  });
  expect(linesOf((await h.call('check_health', { area: ['ceph'] })).text, 'Next')).toContainEqual(expect.stringMatching(step));
});

describe("the worst alarm's own step", () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ frozenClock: true, coarseHistory: true });
  });
  afterAll(() => h.close());

  async function stepsTo(tool: string, args, options = {}) {
    return linesOf((await h.call('check_health', args, options)).text, 'Next').filter((line) => line.startsWith(tool));
  }

  test('names its object', async () => {
    expect(await stepsTo('list_replication', { area: ['replication'] })).toEqual([expect.stringMatching(/ job=112-0$/)]);
    expect(await stepsTo('list_replication', { vmid: 203, area: ['replication'] })).toEqual([expect.stringMatching(/ 203-0$/)]);
  });

  test('is left out whole for a caller who lacks the tool', async () => {
    const missing = { names: new Set(['list_replication']), everywhere: false };
    const [all, fewer] = [
      await stepsTo('', { area: ['replication'] }),
      await stepsTo('', { area: ['replication'] }, { missing }),
    ];
    expect(fewer).toEqual(all.filter((line) => !line.startsWith('list_replication')));
  });

  test('is not offered for a finding that is only worth knowing', async () => {
    // Neither guest is on pve2, whose own firewall would be the worst alarm.
    expect(await stepsTo('get_firewall_rules', { vmid: 104, area: ['firewall'] })).toHaveLength(1);
    expect(await stepsTo('get_firewall_rules', { vmid: 112, area: ['firewall'] })).toEqual([]);
  });

  test("doesn't lead back to get_guest from the call that get_guest offers", async () => {
    expect(await stepsTo('get_guest', { vmid: 220, area: ['ha'] })).toHaveLength(1);
    expect(await stepsTo('get_guest', { vmid: 220 })).toEqual([]);
    expect(await stepsTo('list_node_disks', { vmid: 112 })).toHaveLength(1);
  });
});
