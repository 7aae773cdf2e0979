import { expect, test } from 'vitest';
import { factsOf } from '../../../test/support/health-facts.ts';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { isFault } from '../subject/faults.ts';
import { hangChecks } from './hangs.ts';

test.each([
  ['timed out', true, 'warning'],
  ['timed out', false, 'info'],
  ['interrupted', true, 'info'],
])('one lost request (%s; retried tomorrow: %s) is graded %s', (state, isRetriedTomorrow, severity) => {
  const requests = [{ resources: ['lvm'], what: 'LVM', since: 0, state }];
  const hangs = new Map([['n1', { requests, isRetriedTomorrow }]]);
  expect(hangChecks[0].judge(factsOf({ hangs }), { now: 60 })).toMatchObject([{ severity }]);
});

test.each([
  ['hangs', true],
  ['interrupted', false],
])('a request whose state is "%s" is a reason to suspect the node: %s', (state, isSuspect) => {
  const hangs = new Map([['n1', { requests: [{ resources: ['zfs'], what: 'ZFS', since: 0, state }], isShutOut: true }]]);
  const [finding] = hangChecks[0].judge(factsOf({ hangs }), { now: 60 });
  expect(isFault({ check: hangChecks[0], finding, severity: finding.severity })).toBe(isSuspect);
});

test.each([
  ['8.4.1', '9.0.3', 'status', false],
  ['8.4.3', '9.0.3', 'version', false],
  ['8.4.4', '9.0.3', 'status', true],
  ['8.4.1', '8.4.1', 'status', true],
])('an entry node on %s lists one on %s (by its %s) as unknown; that one hangs: %s', async (entry, version, source, hangs) => {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2'];
  lab.responses['/version'] = { version: entry };
  lab.responses['/nodes/{node}/version'] = { version };
  lab.responses['/nodes/{node}/status'] = source === 'status' ? { uptime: 900, pveversion: `pve-manager/${version}/0` } : {};
  lab.responses['/cluster/resources'] = [
    { type: 'node', node: 'pve1', status: 'online', uptime: 900 },
    { type: 'node', node: 'pve2', status: 'unknown' },
  ];
  const { structured } = await lab.ask('check_health', { check: ['N19'], node: 'pve2' }, { form: 'structured' });
  expect(structured.findings.map(({ evidence }) => evidence)).toEqual([expect.stringMatching(hangs ? /pvestatd/ : /8\.4\.4/)]);
  const disks = await lab.ask('list_node_disks', { node: 'pve2' });
  expect(disks.sent.some(({ path }) => path.endsWith('/disks/zfs'))).toBe(!hangs);
});
