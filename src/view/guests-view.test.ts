import { expect, test } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, linksIn, visible } from '../../test/support/drawn.ts';
import type { Answer, Reply, Row } from './answers.ts';
import { toText } from './tree.ts';
import { viewAt } from './views.ts';

/** Each guest's name, state and findings. */
function listOf(guests: readonly Row[], findings: readonly Row[]): readonly (readonly string[])[] {
  const drawn = drawnAt('guests', { Guests: { guests: columns(...guests) }, Health: { details: columns(...findings) } });
  return visible(drawn, 'tr')
    .slice(1)
    .map((row) => [visible(row, 'th'), visible(row, 'td')[2], visible(row, 'td').at(-1)].map(toText));
}

/** The cells of the column with this heading. */
function columnOf(heading: string, answers: Readonly<Record<string, Answer>>): readonly string[] {
  const [headings = [], ...lines] = visible(drawnAt('guests', answers), 'tr').map(({ children }) => children.map(toText));
  return lines.map((cells) => cells[headings.indexOf(heading)] ?? '');
}

test('a guest shows its type, uptime and verdict, and "No" only on the word of the backup check', () => {
  const guests = [100, 101, 102, 103].map((vmid) => ({ vmid, type: vmid === 100 ? 'lxc' : 'qemu', uptime_s: 7_200 }));
  const backups = [
    { vmid: 100, can_restore: 'yes', group: 'fresh', restore_point: '2026-12-25T03:00:00Z' },
    { vmid: 101, can_restore: 'no', group: 'none' },
    { vmid: 102, can_restore: 'unknown', group: 'unseen', catches: ['a', 'b'] },
  ];
  const answers = {
    Guests: { guests: columns(...guests) },
    Backups: { as_of: '2026-12-25T08:00:00Z', guests: columns(...backups) },
  };
  expect(columnOf('Type', answers)).toEqual(['CT', 'VM', 'VM', 'VM']);
  expect(columnOf('Uptime', answers)[0]).toBe('2 h');
  expect(columnOf('Can I restore it?', answers)).toEqual([
    'Yes: fresh · 5 h old',
    'No: no usable backup found',
    "Can't tell: backups can't be confirmed · a; b",
    'Not checked',
  ]);
});

test("the host's view of a VM's memory is marked, and doesn't make it the busiest", () => {
  const guests = columns(
    { vmid: 100, name: 'fw', status: 'running', cpu_pct: 5, mem_pct: 100, mem_from_host: true },
    { vmid: 101, name: 'db', status: 'running', cpu_pct: 5, mem_pct: 60, mem_from_host: false },
  );
  expect(columnOf('Memory', { Guests: { guests } })).toEqual(["host's view", '']);
  expect(visible(drawnAt('', { Guests: { guests } }), 'th').map(toText)).toEqual(['101 db', '100 fw']);
});

test('a guest shows its worst alarm, and whether its lock is stale', () => {
  const guests = [100, 101, 102].map((vmid) => ({ vmid, name: 'vm', status: 'running', lock: vmid < 102 ? 'backup' : null }));
  const findings = [
    { check: 'A', what: 'Same address', severity: 'warning', vmids: ['100', '102'] },
    { check: 'B', what: 'Locked', severity: 'critical', vmids: ['100'], gauge: 'lock' },
    { check: 'C', what: 'Tidy up', severity: 'info', vmids: ['100', '101'] },
  ];
  expect(listOf(guests, findings)).toEqual([
    ['100 vm', 'running, stale lock: backup', 'Locked and 1 more'],
    ['101 vm', 'running, lock: backup', '1 info'],
    ['102 vm', 'running', 'Same address'],
  ]);
});

test('a list that is cut keeps the guests with alarms', () => {
  const guests = Array.from({ length: 400 }, (_, vmid) => ({ vmid, name: 'vm' }));
  const list = listOf(guests, [{ what: 'Crashed', severity: 'critical', vmids: ['399'] }]);
  expect([list.length, list[0]]).toEqual([300, ['399 vm', '', 'Crashed']]);
});

test('addresses and OS are shown on request, and a guest that the answer lacks is marked', () => {
  const answers = {
    Guests: { guests: columns({ vmid: 100 }, { vmid: 101 }) },
    Addresses: { guests: columns({ vmid: 100, ip: ['192.0.2.1/24 (reported)'], os: 'debian (configured)' }) },
  };
  const [headings = [], ...lines] = visible(drawnAt('addresses', answers), 'tr').map(({ children }) => children.map(toText));
  const at = headings.indexOf('Addresses');
  expect(lines.map((cells) => cells.slice(at, at + 2).map((cell) => cell.trim()))).toEqual([
    ['192.0.2.1/24 (reported)', 'debian (configured)'],
    ['not read', 'not read'],
  ]);
});

test('a guest that is off is muted, unless it has an alarm or may have one', () => {
  const statuses = ['running', 'stopped', 'stopped', 'stopped', 'template', 'unknown', 'paused'];
  const Guests = { answer: { guests: columns(...statuses.map((status, index) => ({ vmid: 100 + index, name: 'vm', status }))) } };
  const details = columns({ severity: 'warning', vmids: ['102'] }, { severity: 'info', vmids: ['103'] });
  const mutedGuests = (Health: Reply) =>
    visible(viewAt('guests').draw(LIVE_PAGE, { Guests, Matches: Guests, Health }), 'tr')
      .filter(({ attributes }) => attributes['class'] === 'switched-off')
      .map((row) => toText(visible(row, 'th')));
  expect(mutedGuests({ answer: { details } })).toEqual(['101 vm', '103 vm', '104 vm']);
  expect(mutedGuests(undefined)).toEqual([]);
  expect(mutedGuests({ error: 'no answer', kind: 'timeout' })).toEqual([]);
});

test("a guest shows its memory's size, and a running container how full its disk is", () => {
  const GIB = 2 ** 30;
  const guests = columns(
    { vmid: 100, type: 'lxc', status: 'running', memory_bytes: GIB, boot_disk_bytes: 8 * GIB, boot_disk_used_bytes: 2 * GIB },
    { vmid: 101, type: 'qemu', status: 'running', memory_bytes: 4 * GIB, boot_disk_bytes: 32 * GIB },
    { vmid: 102, type: 'lxc', status: 'stopped', memory_bytes: 2 * GIB, boot_disk_bytes: 8 * GIB },
  );
  expect(columnOf('Memory size', { Guests: { guests } })).toEqual(['1 GiB', '4 GiB', '2 GiB']);
  expect(columnOf('Boot disk', { Guests: { guests } })).toEqual(['25% of 8 GiB', '32 GiB', '8 GiB']);
  expect(viewAt('guests').questions['Guests']?.args['fields']).toEqual(expect.arrayContaining(['memory', 'boot_disk_used']));
});

test.each([
  ['', [100, 101, 102, 103]],
  ['sort=name', [102, 100, 103, 101]],
  ['sort=node', [101, 103, 100, 102]],
  ['sort=state', [100, 103, 102, 101]],
  ['sort=findings', [103, 101, 102, 100]],
  ['findings=critical', [103]],
  ['findings=warning', [101, 103]],
  ['findings=info&sort=name', [102, 103, 101]],
  ['findings=odd&sort=constructor', [100, 101, 102, 103]],
])('the choice "%s" lists %j', (choice, vmids) => {
  const guests = columns(
    { vmid: 100, name: 'web2', node: 'pve10', status: 'running' },
    { vmid: 101, node: 'pve2', status: 'unknown' },
    { vmid: 102, name: 'DB', node: 'pve10', status: 'stopped' },
    { vmid: 103, name: 'web10', node: 'pve2', status: 'running' },
  );
  const details = columns(
    { severity: 'info', vmids: ['102', '103'] },
    { severity: 'warning', vmids: ['101'] },
    { severity: 'critical', vmids: ['103'] },
  );
  const drawn = drawnAt(`guests?${choice}`, { Guests: { guests }, Health: { details } });
  expect(visible(drawn, 'th').map((cell) => Number.parseInt(toText(cell), 10))).toEqual(vmids);
});

test.each([undefined, { error: 'no answer' }])(
  "without the findings, a filter on them doesn't say that no guest matches",
  (Health) => {
    const Guests = { answer: { guests: columns({ vmid: 100 }) } };
    const drawn = viewAt('guests?findings=critical').draw(LIVE_PAGE, { Guests, Matches: Guests, Health });
    expect(
      visible(drawn, 'p')
        .filter(({ attributes }) => attributes['role'] === 'status')
        .map(toText),
    ).toEqual(['']);
  },
);

test.each([
  [{}, 'switched-off'],
  [{ unseen: columns({ what: ['settings'], kind: 'timeout' }) }, undefined],
])('a stopped guest is grey only after a complete health check: %j', (Health, cssClass) => {
  const drawn = drawnAt('guests', { Guests: { guests: columns({ vmid: 100, status: 'stopped' }) }, Health });
  expect(visible(drawn, 'tr').at(-1)?.attributes['class']).toBe(cssClass);
});

test('a filter that matches no name leads to the search, which knows addresses', () => {
  const drawn = drawnAt('guests?name=10.0.0.5', { Guests: { guests: columns({ vmid: 100 }) }, Matches: {} });
  expect(linksIn(drawn)).toContain('#find/10.0.0.5');
});
