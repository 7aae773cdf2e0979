import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, linesOf, tableOf } from '../../../test/support/read-answer.ts';
import { isoTime } from '../../answer/units.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', frozenClock: true });
});
afterAll(() => h.close());

type Args = Readonly<Record<string, unknown>>;

function give(rows: readonly JournalRow[], node = 'pve1'): void {
  giveJournal(h.demo.world, node, [[8 * DAY, 'kernel: an old line'], ...rows]);
  h.session.clearCache();
}

async function ask(args: Args): Promise<string> {
  return (await h.call('get_incident_timeline', { node: 'pve1', ...args })).text;
}

/** Without the second at which each begins. */
function rowsOf(text: string): string[] {
  return text.includes('\t') ? tableOf(text).map(({ what = '' }) => what.slice(9)) : [];
}

const found = async (args: Args) => rowsOf(await ask(args));
const ago = (seconds: number) => isoTime(h.demo.now() / 1000 - seconds);

describe('what is found', () => {
  const LINES = [
    'kernel: igb eno1: NIC Link is Down',
    'kernel: sd 0:0:0:0: [sda] Attached SCSI disk',
    'kernel: vmbr0: port 2(tap100i0) entered disabled state',
    'kernel: igb eno2: NIC Link is Up 1000 Mbps',
    'kernel: the delay is 100 jiffies',
    'systemd: Stopping pvestatd.service - PVE Status Daemon...',
    'pvestatd: server closing',
    "pvestatd: command 'zpool import …' failed: No such file or directory",
  ];
  beforeAll(() => give(LINES.map((line) => [HOUR, line.replace(/^(systemd|pvestatd):/, '$1[1]:').replace('…', 'tank')])));

  test.each<[Args, number[]]>([
    [{ grep: '*' }, [0, 1, 2, 3, 4, 5, 6, 7]],
    [{ grep: '.*' }, [0, 1, 2, 3, 4, 5, 6, 7]],
    [{ query: 'down LINK' }, [0]],
    [{ grep: 'link.*down' }, [0]],
    [{ grep: '"is up"' }, [3]],
    [{ grep: '"up is"' }, []],
    [{ grep: 'sda|eno2' }, [1, 3]],
    [{ grep: String.raw`(\[sda\]\|eno2)` }, [1, 3]],
    [{ grep: 'sda|' }, [1]],
    [{ grep: 'sda OR eno2' }, [1, 3]],
    [{ grep: '"sda|eno2"' }, [1, 3]],
    [{ grep: "'sda|eno2'" }, [1, 3]],
    [{ grep: 'Nov  3 06:00:01 pve1 pvestatd[1]: server' }, [6]],
    [{ grep: '"such file or directory"' }, [7]],
    [{ grep: 'Link or directory' }, []],
    [{ grep: "command 'zpool import …' failed" }, [7]],
    [{ grep: 100 }, [2, 4]],
    [{ grep: '*', vmid: 100 }, [2]],
    [{ grep: 'sd[a-z]' }, [1]],
    [{ grep: 'link is (down|up)' }, [0, 3]],
    [{ grep: '(eno1|vmbr0|eno2): NIC' }, [0, 3]],
    [{ grep: '100|^server' }, [2, 4, 6]],
    [{ grep: '^kernel.*(down|disk)$' }, [0, 1]],
    [{ grep: String.raw`\<jiffies\>` }, [4]],
    [{ grep: String.raw`\d{3}`, vmid: 100 }, [2]],
    [{ grep: 'sdx*a' }, [1]],
    [{ grep: 'up 10.*mbps' }, [3]],
    [{ grep: '[sda]' }, [1]],
    [{ grep: '[sdb]' }, []],
    [{ grep: 'pvestatd[1]' }, [6, 7]],
    [{ grep: 'pvestatd[2]' }, []],
    [{ grep: String.raw`pvestatd\[\d+\]: server` }, [6]],
    [{ service: 'pve*' }, [5, 6, 7]],
    [{ unit: 'pvestatd' }, [5, 6, 7]],
    [{ service: 'pvestatd', grep: 'closing' }, [6]],
  ])('%j', async (args, wanted) => {
    expect(await found({ ...args, until: ago(1) })).toEqual(wanted.map((at) => LINES[at]));
  });

  test('a period includes its last second', async () => {
    expect(await found({ grep: 'sda', since: ago(HOUR + 1), until: ago(HOUR) })).toHaveLength(1);
    expect(await found({ grep: 'sda', since: ago(HOUR + 2), until: ago(HOUR + 1) })).toEqual([]);
  });

  test.each([
    [{ until: '1m' }, LINES],
    [{}, LINES.toReversed()],
  ])('with %j, pages give every line once, and keep the order within a second', async (period, wanted) => {
    const args = { grep: '*', limit: 4, ...period };
    const first = await ask(args);
    expect([...rowsOf(first), ...(await found({ ...args, cursor: cursorOf(first) }))]).toEqual(wanted);
  });
});

test("a search up to now begins with the last line, even if that isn't new", async () => {
  give([
    [DAY, 'corosync[7]: exiting'],
    [HOUR, 'corosync[7]: starting'],
    [MINUTE, 'corosync[7]: exiting'],
  ]);
  expect(await found({ service: 'corosync', since: '7d', limit: 1 })).toEqual([
    `corosync: exiting (2 times, first at ${ago(DAY)})`,
  ]);
});

test('literal text is found behind a flood that only its regular expression matches', async () => {
  const flood = Array.from({ length: 2_100 }, (): JournalRow => [2 * MINUTE, 'qm[7]: root']);
  give([[3 * MINUTE, 'qm[7]: (root) older'], ...flood, [MINUTE, 'qm[7]: (root) newer']]);
  expect((await h.call('get_node_log', { node: 'pve1', grep: '(root)' })).text).toContain('(root) older');
});

test("literal text in a line that is too mild doesn't end the regular expression", async () => {
  give([
    [2 * MINUTE, 'qm[7]: root failed', 3],
    [MINUTE, 'qm[7]: (root)', 6],
  ]);
  expect(rowsOf(await ask({ grep: '(root)', severity: 'error' }))).toHaveLength(1);
});

test('a service without lines names those that have some', async () => {
  give([[MINUTE, 'corosync[7]: exiting']]);
  expect(linesOf(await ask({ service: '^coro', grep: 'exiting' }), 'Note')).toContain('Other values for service=: corosync.');
});

test('get_node_log takes the same patterns, and no secret decides a match', async () => {
  give([[MINUTE, 'hook[7]: PBS_PASSWORD=marmalade on sdb']]);
  const finds = async (grep: string) =>
    (await h.call('get_node_log', { node: 'pve1', service: 'h*', grep })).text.includes('on sdb');
  const greps = ['sd[a-z]$', 'nvme|sdb', 'hook[7]', String.raw`=(x|\[)`, '=[m]'];
  expect(await Promise.all(greps.map(finds))).toEqual([true, true, true, true, false]);
});

test("a pattern doesn't match the lines of Postfix that get_node_log hides", async () => {
  give([[MINUTE, 'postfix/smtp[7]: maps_find: relay = bob:marmalade']]);
  const finds = async (grep: string) => (await h.call('get_node_log', { node: 'pve1', grep })).text.includes('smtp[7]');
  expect([await finds('postfi[x]'), await finds('mar[m]')]).toEqual([true, false]);
});

test("a search of one service says nothing of other programs' text", async () => {
  give(['corosync[7]: exiting', 'myapp[7]: exiting'].map((line) => [MINUTE, line]));
  expect(await ask({ service: 'corosync', grep: 'exiting' })).not.toContain('myapp');
});

test('severity=error gives the lines that are logged as errors, and faults, but no line that only sounds like one', async () => {
  give([
    [30, 'kernel: ACPI: no such object', 3],
    [20, 'kernel: 12 pages in unavailable ranges', 6],
    [10, 'kernel: I/O error, dev sdb, sector 8', 6],
  ]);
  expect(await found({ grep: '*', severity: 'error' })).toEqual([
    'kernel: I/O error, dev sdb, sector 8',
    'kernel: ACPI: no such object',
  ]);
});

describe('folding', () => {
  const logIns = (count: number) =>
    Array.from(
      { length: count },
      (_, n): JournalRow => [(n + 1) * 15 * MINUTE, `systemd-logind[7]: New session ${n} of user mon.`],
    );

  test('many lines that differ in their numbers stand once, with their count, and few stand apart', async () => {
    give(logIns(90));
    expect(await found({ grep: 'session', since: '7d' })).toEqual([
      `systemd-logind: New session 0 of user mon. (90 times, with other numbers, first at ${ago(90 * 15 * MINUTE)})`,
    ]);
    expect(await found({ grep: 'session', since: '50m' })).toHaveLength(3);
  });

  test('equal lines of two boots stand apart', async () => {
    const boot = (start: number): JournalRow[] => [
      [start, 'kernel: Linux version 6.14.8-2-pve'],
      [start - 1, 'kernel: tick'],
    ];
    give([...boot(2 * HOUR), ...boot(HOUR)]);
    expect(await found({ grep: 'tick' })).toEqual(['kernel: tick', 'kernel: tick']);
  });

  test('two bursts have no rhythm', async () => {
    give([HOUR, 3 * HOUR].flatMap((start) => [0, 20, 40, 60, 80].map((s): JournalRow => [start + s, 'kernel: tick'])));
    expect(await found({ grep: 'tick' })).toEqual([`kernel: tick (10 times, first at ${ago(3 * HOUR + 80)})`]);
  });
});

describe('what may not be shown', () => {
  const HIDING: readonly ((secret: string) => string)[] = [
    (secret) => `pvedaemon[7]: hook: PBS_PASSWORD=${secret} was set`,
    (secret) => `pvedaemon[7]: command '/usr/bin/tool ${secret}' failed: exit code 1`,
    (secret) => `pvedaemon[7]: authentication failure; rhost=192.0.2.9 user=${secret} msg=no such user`,
    (secret) => `pvedaemon[7]: a first line\n${secret}`,
    (secret) => `postfix/smtp[7]: maps_find: relay = bob:${secret}`,
    (secret) => `systemd[1]: Started run-u7.service - /usr/bin/tool ${secret}.service`,
    (secret) => `backup.sh[7]: logging in with ${secret}`,
    (secret) => `kernel[7]: ${secret}`,
    (secret) => `(dial)[7]: dialling with ${secret}`,
    (secret) => `tool ${secret}[7]: started`,
  ];

  /** Each kind of line comes twice, so that a count would show whether its secrets are equal. */
  async function answers(args: readonly Args[], secrets: readonly string[]): Promise<string[]> {
    give(HIDING.flatMap((line, at) => secrets.map((secret): JournalRow => [100 - at, line(secret)])));
    return Promise.all(args.map(ask));
  }

  test('no answer depends on it', async () => {
    const greps = ['*', 'marmalade', 'marm', 'tool marm', 'postfix marm', 'backup marm', 'marm|failed'];
    const patterns = ['mar[m]', String.raw`PASSWORD=(m|\[)`, 'tool (m|…)', 'PASSWORD=[^m]', 'marmalade$', '^[a-m]{9}', 'al(?i)?'];
    const searches = [
      ...[...greps, ...patterns].map((grep) => ({ grep })),
      { service: 'marm*' },
      { service: 'marmalade' },
      { service: 'backup.sh', grep: 'marm' },
    ];
    const guessedRight = await answers(searches, ['marmalade', 'marmalade']);
    expect(guessedRight).toEqual(await answers(searches, ['porcupine', 'xylophone']));
    expect(rowsOf(guessedRight[0] ?? '')).toHaveLength(HIDING.length);
  });

  test("a program that isn't quoted gives its count and times, and the owner's command", async () => {
    give([600, 300].map((time) => [time, 'sshd[7]: Accepted publickey for root']));
    const text = await ask({ grep: 'ssh accepted' });
    expect(text).toMatch(/^Found 0 of 0 .* Not searched: 2 lines of sshd/);
    expect(rowsOf(text)).toEqual([`sshd: 2 lines, not quoted (first at ${ago(600)})`]);
    expect(linesOf(text, 'Next')).toEqual([
      expect.stringContaining(`journalctl --identifier=sshd --since=@${Math.floor(h.demo.now() / 1000) - 600} `),
    ]);
  });

  test("among all lines, only one of trouble gets the owner's command", async () => {
    give([[600, 'sshd[7]: Accepted publickey for root', 6]]);
    expect(await ask({ grep: '*' })).not.toContain('journalctl');
    expect(await ask({ service: 'sshd' })).toContain('journalctl --identifier=sshd ');
    give([[600, 'myapp[7]: write failed', 3]]);
    expect(await ask({ grep: '*' })).toContain('journalctl --identifier=myapp ');
  });

  test.each(['switched-off', 'needs-logs'] as const)('a caller whose access is %s causes no read', async (journal) => {
    const before = h.demo.requests.length;
    const { text } = await h.call('get_incident_timeline', { grep: '*' }, { journal });
    expect(text).toContain("Can't search");
    expect(h.demo.requests.slice(before).filter(({ path }) => path.includes('journal'))).toEqual([]);
  });
});

test("no match names what wasn't searched: programs, and a node that is down", async () => {
  give([[60, 'myapp[7]: needle']]);
  give([[60, 'kernel: hay']], 'pve2');
  const text = await ask({ grep: "needle'", node: undefined });
  expect(text).toMatch(/Found 0 of 1 .* on pve1, pve2 .*not all of the journal was searched.* 1 line of myapp/);
  expect(linesOf(text, 'Problem')).toEqual([expect.stringMatching(/^pve3/)]);
  expect(linesOf(text, 'Next')).toEqual([expect.stringContaining(String.raw`| grep -iFe 'needle'\'''`)]);
});

test('a search stops at 5,000 kinds of line, and says so', async () => {
  const word = (n: number) => String(n).replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)));
  give(Array.from({ length: 5_300 }, (_, n): JournalRow => [n + 10, `kernel: ${word(n)}`]));
  expect(await ask({ grep: '*', limit: 1 })).toMatch(/^Found 5[0-2]\d\d of .*not all of the journal was searched/);
});

test('a search that fails halfway says how far it got, and its step goes on from there', async () => {
  const hay = Array.from({ length: 2_100 }, (_, n): JournalRow => [n + 10, 'kernel: hay']);
  give([[HOUR, 'kernel: needle'], ...hay]);
  let pages = 0;
  h.demo.faults.add({
    kind: 'changed',
    match: /journal/,
    times: 2,
    change: () => (++pages === 2 ? { body: '{"data":[]}' } : {}),
  });
  const text = await ask({ grep: 'needle' });
  expect(text).toMatch(/Found 0 of .*not all of the journal was searched/);
  expect(await found(suggestedCalls(text)[0]?.call[1] ?? {})).toEqual(['kernel: needle']);
});

test("the timeline's first step leads to the ordinary line before its trouble", async () => {
  const cause = 'Stopping networking.service - Network initialization...';
  give([
    [62, `systemd[1]: ${cause}`],
    [60, 'kernel: I/O error, dev sdb, sector 8', 3],
  ]);
  const [first] = suggestedCalls(await ask({ since: '2m' }));
  expect(await found(first?.call[1] ?? {})).toContain(`systemd: ${cause}`);
});

test('a timeline without trouble leads to the ordinary lines, unless the journal is closed to the caller', async () => {
  const line = 'systemd-logind: New session 5 of user mon.';
  give([[30, line]]);
  const [first] = suggestedCalls(await ask({ since: '1m' }));
  expect(await found(first?.call[1] ?? {})).toEqual([line]);
  const closed = await h.call('get_incident_timeline', { node: 'pve1', since: '1m' }, { journal: 'needs-logs' });
  expect(closed.text).not.toContain('grep=');
});
