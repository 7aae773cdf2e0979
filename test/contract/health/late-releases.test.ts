/** What an updated cluster has, and what mustn't be taken for a fault there. */

import { expect, test } from 'vitest';
import { parseInterfaces } from '../../../src/pve/nodes/read-node-network.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { findingsOf, gradesOf } from '../../support/findings-of.ts';
import { ceph, certificate, NOW } from '../../support/health-facts.ts';

test.each([
  [[undefined, 'lab'], []],
  [['office', 'lab'], []],
  [['lab', 'lab'], ['warning']],
  [[undefined, undefined], ['warning']],
])('two gateways and addresses of one subnet, in the VRFs %j: %j', (vrfs, grades) => {
  const rows = vrfs.map((vrf, at) => ({
    iface: `eno${at}`,
    type: 'eth',
    active: 1,
    cidr: `10.0.0.1${at}/24`,
    gateway: '10.0.0.1',
    vrf,
  }));
  const networks = new Map([['n1', { interfaces: parseInterfaces(rows), pending: undefined }]]);
  expect([gradesOf('W07', { networks }), gradesOf('W11', { networks })]).toEqual([grades, grades]);
});

test.each([
  [45, 20, []],
  [45, 10, ['warning']],
  [6, 4, []],
  [6, 1, ['critical']],
  [90, 27, ['info']],
  [365, 27, ['warning']],
])('an ACME certificate for %i days with %i left: %j', (lifetime, left, grades) => {
  const own = { ...certificate('pveproxy-ssl.pem', 'web', NOW + left * DAY), notBefore: NOW + (left - lifetime) * DAY };
  expect(gradesOf('C01', { certificates: new Map([['n1', [own]]]), usesAcme: new Map([['n1', true]]) })).toEqual(grades);
});

test("Ceph's old keys are one warning with advice of its own, and damage beside them stays critical", () => {
  const codes = ['AUTH_INSECURE_SERVICE_KEY_TYPE', 'AUTH_INSECURE_SERVICE_TICKETS', 'PG_DAMAGED'];
  const checks = codes.map((check) => ({ check, severity: 'HEALTH_ERR', summary: check, details: [], muted: false }));
  expect(findingsOf('E01', { ceph: ceph({ health: 'HEALTH_ERR', checks }) })).toMatchObject([
    { severity: 'warning', remark: expect.stringContaining('pve-cephx-rotate-service-keys'), causedBy: undefined },
    { severity: 'warning', causedBy: [{ fault: codes[0] }] },
    { severity: 'critical', causedBy: undefined },
  ]);
});

test('an interface that forwards has the option by which a router is known', () => {
  const rows = [0, 1].map((forwards) => ({ iface: `vmbr${forwards}`, type: 'bridge', 'ip-forward': forwards }));
  expect(parseInterfaces(rows).map(({ options }) => options)).toEqual([[], ['ip-forward on']]);
});
