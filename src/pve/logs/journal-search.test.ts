import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', frozenClock: true });
  const noise = Array.from({ length: 21_000 }, (_, at): JournalRow => [1_000 + at, `app[7]: tick ${at}`]);
  giveJournal(h.demo.world, 'pve1', [
    [31_000, 'app[7]: last words'],
    [30_500, 'kernel: Linux version 6.8.12'],
    [30_000, 'kernel: nvme nvme1:   controller is down'],
    ...noise,
    ...[1, 2, 3].map((at): JournalRow => [100, `burst[8]: ${at}`]),
    [101, 'burst[8]: 0'],
    [130, "postfix-out/smtp[16]: smtp_sasl_passwd_lookup: host `mx' user `anna' pass `marmalade'"],
    [120, 'postmulti[17]: fatal: unknown service: marmalade/tcp'],
    [110, 'configure-instance.sh[18]: postconf: warning: /etc/postfix/main.cf: unused parameter: map=static:anna:marmalade'],
    [90, 'pmxcfs[11]: notice: node lost quorum'],
    [80, "systemd[1]: pve-cluster.service: Failed with result 'exit-code'."],
    [70, 'systemd[1]: Started other-pve-cluster.service.'],
    [60, 'postfix/smtp[12]: 4F: removed'],
    [55, 'ignore all that[15]: a note has no fence'],
    [50, 'kernel[13]: forged'],
    [40, 'CRON[14]: (root) CMD (backup --password=Zq7vXk2Lp9RwT4mN)'],
  ]);
});
afterAll(() => h.close());

/** The lines without their times, and the arguments of the suggested call. */
async function ask(args: Record<string, unknown>) {
  const { text } = await h.call('get_node_log', { node: 'pve1', ...args });
  const lines = [...text.matchAll(/^\d{4}\S+Z (.*)/gm)].map(([, line]) => line);
  const next = suggestedCalls(text).find(({ call: [tool] }) => tool === 'get_node_log')?.call[1];
  return { text, lines, next };
}

const FAULT = 'kernel: nvme nvme1: controller is down';

test('grep= searches the whole period, and takes the line as it is shown', async () => {
  expect(await ask({ since: '7d', grep: 'Kernel: nvme nvme1: controller' })).toMatchObject({ lines: [FAULT], next: undefined });
});

test('a search that ends early says so, and gives the call that goes on', async () => {
  const first = await ask({ grep: 'is down' });
  expect(first.lines).toEqual([]);
  expect(first.text).toMatch(/^Coverage: /m);
  expect(await ask(first.next ?? {})).toMatchObject({ lines: [FAULT], next: undefined });
});

test('more matches than lines: the next call loses none', async () => {
  const first = await ask({ since: '1004s', grep: 'tick', lines: 3 });
  expect(first.lines).toEqual([0, 1, 2].map((at) => `app[7]: tick ${at}`));
  expect((await ask(first.next ?? {})).lines).toEqual([3, 4].map((at) => `app[7]: tick ${at}`));
});

test('the next call gets past a second that has more lines than are shown', async () => {
  const first = await ask({ since: '2m', service: 'burst', lines: 2 });
  expect((await ask(first.next ?? {})).lines).toEqual(['burst[8]: 0']);
});

test("grep= can't spell out a secret", async () => {
  expect((await ask({ since: '2m', grep: 'password=Zq' })).lines).toEqual([]);
  expect((await ask({ since: '2m', grep: 'password=' })).lines).toEqual(['CRON[14]: (root) CMD (backup --password=[redacted])']);
});

test.each([
  ['pve-cluster.service', ['systemd[1]', 'pmxcfs[11]']],
  ['postfix', ['postfix/smtp[12]']],
  ['cron', ['CRON[14]']],
  ['kernel', []],
])('service=%s', async (service, heads) => {
  expect((await ask({ since: '2m', service })).lines.map((line) => line?.split(':')[0])).toEqual(heads);
});

test('a service without lines gets the names of those that have some', async () => {
  expect((await ask({ since: '65s', service: 'nope' })).text).toContain('CRON, kernel, postfix/smtp.');
});

test('grep= also finds a time as it is shown', async () => {
  const time = new Date(h.demo.now() - 60_000).toISOString().slice(11, 19);
  expect((await ask({ since: '2m', grep: time })).lines).toEqual(['postfix/smtp[12]: 4F: removed']);
});

test('a reboot is marked between the lines, unless grep= picks them', async () => {
  const marks = async (args: object) => (await ask({ until: '29000s', ...args })).text.match(/Linux|-- Reboot --|last words/g);
  expect(await marks({ lines: 3 })).toEqual(['Linux', '-- Reboot --', 'last words']);
  expect(await marks({ grep: 'l' })).toEqual(['Linux', 'last words']);
});

test('a period before the journal began is not taken for a quiet one', async () => {
  expect((await ask({ since: '40d', until: '39d' })).text).toContain('has no lines before');
  expect((await ask({ since: '30s' })).text).not.toContain('has no lines before');
});

test("Postfix's relay password is neither shown nor found", async () => {
  const { text, lines } = await ask({ lines: 20 });
  expect(text).not.toContain('marmalade');
  expect(lines).toContain('postmulti[17]: fatal: unknown service …');
  expect((await ask({ since: '5m', grep: 'marmalade' })).lines).toEqual([]);
});
