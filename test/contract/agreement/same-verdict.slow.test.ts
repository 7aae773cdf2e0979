/** Puts the demo cluster into unusual states and checks that all tools reach the same conclusion about each one. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../support/harness.ts';

type Row = Record<string, unknown>;

let h: Harness;
beforeEach(async () => {
  h = await openHarness({ frozenClock: true, role: 'full' });
});
afterEach(() => h.close());

function change<T = Row[]>(match: RegExp, edit: (data: T) => unknown): void {
  h.demo.faults.add({
    kind: 'changed',
    match,
    change: ({ body = '' }) => ({ body: JSON.stringify({ data: edit(JSON.parse(body).data) }) }),
  });
}

const ask = async (tool: string, args: Row = {}) => (await h.call(tool, args)).text;
const findings = (...check: string[]) => ask('check_health', { check });

test.each(['io-error', 'internal-error', 'guest-panicked'])('a VM in state %s counts as paused', async (status) => {
  change(/\/cluster\/resources$/, (rows) => rows.map((row) => (row['vmid'] === 115 ? { ...row, status } : row)));
  change<Row>(/\/qemu\/115\/status\/current$/, (live) => ({ ...live, qmpstatus: status }));
  expect(await findings('G02')).toContain('115 oversized');
  expect(await ask('list_guests', { status: 'paused' })).toMatch(/^115\t/m);
  expect(await ask('search_inventory', { depends_on: 'node:pve1' })).toMatch(/\t115\t.*\twould be down/);
});

test('a snapshot is not stuck while its task is running', async () => {
  expect(await findings('G13')).toContain('109 stuck-snapshot');
  const upid = 'UPID:pve1:00000001:00000001:6B0D6000:qmsnapshot:109:root@pam:';
  change(/\/cluster\/tasks$/, (rows) => [{ upid, node: 'pve1', type: 'qmsnapshot', id: '109', starttime: 0x6b0d6000 }, ...rows]);
  expect(await findings('G01', 'G13')).not.toContain('109 stuck-snapshot');
  expect(await ask('list_snapshots', { vmid: 109 })).toContain('2 unfinished');
});

test('a security group can drop traffic that the policy accepts', async () => {
  change(/\/cluster\/firewall\/options$/, () => ({ enable: 1, policy_in: 'ACCEPT' }));
  change(/\/cluster\/firewall\/rules$/, () => [{ pos: 0, enable: 1, type: 'group', action: 'strict' }]);
  expect(await findings('F07')).toContain('except for what group strict drops');
});

test('a certificate with 29.8 days left expires within 30 days', async () => {
  const notafter = Math.round(h.demo.world.now / 1000 + 29.8 * 86_400);
  change(/\/certificates\/info$/, (rows) => rows.map((row) => ({ ...row, notafter })));
  expect(await findings('C01')).toContain('PVE-C01');
  expect(await ask('list_certificates')).toMatch(/^\S+\.pem on .* expires in /);
});

test('HA needs no master if all its resources are ignored', async () => {
  change(/\/ha\/status\/current$/, () => [{ type: 'service', sid: 'vm:100', node: 'pve1', state: 'ignored' }]);
  expect(await ask('get_ha_status')).toContain('HA is not in use');
  expect(await findings('H05', 'H06', 'H12')).not.toContain('PVE-H');
});

test.each([
  [45, 60, true],
  [20, 15, false],
  [30.2, 30, false],
])('a certificate with %d days left, and a warning at %i days, expires soon: %s', async (left, days, soon) => {
  const notafter = Math.round(h.demo.now() / 1000 + left * 86_400);
  change(/\/certificates\/info$/, (rows) => rows.map((row) => ({ ...row, notafter })));
  const health = { ignore: [], thresholds: { 'certificate-warning': days } };
  const own = await openHarness({ demo: h.demo, settings: { health } });
  expect((await own.call('check_health', { check: ['C01'] })).text.includes('PVE-C01')).toBe(soon);
  expect((await own.call('list_certificates')).text).toMatch(
    soon ? /^\S+\.pem on .* expires in / : `No certificate expires within ${days} days`,
  );
  await own.close();
});

test.each([
  [500, 'QEMU guest agent is not running', true],
  [596, 'Connection timed out', false],
])('after %i %s, the guest agent is blamed: %s', async (status, reason, blamed) => {
  h.demo.faults.add({ kind: 'changed', match: /\/100\/agent\//, change: () => ({ status, reason, body: '{"data":null}' }) });
  expect(await ask('get_guest', { vmid: 100 })).toContain(`agent: ${blamed ? 'not responding' : 'enabled'}`);
  const { text } = await h.as('full').call('check_health', { vmid: 100, check: ['G14'] });
  expect(text.includes('Guest agent enabled but not responding')).toBe(blamed);
});

test.each([
  [{ proto: 'tcp', dport: '22' }, true],
  [{ proto: 'tcp', dport: 'ssh' }, true],
  [{ proto: '6', dport: '1:1024' }, true],
  [{ proto: 'tcp' }, true],
  [{ proto: 'tcp', dport: '80:443' }, false],
  [{ proto: 'udp', dport: '1:500' }, false],
])('a rule that accepts %j opens SSH to everyone: %s', async (ports, open) => {
  change(/\/100\/firewall\/rules$/, () => [{ pos: 0, enable: 1, type: 'in', action: 'ACCEPT', ...ports }]);
  const path = await ask('explain_firewall_path', { vmid: 100, source: '198.18.0.1', port: 22 });
  expect(path).toContain(`on pve1 is ${open ? 'allowed' : 'blocked'}`);
  expect((await ask('check_health', { vmid: 100, check: ['F12'] })).includes('PVE-F12')).toBe(open);
});

test('an HA rule that is ignored because of errors has no effect when a node fails', async () => {
  expect(await findings('H08')).toContain('rule web-again');
  expect(await ask('search_inventory', { depends_on: 'node:pve2' })).toMatch(/\tweb-again\t.*no effect: the rule is ignored/);
});

test('IPMI counts as an admin service over UDP', async () => {
  change(/\/100\/firewall\/rules$/, () => [{ pos: 0, enable: 1, type: 'in', action: 'ACCEPT', proto: 'udp', dport: '600:700' }]);
  expect(await ask('check_health', { vmid: 100, check: ['F12'] })).toContain('port 623 from anywhere');
});

test.each([
  ['get_metrics', { storage: 'old-smb' }],
  ['check_capacity', { storage: 'old-smb' }],
  ['list_storage_content', { storage: 'old-smb' }],
  ['search_inventory', { depends_on: 'storage:old-smb' }],
  ['search_inventory', { query: 'old-smb' }],
  ['review_access', { on: 'old-smb' }],
])('%s %j knows that a disabled storage exists', async (tool, args) => {
  expect(await ask(tool, args)).toMatch(/old-smb.*disabled|can make changes on \/storage\/old-smb/);
});
