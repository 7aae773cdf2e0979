import { sum } from 'd3-array';
import { entryOf, giveJournal } from 'fake-proxmox/world/journal.ts';
import { loginLines, type Visit } from 'fake-proxmox/world/logins.ts';
import { createRandom } from 'fake-proxmox/world/random.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { type HarnessOptions, openHarness } from '../../../test/support/harness.ts';
import { giveLogins, loginRows } from '../../../test/support/logins.ts';
import { cursorOf, headlineOf, linesOf, sublineOf, tableOf } from '../../../test/support/read-answer.ts';
import { openTwoDemos } from '../../../test/support/two-demos.ts';
import { isoTime } from '../../answer/units.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';

const LOGINS = { list: 'logins' };

async function open(options: HarnessOptions = {}) {
  const h = await openHarness({ role: 'logs', frozenClock: true, nodes: 2, guests: 4, ...options });
  onTestFinished(() => h.close());
  for (const { node } of h.demo.world.nodes) giveLogins(h, node, []);
  return h;
}

function guess(at: number, more: Partial<Visit> = {}): Visit {
  const address = `100.64.${at >> 8}.${at & 255}`;
  return {
    ago: 60 + at,
    pid: 1_000 + at,
    how: 'password',
    name: 'root',
    exists: true,
    address,
    wrong: 1,
    succeeds: false,
    ...more,
  };
}

/** Failures that leave one line, by their way. */
const ONE_LINE = {
  'Backup Server': (address) =>
    `proxmox-backup-api[9]: authentication failure; rhost=[${address}]:4711 user=root@pam msg=AUTH_ERR (7)`,
  'web second factor': (address) => `pvedaemon[9]: authentication failure; rhost=${address} user=anna@pve msg=failed 2nd factor`,
};

/** What a visit must add to the table, worked out from what was done and not from its lines. */
function truthOf({ how, name, exists, address, wrong, succeeds, ago }: Visit, node: string) {
  const sshWay = succeeds ? 'SSH key' : 'SSH';
  const way = { key: sshWay, password: 'SSH password', prompt: 'SSH password', web: 'web' }[how];
  const failed = how === 'key' ? Number(!succeeds) : wrong;
  if (!exists) return [{ key: `(not named) ${address}`, ago, failed, succeeded: 0, tickets: 0 }];
  const key = `${name}${how === 'web' ? '@pam' : ''} ${way} ${node}`;
  return [
    { key: `${key} ${address}`, ago, failed, succeeded: Number(succeeds && how !== 'web'), tickets: 0 },
    { key: `${key} undefined`, ago, failed: 0, succeeded: 0, tickets: Number(succeeds && how === 'web') },
  ].filter((row) => row.failed + row.succeeded + row.tickets > 0);
}

describe.each(['7.4', '9.3'] as const)('on %s', (release) => {
  test.each([1, 2, 3, 4, 5])('the rows are what the visitors did (seed %i)', async (seed) => {
    const h = await open({ release });
    const random = createRandom(seed);
    const visit = (at: number): Visit => {
      const how = random.pick(['key', 'password', 'prompt', 'web'] as const);
      const exists = random.chance(0.6);
      const succeeds = exists && random.chance(0.5);
      const name = exists ? random.pick(['root', 'anna']) : random.pick(['admin', 'two words', 'Tr0ub4dor&3', '']);
      const address = random.pick(['198.51.100.1', '198.51.100.2', '203.0.113.9', '2001:db8::7']);
      const wrong = how === 'key' ? 0 : random.int(succeeds ? 0 : 1, 5);
      return { ago: random.int(2, 8 * DAY - 2 * HOUR), pid: 1_000 + at, how, name, exists, address, wrong, succeeds };
    };
    const truth = ['pve1', 'pve2'].flatMap((node) => {
      const visits = Array.from({ length: 300 }, (_, at) => visit(at));
      const others = Array.from({ length: random.int(0, 3) }, () => ({
        ...visit(0),
        ago: random.int(2, DAY),
        way: random.pick(Object.keys(ONE_LINE)),
      }));
      giveLogins(h, node, [
        ...visits.flatMap(loginLines),
        ...others.map(({ ago, way, address }) => [ago, ONE_LINE[way](address)]),
      ]);
      const ofOthers = others.map(({ ago, way, address }) => {
        const key = way === 'Backup Server' ? `(not named) ${address}` : `anna@pve ${way} ${node} ${address}`;
        return { key, ago, failed: 1, succeeded: 0, tickets: 0 };
      });
      return [...visits.filter(({ ago }) => ago <= 7 * DAY).flatMap((done) => truthOf(done, node)), ...ofOthers];
    });
    const expected = [...groupBy(truth, ({ key }) => key)].map(([key, rows]) => {
      const times = rows.map(({ ago }) => h.demo.now() / 1000 - ago);
      const counts = (['succeeded', 'failed', 'tickets'] as const).map((count) => sum(rows.map((row) => row[count])));
      return [key, ...counts, isoTime(Math.min(...times)), isoTime(Math.max(...times))].join();
    });
    const shown = (await loginRows(h)).map(({ account, way, node, address, first, last, ...row }) => {
      const key = account === '(not named)' ? `${account} ${address}` : `${account} ${way} ${node} ${address}`;
      return [key, row.succeeded ?? 0, row.failed ?? 0, row.logins_or_renewals ?? 0, first, last].join();
    });
    expect(shown.toSorted()).toEqual(expected.toSorted());
    const { text } = await h.call('review_access', LOGINS);
    expect(sublineOf(text).startsWith('Gave the right password, but')).toBe(
      truth.some(({ key }) => key.includes('second factor')),
    );
  });

  test.each([1, 2, 3, 4, 5, 6])(
    'the first line names the nodes that kept only warnings for some days (seed %i)',
    async (seed) => {
      const h = await open({ release });
      const random = createRandom(seed);
      const warnings = Array.from({ length: 200 }, (_, back) => [back * HOUR + 9, 'pvestatd[5]: storage is not online', 4]);
      const cron = Array.from({ length: 200 }, (_, back) => [back * HOUR + 1, 'CRON[7]: hourly']);
      const blind = ['pve1', 'pve2'].filter((node) => {
        const [from, to] = random.pick([
          [0, 0],
          [0, 0],
          [0, 9 * DAY],
          [0, 2 * DAY],
          [3 * DAY, 4 * DAY],
        ]);
        const mild = [...cron, ...[1, 2, 3].flatMap((at) => loginLines(guess(at, { ago: random.int(60, 7 * DAY) })))];
        giveJournal(h.demo.world, node, [...warnings, ...mild.filter(([ago]) => ago < from || ago >= to)]);
        return to > from;
      });
      const { text } = await h.call('review_access', LOGINS);
      expect(/^Can't see all logins[^,]*/.exec(text)?.[0].match(/pve\d/g) ?? []).toEqual(blind);
      expect(text.includes('Found no successful login')).toBe(blind.length === 0);
    },
  );
});

test("the nodes' own sessions share a row, but a password from a node keeps its own", async () => {
  const h = await open();
  const [first = '', second = ''] = h.demo.world.nodes.map(({ ip }) => ip);
  const session = { how: 'key', wrong: 0, succeeds: true } as const;
  giveLogins(h, 'pve1', [guess(1, { ...session, address: second }), guess(2, { address: second })].flatMap(loginLines));
  giveLogins(h, 'pve2', loginLines(guess(3, { ...session, address: first })));
  expect(await loginRows(h)).toMatchObject([
    { address: second, way: 'SSH password', failed: 1 },
    { address: '(own nodes)', node: 'pve1, pve2', succeeded: 2 },
  ]);
});

test('thousands of addresses are folded, but not one that got in or knew the password', async () => {
  const h = await open();
  const visits = Array.from({ length: 3_000 }, (_, at) => guess(at, { wrong: at < 10 ? 3 : 1, succeeds: at === 2_000 }));
  const secondFactor = 'pvedaemon[9]: authentication failure; rhost=::ffff:203.0.113.9 user=anna@pve msg=failed 2nd factor';
  giveLogins(h, 'pve1', [...visits.flatMap(loginLines), [5, secondFactor]]);
  expect((await loginRows(h)).map(({ address, failed }) => [address, failed])).toEqual([
    ['203.0.113.9', 1],
    ['100.64.7.208', 1],
    ['(2989 other addresses)', 2_989],
    ...visits.slice(0, 10).map(({ address }) => [address, 3]),
  ]);
  expect(sublineOf((await h.call('review_access', LOGINS)).text)).toMatch(
    /^Gave[^.]*: anna@pve from 203.0.113.9\. Failed, but also logged in over SSH: root from 100.64.7.208/,
  );
});

test('a cursor leads through all rows', async () => {
  const h = await open();
  giveLogins(
    h,
    'pve1',
    [1, 2, 3].flatMap((at) => loginLines(guess(at))),
  );
  const first = (await h.call('review_access', { ...LOGINS, limit: 2 })).text;
  const second = (await h.call('review_access', { ...LOGINS, cursor: cursorOf(first) })).text;
  expect([first, second].flatMap((text) => tableOf(text)).map((row) => row['address'])).toEqual(
    [1, 2, 3].map((at) => guess(at).address),
  );
});

test('the first line says where a journal begins, and nothing suggests reading before that', async () => {
  const h = await open();
  giveJournal(h.demo.world, 'pve2', [[HOUR, 'kernel: Linux version 6.8']]);
  const { text } = await h.call('review_access', LOGINS);
  expect(headlineOf(text)).toContain(`pve2 could be read only from ${isoTime(h.demo.now() / 1000 - HOUR)}`);
  expect(linesOf(text, 'Next')).toEqual([]);
  const before = await h.call('review_access', { ...LOGINS, node: 'pve2', until: '2h' });
  expect(headlineOf(before.text)).toMatch(/^Can't say/);
});

test('a journal without lines is not read as "no logins"', async () => {
  const h = await open();
  // The API never sends a journal's first line.
  h.demo.world.areas.maintenance.setJournal('pve2', [entryOf(h.demo.now() / 1000 - HOUR, 'kernel: the only line')]);
  expect(headlineOf((await h.call('review_access', LOGINS)).text)).toContain('Only 1 of 2 nodes');
  expect(headlineOf((await h.call('review_access', { ...LOGINS, node: 'pve2' })).text)).toMatch(/^Can't say/);
});

test('a journal that is too long says how to read on, and the parts add up', async () => {
  const h = await open();
  // Seven visits share a second, so the first read ends within one.
  const visits = Array.from({ length: 3_100 }, (_, at) => guess(at, { ago: 60 + Math.floor(at / 7) }));
  const rows = visits.flatMap((visit) => [...loginLines(visit), ...Array(97).fill([visit.ago, 'kernel: noise'])]);
  giveLogins(h, 'pve1', rows);
  const { text } = await h.call('review_access', LOGINS);
  expect(headlineOf(text)).toContain('pve1 could be read only from');
  const [step] = suggestedCalls(text);
  const rest = await h.call('review_access', step?.call[1]);
  const failed = [text, rest.text].map((part) => sum(tableOf(part).map((row) => Number(row['failed']))));
  expect(Math.min(...failed)).toBeGreaterThan(0);
  expect(sum(failed)).toBe(visits.length);
  expect(linesOf(rest.text, 'Next')).toEqual([]);
});

test('with several clusters, each row names its own', async () => {
  const demos = await openTwoDemos({ role: 'logs' });
  onTestFinished(demos.close);
  const { text } = await demos.ask('review_access', LOGINS);
  const guesses = tableOf(text).filter(({ account }) => account === '(not named)');
  expect(guesses.map(({ cluster, failed }) => `${cluster} ${failed}`)).toEqual(['north 1', 'south 1']);
});
