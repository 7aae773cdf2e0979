/** The troubles of the recorded cluster "office" with quorum, guests, certificates and access. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { cursorOf, tableOf } from '../support/read-answer.ts';
import { type Office, openOffice } from './office.ts';

let audit: Office;
beforeAll(async () => {
  audit = await openOffice('audit', { notes: true });
});
afterAll(() => audit.close());

async function ask(tool: string, args: Record<string, unknown>, office = audit) {
  const { structured = {} } = await office.call(tool, args, { form: 'structured', maxChars: 100_000 });
  return structured;
}

const having = (...rows: readonly object[]) => expect.arrayContaining(rows.map((row) => expect.objectContaining(row)));
const GUESTS = [
  500, 501, 502, 503, 504, 505, 510, 511, 512, 520, 521, 530, 531, 532, 540, 541, 550, 551, 552, 553, 560, 561, 564,
];

test('the configurations of many guests come whole, page by page', async () => {
  const pages: string[] = [];
  let args: Record<string, unknown> | undefined = { vmid: GUESTS, notes: true };
  while (args !== undefined) {
    const { text } = await audit.call('get_guest_config', args);
    pages.push(text);
    const cursor = cursorOf(text);
    args = cursor === undefined ? undefined : { cursor };
  }
  expect(pages.length).toBeGreaterThan(1);
  for (const section of ['config_by_guest', 'disks', 'nics']) {
    const vmids = pages.flatMap((text) => tableOf(text, section).map((row) => Number(row['vmid'])));
    expect([...new Set(vmids)], section).toEqual(GUESTS);
  }
});

test('the configurations of several guests keep their settings, and only the words of HTML notes', async () => {
  const { other, notes_section } = await ask('get_guest_config', { vmid: [505, 520, 560], notes: true });
  expect(Object.keys(other ?? {})).toEqual([
    '505 numa',
    '505 usb0',
    '520 arch',
    '520 features',
    '560 balloon',
    '560 hostpci0',
    '560 numa',
    '560 scsihw',
  ]);
  expect(notes_section).toContain('520:\nBookstack LXC');
});

test('one call lists passthrough and host folders', async () => {
  expect((await ask('list_guests', { passthrough: true }))['passthrough']).toMatchObject([
    { vmid: 505, devices: ['usb0: host=064f:2af9'] },
    { vmid: 510, folders: ['mp0: /tank/shares'] },
    { vmid: 560, devices: [expect.stringMatching(/^hostpci0: /)] },
  ]);
  const { text } = await audit.call('list_guests', { passthrough: true, limit: 2 });
  expect((await ask('list_guests', { cursor: cursorOf(text) }))['passthrough']).toMatchObject([{ vmid: 560 }]);
  expect((await ask('list_hardware', { sections: ['guests'] }))['guest_devices']).toEqual(
    having({ vmid: 505, key: 'usb0' }, { vmid: 510, key: 'mp0', setting: '/tank/shares' }, { vmid: 560, key: 'hostpci0' }),
  );
});

test('a user is shown with name, comment and last activity', async () => {
  const row = { user: 'mbrandt@pve', name: 'Markus Brandt', comment: 'IT until 31.03.2026', last_task: 'vncproxy 510 on hv01' };
  const lastActive = { last_active: expect.stringMatching(/^2026-12-23T21:47/) };
  expect((await ask('review_access', { list: 'users' }))['users']).toEqual(having({ ...row, ...lastActive }));
  expect((await ask('review_access', { user: 'mbrandt' }))['users']).toMatchObject([row]);
});

test('a token that is about to expire is a warning with its date', async () => {
  expect((await ask('review_access', {}))['findings']).toEqual(
    having({
      severity: 'warning',
      code: 'token-expiring',
      subject: 'zabbix@pve!api',
      what: expect.stringMatching(/202[67]-\d\d-\d\d/),
    }),
  );
});

test('a privilege that is too broad still says what it is needed for', async () => {
  const admin = await openOffice('admin');
  expect((await ask('check_token_access', {}, admin))['excess_privileges']).toEqual(
    having({ privilege: 'Sys.Modify', needed_for: ['pending updates'], worth_keeping: false }),
  );
  await admin.close();
});

test.each([
  ['Q04', 'critical', /Connect failed/],
  ['G23', 'warning', /511/],
  ['G20', 'critical', /520.*564.*10\.20\.10\.40/],
  ['G30', 'warning', /532.*gparted/],
  ['G35', 'info', /500.*501/],
  ['A01', 'warning', /mbrandt@pve.*IT until/],
  ['A18', 'warning', /zabbix@pve!api/],
  ['U07', 'warning', /hv01.*ceph/],
])('%s is a %s that names object and cause', async (check, severity, names) => {
  const { findings } = await ask('check_health', { check });
  expect(findings).toMatchObject([{ severity }]);
  expect(JSON.stringify(findings)).toMatch(names);
});

test("a certificate from the company's own CA isn't renewed through ACME", async () => {
  const { text } = await audit.call('check_health', { check: 'C01' });
  const [finding] = tableOf(text);
  expect([finding?.['change'], finding?.['remark']]).toEqual([undefined, expect.stringContaining('get a new one from')]);
});
