import { expect, test } from 'vitest';
import { redactPve } from '../../../test/support/redact-pve.ts';
import { isPlainSetting } from './endpoint-rules.ts';

/** The test secret is an ordinary word, so it can only be recognised by the name of its field. */
const SECRET = 'sunflower';

/** Sample responses, each with a secret in a place where the endpoint can return one. */
const ANSWERS: readonly (readonly [path: string, data: unknown])[] = [
  ['/nodes/{node}/qemu/{vmid}/agent/file-read', { content: SECRET }],
  ['/nodes/{node}/qemu/{vmid}/agent/exec-status', { 'out-data': SECRET }],
  ['/nodes/{node}/qemu/{vmid}/agent/exec-status', { 'err-data': SECRET }],
  ['/nodes/{node}/qemu/{vmid}/cloudinit/dump', `users:\n  - passwd: ${SECRET}`],
  ['/nodes/{node}/vzdump/extractconfig', `cipassword: ${SECRET}`],
  ['/nodes/{node}/tasks/{upid}/status', { exitstatus: `command 'ipmitool -P ${SECRET}' failed` }],
  ['/nodes/{node}/ceph/config', `key = ${SECRET}`],
  ['/storage', [{ key: SECRET }]],
  ['/storage', [{ options: `username=x,password=${SECRET}` }]],
  ['/storage/{storage}', { key: SECRET }],
  ['/storage/{storage}', { options: `username=x,password=${SECRET}` }],
  ['/cluster/metrics/server/{id}', { token: SECRET }],
  ['/access/domains/{realm}', { 'client-key': SECRET }],
  ['/access/users', [{ keys: SECRET }]],
  ['/access/users/{userid}', { keys: SECRET }],
  ['/cluster/sdn/ipams', [{ key: SECRET }]],
  ['/cluster/sdn/ipams/{ipam}', { key: SECRET }],
  ['/cluster/sdn/dns', [{ key: SECRET }]],
  ['/cluster/sdn/dns/{dns}', { key: SECRET }],
  ['/cluster/sdn/dry-run', { 'frr-diff': `+ neighbor 10.0.0.1 password ${SECRET}` }],
  ['/cluster/sdn/dry-run', { 'interfaces-diff': `+ wpa-psk ${SECRET}` }],
  ['/cluster/notifications/endpoints/webhook/{name}', { body: SECRET }],
  ['/cluster/acme/plugins', [{ key: SECRET }]],
  ['/cluster/acme/plugins/{id}', { key: SECRET }],
  ['/cluster/acme/account/{name}', { key: SECRET }],
  ['/cluster/tasks', [{ status: `login failed: password=${SECRET}` }]],
  ['/nodes/{node}/tasks', [{ status: `login failed: password=${SECRET}` }]],
  ['/nodes/{node}/tasks/{upid}/status', { exitstatus: `login failed: password=${SECRET}` }],
  ['/nodes/{node}/network', [{ options: `wpa-psk ${SECRET}` }]],
  ['/nodes/{node}/network/{iface}', { options6: `wpa-psk ${SECRET}` }],
  ['/nodes/{node}/network/{iface}', { comments: `wpa-psk ${SECRET}` }],
  ['/nodes/{node}/network/{iface}', { comments6: `wpa-psk ${SECRET}` }],
  ['/nodes/{node}/subscription', { key: `pve4p-${SECRET}` }],
  ['/nodes/{node}/subscription', { signature: SECRET }],
  ['/nodes/{node}/ceph/cfg/raw', `[client]\n  rgw_keystone_admin_password = ${SECRET}`],
  ['/nodes/{node}/ceph/config', `[client]\n  rgw_keystone_admin_password = ${SECRET}`],
  ['/nodes/{node}/ceph/cfg/db', [{ name: 'mgr/dashboard/key', value: SECRET }]],
  ['/nodes/{node}/ceph/configdb', [{ name: 'mgr/dashboard/crt', value: SECRET }]],
  ['/nodes/{node}/ceph/cfg/value', [{ name: 'mgr/dashboard/key', value: SECRET }]],
  ['/nodes/{node}/report', `anything ${SECRET}`],
];

test.each(ANSWERS)('%s: the secret in %j is hidden', (path, data) => {
  const { value, redacted } = redactPve(path, { data });
  expect(JSON.stringify(value)).not.toContain(SECRET);
  expect(redacted).toBeGreaterThan(0);
});

test('a certificate is left out', () => {
  expect(redactPve('/nodes/{node}/certificates/info', { data: [{ pem: SECRET }] }).value).toEqual({ data: [{}] });
});

test('package changelogs and permission paths are shown unchanged', () => {
  const changes = 'apt (2.6) unstable; urgency=medium * password=none is refused';
  expect(redactPve('/nodes/{node}/apt/changelog', { data: changes })).toMatchObject({ value: { data: changes }, redacted: 0 });
  const paths = { '/access/secret': { 'VM.Audit': 1 } };
  expect(redactPve('/access/permissions', { data: paths })).toMatchObject({ value: { data: paths }, redacted: 0 });
});

test.each([
  ...['memory', 'net0', 'nameserver', 'keyboard', 'prune-backups'].map((name) => [name, true] as const),
  ...['cipassword', 'api_key', 'args', 'env', 'description', 'notes-template', 'tfa'].map((name) => [name, false] as const),
])('whether %s is a plain setting', (name, isPlain) => {
  expect(isPlainSetting(name)).toBe(isPlain);
});
