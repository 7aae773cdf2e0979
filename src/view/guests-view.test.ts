import { expect, test } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import type { Answer, Row } from './answers.ts';
import { toText } from './tree.ts';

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

test('a guest shows its type, uptime and last backup, and "none found" only on the word of the backup check', () => {
  const guests = [100, 101, 102, 103].map((vmid) => ({ vmid, type: vmid === 100 ? 'lxc' : 'qemu', uptime_s: 7_200 }));
  const backups = [
    { vmid: 100, today: 'fresh', last_backup: '2026-12-25T03:00:00Z' },
    { vmid: 101, today: 'none' },
    { vmid: 102, today: 'unseen' },
  ];
  const answers = {
    Guests: { guests: columns(...guests) },
    Backups: { as_of: '2026-12-25T08:00:00Z', guests: columns(...backups) },
  };
  expect(columnOf('Type', answers)).toEqual(['CT', 'VM', 'VM', 'VM']);
  expect(columnOf('Uptime', answers)[0]).toBe('2 h');
  expect(columnOf('Last backup', answers)).toEqual(['5 h ago', 'none found', 'not known', 'not known']);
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
