import { describe, expect, it } from 'vitest';
import { failReads, labWithPool, limitTo, POOL_PATHS } from '../../../test/support/limited-labs.ts';
import { linesOf } from '../../../test/support/read-answer.ts';
import { askLabs } from '../../../test/support/several-labs.ts';
import { GIB } from '../../../test/support/small-cluster.ts';

const STRUCTURED = { form: 'structured' };

function labWith(change) {
  const lab = labWithPool();
  change(lab);
  return lab;
}

async function verdictOf(lab, tool, args = {}) {
  const { structured } = await lab.ask(tool, args, STRUCTURED);
  return { ...structured.verdict, hasGaps: structured.unexpected_gaps.length > 0 };
}

function switchOffNas(lab) {
  lab.storages.push({ storage: 'nas', type: 'nfs', content: 'backup', shared: 1, total: GIB, used: 0, status: 'unknown' });
  lab.health = { ignore: [{ id: 'PVE-S01', on: 'nas', reason: 'off by day' }], thresholds: {} };
}

describe.each(['check_health', 'get_cluster_overview'])('%s', (tool) => {
  it.each([
    ['a healthy cluster', labWithPool(), true, false],
    ['an accepted storage that is off', labWith(switchOffNas), true, true],
    ['an alarm', labWith((lab) => Object.assign(lab.pools[0], { health: 'DEGRADED' })), false, false],
    ['a failed read', failReads(labWithPool(), /disks\/zfs$/), false, true],
    ['unreadable privileges', failReads(labWithPool(), /access\/acl$/), false, true],
    ['a token without privileges', limitTo(labWithPool(), []), false, true],
    ['a token for one pool', limitTo(labWithPool(), POOL_PATHS), false, true],
  ])('all_clear and unexpected_gaps for %s', async (_, lab, isAllClear, hasGaps) => {
    expect(await verdictOf(lab, tool)).toEqual({ all_clear: isAllClear, hasGaps });
  });

  it('an offline node is a gap, even if it is accepted', async () => {
    const lab = Object.assign(labWithPool(), { nodes: ['pve1', 'pve2', 'pve3', 'pve4', 'pve5'], offlineNodes: ['pve5'] });
    lab.health = { ignore: [{ id: 'PVE-Q02', on: 'pve5', reason: 'spare' }], thresholds: {} };
    const { structured } = await lab.ask(tool, {}, STRUCTURED);
    expect(structured).toMatchObject({ verdict: { all_clear: false }, unexpected_gaps: ['node pve5'] });
  });

  it("a cluster that can't be read gets a verdict", async () => {
    const { structured } = await askLabs({ home: labWithPool(), away: 'off' }, tool, {}, STRUCTURED);
    expect(structured.verdict).toEqual([
      { cluster: 'home', all_clear: true },
      { cluster: 'away', all_clear: false },
    ]);
    expect(structured.unexpected_gaps).toEqual([expect.stringContaining('away')]);
  });

  it("the text names a token's pool once, and only the data lists what else is hidden", async () => {
    const lab = limitTo(labWithPool(), POOL_PATHS);
    const { text } = await lab.ask(tool);
    expect([text.match(/pool shop/g).length, linesOf(text, 'Hidden')]).toEqual([1, []]);
    const { structured } = await lab.ask(tool, {}, STRUCTURED);
    expect(structured.hidden).toContainEqual(expect.objectContaining({ privilege: 'VM.Audit' }));
  });
});

it('a warning that severity= hides still prevents the all-clear', async () => {
  const lab = labWith((lab) => Object.assign(lab.storages[1], { used: 830 * GIB }));
  const { structured } = await lab.ask('check_health', { severity: 'critical' }, STRUCTURED);
  expect(structured).toMatchObject({ findings: [], verdict: { all_clear: false }, unexpected_gaps: [] });
});

it('a standing gap counts if it is in the check that was asked for', async () => {
  expect(await verdictOf(labWithPool(), 'check_health', { check: ['N18'] })).toEqual({ all_clear: false, hasGaps: true });
  expect(await verdictOf(labWithPool(), 'check_health', { check: ['N18', 'Q02'] })).toEqual({ all_clear: false, hasGaps: true });
});

it.each([
  [60, {}, true],
  [150, {}, false],
  [150, { deep: true }, true],
])('whether %i guests with %j are all checked', async (guestCount, args, isAllClear) => {
  const lab = labWithPool();
  for (let vmid = 103; vmid < 100 + guestCount; vmid += 1) lab.addGuest(vmid);
  expect(await verdictOf(lab, 'check_health', args)).toEqual({ all_clear: isAllClear, hasGaps: !isAllClear });
});

it("what a pool's token can't see of its own guests is still a gap", async () => {
  const lab = limitTo(labWithPool(), POOL_PATHS);
  lab.privileges = lab.privileges.filter((name) => name !== 'VM.GuestAgent.Audit');
  const { text } = await lab.ask('check_health');
  expect(linesOf(text, 'Hidden')).toEqual([expect.stringContaining('VM.GuestAgent.Audit')]);
});
