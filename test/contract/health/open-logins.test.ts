/** review_access and check_health give a password alone the same grade. */
import { expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { reviewAccess } from '../../../src/tools/access/review-access.ts';
import { checkHealth } from '../../../src/tools/health/check-health.ts';
import { stubCall } from '../../support/stub-call.ts';

type Row = Record<string, unknown>;

const RIGHTS = { 'Sys.Audit': 1, 'SDN.Audit': 1, 'VM.Audit': 1 };
const address = (cidr: string) => ({ '/nodes/{node}/network': [{ iface: 'vmbr0', active: 1, cidr, gateway: '203.0.113.1' }] });
const RENTED: Row = {
  '/access/permissions': { '/': RIGHTS, '/access': RIGHTS, '/access/groups': RIGHTS, '/nodes/n1': RIGHTS },
  '/access/users': [{ userid: 'root@pam', enable: 1 }],
  '/access/roles': [{ roleid: 'Administrator', special: 1, privs: 'Permissions.Modify,Sys.Modify,Sys.Console' }],
  '/cluster/resources': [{ type: 'node', node: 'n1', status: 'online' }],
  '/cluster/firewall/options': {},
  '/nodes/{node}/firewall/options': {},
  ...address('203.0.113.2/24'),
};
const TERRAFORM = {
  '/access/users': [{ userid: 'tf@pve', enable: 1, 'realm-type': 'pve', tokens: [{ tokenid: 't', privsep: 0 }] }],
  '/access/acl': [{ path: '/', roleid: 'Administrator', propagate: 1, ugid: 'tf@pve', type: 'user' }],
};
const ON = { '/cluster/firewall/options': { enable: 1 } };
const OPEN_GROUP = {
  '/nodes/{node}/firewall/rules': [{ type: 'group', action: 'g' }],
  '/cluster/firewall/groups': [{ group: 'g' }],
  '/cluster/firewall/groups/{group}': [{ type: 'in', action: 'ACCEPT', source: '+dc/all' }],
  '/cluster/firewall/ipset': [{ name: 'all' }],
  '/cluster/firewall/ipset/{name}': [{ cidr: '0.0.0.0/1' }, { cidr: '128.0.0.0/1' }],
};

test.each<[string, Row, string]>([
  ['a public address', {}, 'warning'],
  ['a private one', address('192.168.1.2/24'), 'info'],
  ['a user that may have only tokens', TERRAFORM, 'info'],
  ['a public one behind the firewall', ON, 'info'],
  ["which the node's group opens to a set of everyone", { ...ON, ...OPEN_GROUP }, 'warning'],
])('%s', async (_what, changes, severity) => {
  const responses = { ...RENTED, ...changes };
  const { session } = stubCall((path) => responses[path] ?? []);
  const options = { form: 'structured', maxChars: 10_000 } as const;
  const review = await runTool(reviewAccess, {}, session, options);
  const health = await runTool(checkHealth, { check: ['A01', 'F11'] }, session, options);
  expect(review.structured?.['findings']).toContainEqual(
    expect.objectContaining({ code: 'admin-without-second-factor', severity }),
  );
  const ids = '/cluster/firewall/options' in changes ? ['PVE-A01'] : ['PVE-A01', 'PVE-F11'];
  expect(health.structured?.['findings']).toMatchObject(ids.map((id) => ({ id, severity })));
});
