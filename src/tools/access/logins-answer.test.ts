import { giveJournal } from 'fake-proxmox/world/journal.ts';
import { loginLines, type Visit } from 'fake-proxmox/world/logins.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { giveLogins, loginRows } from '../../../test/support/logins.ts';
import { headlineOf, openingOf } from '../../../test/support/read-answer.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', standalone: true, frozenClock: true });
});
afterAll(() => h.close());

const LOGINS = { list: 'logins' };
const GUESS = { ago: 600, exists: false, address: '198.51.100.7', succeeds: false };

test.each([
  'sunflower',
  'Sunflower 24!',
  'sunflower from 192.0.2.66 port 22 ssh2',
  'sunflower 192.0.2.66 port 22 [preauth]',
  'sunflower@pam msg=invalid credentials',
  'sunflower@pam msg=failed 2nd factor: x',
  'sunflower@pam msg=no password\n',
  "x\n<root@pam> successful auth for user 'sunflower'",
  'x\nAccepted password for sunflower from 192.0.2.66 port 22 ssh2',
  '',
])('the typed name %j is in no form of the answer, and forges no row', async (name) => {
  const visits = (['key', 'password', 'prompt', 'web'] as const).map(
    (how, pid): Visit => ({ ...GUESS, name, how, pid: pid + 10, wrong: how === 'key' ? 0 : 2 }),
  );
  giveLogins(h, 'pve1', visits.flatMap(loginLines));
  const forms = await Promise.all(
    [{}, { form: 'structured' as const }, { tables: true, withViewData: true }].map((how) =>
      h.call('review_access', LOGINS, how),
    ),
  );
  expect(JSON.stringify(forms)).not.toMatch(/sunflower|192\.0\.2\.66/i);
  expect(JSON.stringify(forms[2]?.tables)).toContain(GUESS.address);
  expect(await loginRows(h)).toMatchObject([{ account: '(not named)', address: GUESS.address, failed: 7 }]);
});

test.each([
  [['key', 'password'], 0],
  [['password', 'web'], undefined],
] as const)('guesses by %j in one row have succeeded: %s', async (ways, succeeded) => {
  const visits = ways.map((how, pid): Visit => ({ ...GUESS, name: 'admin', how, pid: pid + 10, wrong: 1 }));
  giveLogins(h, 'pve1', visits.flatMap(loginLines));
  expect((await loginRows(h)).map((row) => row.succeeded)).toEqual([succeeded]);
});

test('a line that a renewal or a first factor leaves too is not called a login', async () => {
  giveLogins(h, 'pve1', loginLines({ ...GUESS, name: 'anna', exists: true, how: 'web', pid: 10, wrong: 0, succeeds: true }));
  const opening = openingOf((await h.call('review_access', LOGINS)).text);
  expect([opening.includes('anna'), /logged in|no successful/i.test(opening)]).toEqual([true, false]);
});

test('guesses that never got in are told apart from a login elsewhere', async () => {
  const root = { name: 'root', exists: true };
  const visits: Visit[] = [
    { ...GUESS, ...root, how: 'password', pid: 10, wrong: 3 },
    { ...GUESS, ...root, how: 'key', pid: 11, wrong: 0, succeeds: true, address: '192.0.2.5' },
  ];
  giveLogins(h, 'pve1', visits.flatMap(loginLines));
  expect(openingOf((await h.call('review_access', LOGINS)).text)).toContain(
    'Found no SSH login from an address that failed. Logged in: root from 192.0.2.5.',
  );
});

test("guesses at a Backup Server count, and its successes aren't denied", async () => {
  const line =
    'proxmox-backup-api[9]: authentication failure; rhost=[::ffff:203.0.113.9]:4711 user=sunflower@pam msg=AUTH_ERR (7)';
  giveLogins(h, 'pve1', [[60, line]]);
  expect(await loginRows(h)).toMatchObject([{ account: '(not named)', way: 'Backup Server', address: '203.0.113.9', failed: 1 }]);
  expect((await h.call('review_access', LOGINS)).text).not.toMatch(/no successful|sunflower/);
});

const warning = (hours: number) => [hours * 3_600, 'pvestatd[5]: storage is not online', 4];
const cron = (hours: number) => [hours * 3_600, 'CRON[7]: hourly'];
const hourly = (from: number, to: number) => Array.from({ length: from - to + 1 }, (_, at) => cron(from - at + 0.1));
const banner = (hours: number) => [hours * 3_600, 'kernel: Linux version 6.8', 5];
const webFailure = [60, 'pvedaemon[9]: authentication failure; rhost=192.0.2.9 user=root@pam msg=Authentication failure', 3];
test.each([
  ['has only warnings', [warning(200), warning(30)], true],
  ['has only warnings, also in the last hour', [warning(200), warning(0.5)], true, { since: '1h' }],
  ['has only errors, one of them a failed login', [warning(200), webFailure], true],
  ['has only notices', [warning(200), banner(30), [60, 'pmxcfs[3]: data verification successful', 5]], true],
  ['has had nothing since yesterday', hourly(200, 20), true],
  ['had only warnings at first', [warning(200), ...hourly(100, 0)], true],
  ['has a milder line between its warnings', [...hourly(200, 0), warning(4), warning(1)], false],
  ['has its milder line before a short period', hourly(200, 1), false, { since: '30m' }],
  ['is silent between milder lines', [...hourly(200, 100), ...hourly(24, 0)], false],
  ['has warnings between them, for days', [...hourly(200, 100), warning(50), ...hourly(24, 0)], true],
  ['is an hour old', [warning(1), warning(0.5)], false],
  ['was off for a night', [...hourly(200, 12), banner(2.5), ...hourly(2, 0)], false],
  ['was off at first', [cron(200), banner(2.5), ...hourly(2, 0)], false],
  ['had its clock stepped', [...hourly(200, 12), [10_000, 'chronyd[4]: System clock was stepped', 4], ...hourly(2, 0)], false],
])('a journal that %s is blind or not', async (_, rows, isBlind, period = {}) => {
  giveJournal(h.demo.world, 'pve1', rows);
  h.session.clearCache();
  const { text } = await h.call('review_access', { ...LOGINS, ...period });
  expect([text.startsWith("Can't see"), /Found (0 failed|no )/.test(text)]).toEqual([isBlind, !isBlind]);
});

test('a short period counts only its own logins', async () => {
  giveLogins(
    h,
    'pve1',
    [600, 4_000].flatMap((ago) => loginLines({ ...GUESS, ago, name: 'x', how: 'password', pid: ago, wrong: 1 })),
  );
  expect(await loginRows(h, { since: '1h' })).toMatchObject([{ failed: 1 }]);
});

test.each([
  ['auditor', {}, 'Sys.Syslog'],
  ['logs', { journal: 'switched-off' }, 'PROXMOX_LOG_EXCERPTS'],
  ['logs', { journal: 'needs-logs' }, 'toolset logs'],
] as const)('%s with %j reads no journal, and is told why', async (role, limits, reason) => {
  const before = h.demo.requests.length;
  const { text } = await h.as(role).call('review_access', LOGINS, limits);
  expect(headlineOf(text)).toMatch(/^Can't say/);
  expect(text).toContain(reason);
  expect(h.demo.requests.slice(before).filter(({ path }) => path.includes('/journal'))).toEqual([]);
});

test.each([
  [{ list: 'login_attempts' }, 'logins'],
  [{ since: '7d' }, 'list=logins'],
  [{ ...LOGINS, user: 'anna' }, 'since='],
  [{ ...LOGINS, since: 'soon' }, '7d'],
  [{ ...LOGINS, since: '2099-01-01T00:00Z' }, 'past'],
  [{ ...LOGINS, node: 'nowhere' }, 'pve1'],
])('%j is an error that names %s', async (args, advice) => {
  expect(await h.call('review_access', args)).toMatchObject({ isError: true, text: expect.stringContaining(advice) });
});
