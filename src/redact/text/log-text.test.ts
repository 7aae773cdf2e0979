import { expect, test } from 'vitest';
import { filled } from '../../../test/support/log-samples.ts';
import { journalMessages, redactPve } from '../../../test/support/redact-pve.ts';
import { redaction as backupServer } from '../../pbs/api/redaction-rules.ts';
import { redaction as cluster } from '../../pve/api/redaction-rules.ts';
import { redactResponse } from '../redact-response.ts';
import { scrubLogText } from './log-text.ts';

const KEY = filled('{uuid}', 1);
const PING = `curl https://ping.example.org/${KEY} failed`;

test.each([
  [cluster, '/cluster/log', [{ msg: PING }]],
  [cluster, '/cluster/tasks', [{ status: PING }]],
  [cluster, '/nodes/{node}/ceph/log', [{ t: PING }]],
  [cluster, '/nodes/{node}/firewall/log', [{ t: PING }]],
  [cluster, '/nodes/{node}/lxc/{vmid}/firewall/log', [{ t: PING }]],
  [cluster, '/nodes/{node}/replication', [{ error: PING }]],
  [cluster, '/nodes/{node}/replication/{id}/log', [{ t: PING }]],
  [cluster, '/nodes/{node}/tasks', [{ status: PING }]],
  [cluster, '/nodes/{node}/tasks/{upid}/status', { exitstatus: PING }],
  [cluster, '/nodes/{node}/tasks/{upid}/log', [{ t: PING }]],
  [backupServer, '/nodes/localhost/tasks', [{ status: PING }]],
  [backupServer, '/nodes/localhost/tasks/{upid}/log', [{ t: PING }]],
  [backupServer, '/nodes/localhost/tasks/{upid}/status', { exitstatus: PING }],
  ...['/admin/gc', '/admin/prune', '/admin/sync', '/admin/verify', '/tape/backup'].map((path) => [
    backupServer,
    path,
    [{ 'last-run-state': PING }],
  ]),
])('case %#: log text is judged by its look', (rules, path, data) => {
  const shown = JSON.stringify(redactResponse(rules, path, { data }).value.data);
  expect(shown).toBe(JSON.stringify(data).replace(KEY, '[redacted]'));
});

function notes(description: string): unknown {
  return redactPve('/nodes/{node}/qemu/{vmid}/config', { data: { description } }).value.data;
}

test("a link in a guest's notes stays whole until they are shown", () => {
  expect(notes(PING)).toEqual({ description: PING });
});

const SIGNATURE = filled('{b62:30}+{b62:30}/{b62:30}==', 1);
const TICKET = `PVE:root@pam:6753A1F2::${SIGNATURE}`;

test.each([
  encodeURIComponent(TICKET),
  encodeURIComponent(encodeURIComponent(`PVEVNC:6753A1F2::${SIGNATURE}`)),
  encodeURIComponent(TICKET).replace(/%../g, (code) => code.toLowerCase()),
  Buffer.from(TICKET).toString('hex').replace(/../g, '%$&'),
  TICKET.replaceAll(':', '\\u003a').replaceAll('+', '\\u002b').replaceAll('/', '\\/'),
  TICKET.replaceAll(':', '&#58;').replaceAll('+', '&#43;'),
  Buffer.from(TICKET).toString('base64'),
  Buffer.from(`c=${TICKET}`).toString('base64url'),
  Buffer.from(TICKET).toString('hex'),
  `PBS:sync@pbs!far:6753A1F2::${SIGNATURE}`,
])('a ticket is hidden in any text: %s', (ticket) => {
  expect(notes(`was ${ticket} once`)).toEqual({ description: 'was [redacted] once' });
});

test.each([
  ['args: -object secret,id=s,data=owl\ncores: 2', 'args: -object secret,id=s,data=[redacted]\ncores: 2'],
  ["qm set 100 --args '-append owl' --cores 2", "qm set 100 --args '-append [redacted]' --cores 2"],
  ['update VM 100: -args -cpu host owl -cores 2', 'update VM 100: -args -cpu host [redacted] -cores 2'],
  ['args: -no-hpet -append owl', 'args: -no-hpet -append [redacted]'],
  ["command 'qm set 100 --args -append owl' failed: locked", "command 'qm set 100 --args -append [redacted]' failed: locked"],
  ['args:  -D /tmp/q.log -append owl', 'args:  -D [redacted] -append [redacted]'],
  ["qm set 100 '--args' '-append owl'", "qm set 100 '--args' '-append [redacted]'"],
  ['{"key":"args","value":"-append owl"}', '{"key":"args","value":"-append [redacted]"}'],
  ['│ args    │ -append owl │', '│ args    │ -append [redacted]'],
  ['bad args: --storage nas', 'bad args: --storage nas'],
])("a VM's args are judged wherever they are quoted: %j", (text, description) => {
  expect(notes(text)).toEqual({ description });
});

test('a logged change of smbios1 shows what the setting itself would', () => {
  const logged = (serial: string) => `update VM 100: -smbios1 base64=1,serial=${btoa(serial)} -cores 2`;
  const shown = (msg: string) => redactPve('/cluster/log', { data: [{ msg }] }).value.data;
  expect(shown(logged('ds=nocloud;s=http://seed/?owl'))).toEqual([
    { msg: 'update VM 100: -smbios1 base64=1,serial=[redacted] -cores 2' },
  ]);
  expect(shown(logged('ds=nocloud;h=web1'))).toEqual([{ msg: logged('ds=nocloud;h=web1') }]);
});

test('of a huge line, only the start and the end are kept, and no part of a secret at either cut', () => {
  const line = `start ${'x --password nightowl '.repeat(100_000)}failed: no space left`;
  for (const shift of ['', 'a', 'abcdefg', 'abcdefghijklmn']) {
    const shown = journalMessages([`${shift}${line}${shift}`]).join();
    expect(shown.length).toBeLessThan(40_000);
    expect(shown).toMatch(/start x .* left out\] .*failed: no space left/);
    expect(shown).not.toMatch(/nig|owl/);
  }
});

test.each([
  ['tool -pw marmalade failed', 'tool -pw [redacted] failed'],
  ['tool --pin 482913 failed', 'tool --pin [redacted] failed'],
  ['bindpw=marmalade rejected', 'bindpw=[redacted] rejected'],
  ['rootpw: marmalade', 'rootpw: [redacted]'],
  ['bad header Cookie: lang=en; other=marmalade (too long)', 'bad header Cookie: [redacted] (too long)'],
  ['mounting //anna:marmalade@nas/share: No route to host', 'mounting //[redacted]@nas/share: No route to host'],
  ['proxy anna:marmalade@proxy.example:3128 refused', 'proxy [redacted]@proxy.example:3128 refused'],
  ["open 'rbd:pool/a:key=marmalade:id=admin': failed", "open 'rbd:pool/a:key=[redacted]:id=admin': failed"],
])('%s loses its password and nothing else', (line, shown) => {
  expect(scrubLogText(line).text).toBe(shown);
});

test.each([
  'tool --pin 6.14.8-2-pve failed',
  '..TIMER: vector=0x30 apic1=0 pin1=2',
  'mounting //nas:445/anna@home failed',
  'cannot destroy local-zfs:vm-100-disk-0@daily: dataset is busy',
  'open rbd:pool/a:id=admin:keyring=/etc/pve/priv/ceph/a.keyring failed',
])('%s only resembles a line with a password', (line) => {
  expect(scrubLogText(line).text).toBe(line);
});
