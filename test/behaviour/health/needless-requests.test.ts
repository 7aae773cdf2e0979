/** Requests that do harm, can't matter or are known to fail aren't sent. Each has a twin in which the request is needed. */
import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { examine } from '../../../src/health/run/examine.ts';
import { selectChecks } from '../../../src/health/run/select-checks.ts';
import { parseInventory } from '../../../src/pve/inventory/parse-inventory.ts';
import { scopeOf } from '../../support/health-facts.ts';
import { type StubAnswer, stubCall } from '../../support/stub-call.ts';

const inventory = parseInventory([
  { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
  ...[100, 101].map((vmid) => ({ type: 'qemu', vmid, node: 'n1', status: 'running' })),
]);

async function run(check: readonly string[], answer: StubAnswer, brief = false) {
  const sent: string[] = [];
  const call = stubCall((path, params, query) => {
    sent.push([path, params['vmid'], query['disk'], query['skipsmart'] && 'skipsmart'].filter(Boolean).join(' '));
    return answer(path, params, query) ?? [];
  });
  const base = { ...scopeOf([]).base, inventory };
  const { verdict, facts } = await examine(call, base, { checks: selectChecks({ check }), isAboutAll: true, isOverview: brief });
  return {
    sent: (part: string) => sent.filter((request) => request.includes(part)),
    found: verdict.findings.map(({ check: { id }, finding }) => `${id} ${finding.on.name}`).sort(),
    verdict,
    facts,
  };
}

describe('smartctl', () => {
  const DISKS = [
    { devpath: '/dev/nvme0n1', type: 'nvme' },
    { devpath: '/dev/sda', type: 'hdd' },
    { devpath: '/dev/sdb', type: 'ssd' },
    { devpath: '/dev/sdc', type: 'hdd', osdid: 3 },
    { devpath: '/dev/sdd', type: 'usb' },
    { devpath: '/dev/sde', type: 'ssd' },
  ];
  const SMART: Record<string, unknown> = {
    '/dev/nvme0n1': { health: 'PASSED', wearout: 2 },
    '/dev/sdb': { health: 'PASSED', attributes: [{ id: '177', name: 'Wear_Leveling_Count', value: 3, raw: '2911' }] },
    '/dev/sdc': { health: 'FAILED!' },
    '/dev/sde': new ApiError('upstream', 'failed', { reason: 'Error getting S.M.A.R.T. data: Exit code: 2' }),
  };
  const CHECKS = ['D01', 'D02', 'D06', 'D08'];
  const answer: StubAnswer = (path, _, { disk, skipsmart }) => {
    if (path.endsWith('/disks/list')) return DISKS.map((row) => ({ ...row, used: 'LVM', health: skipsmart ? 'UNKNOWN' : 'OK' }));
    return path.endsWith('/disks/smart') ? (SMART[String(disk)] ?? { health: 'OK' }) : undefined;
  };

  test('runs only on SSDs, NVMe disks and OSDs in the overview, which says so', async () => {
    const { sent, found, verdict } = await run(CHECKS, answer, true);
    expect(sent('/disks/list')).toEqual(['/nodes/{node}/disks/list skipsmart']);
    expect(sent('/disks/smart').map((request) => request.split('/').at(-1))).toEqual(['nvme0n1', 'sdb', 'sdc', 'sde']);
    expect(found).toEqual(['PVE-D01 n1 /dev/sdc', 'PVE-D02 n1 /dev/nvme0n1', 'PVE-D02 n1 /dev/sdb', 'PVE-D08 n1']);
    const unknown = verdict.findings.find(({ check }) => check.id === 'PVE-D08');
    expect(unknown?.finding.evidence.match(/\/dev\/\w+/g)).toEqual(['/dev/sde']);
    expect(new Set(verdict.checkGaps.map(({ cause }) => cause))).toEqual(new Set(['not-in-overview']));
  });

  test('runs on every disk in a health check, in a request of its own', async () => {
    const { sent } = await run(CHECKS, answer);
    expect(sent('/disks/list')).toEqual(['/nodes/{node}/disks/list skipsmart']);
    expect(sent('/disks/smart')).toHaveLength(DISKS.length);
  });
});

test.each([
  { datacenter: {}, asked: [100], found: ['PVE-F01 cluster'] },
  { datacenter: { enable: 1 }, asked: [100, 101], found: ['PVE-F06 100', 'PVE-F06 101'] },
  { datacenter: new ApiError('upstream', 'failed'), asked: [100, 101], found: ['PVE-F06 100', 'PVE-F06 101'] },
])("with the datacenter's firewall $datacenter, the options of $asked are read", async ({ datacenter, asked, found }) => {
  const outcome = await run(asked.length === 1 ? ['F01'] : ['F01', 'F06'], (path, { vmid }) => {
    if (path === '/cluster/firewall/options') return datacenter;
    if (path.endsWith('/options')) return { enable: 1, policy_in: 'ACCEPT' };
    return path.endsWith('/rules') && vmid === 100 ? [{ pos: 0, enable: 1, type: 'in', action: 'ACCEPT' }] : undefined;
  });
  expect(outcome.sent('{vmid}/firewall/options').map((request) => Number(request.slice(-3)))).toEqual(asked);
  expect(outcome.found).toEqual(found);
});

test.each([
  { packages: ['ceph-fuse'], requests: 0 },
  { packages: ['ceph', 'ceph-fuse'], requests: 1 },
  { packages: [], requests: 1 },
])("with the packages $packages and no Ceph storage, Ceph's state takes $requests requests", async ({ packages, requests }) => {
  const checks = selectChecks({}).filter(({ needs }) => needs.join() === 'ceph' || needs.join() === 'versions');
  const { sent, facts } = await run(
    checks.map(({ id }) => id),
    (path) => {
      if (path.endsWith('/ceph/status')) return new ApiError('not-configured', 'no Ceph here');
      return path.endsWith('/versions')
        ? packages.map((name) => ({ Package: name, Version: '1', CurrentState: 'Installed' }))
        : [];
    },
  );
  expect(sent('/ceph/')).toHaveLength(requests);
  expect(facts.ceph).toEqual({ data: 'absent', factGaps: [] });
});
