import { expect, test } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import type { Row } from './answers.ts';
import { type Child, toHtml, toText } from './tree.ts';

const DAY = 86_400;

function healthWith(...findings: readonly Row[]) {
  return { details: columns(...findings) };
}

function coloursOf(drawn: Child, tag: string): readonly (string | undefined)[] {
  return visible(drawn, tag).map(({ attributes }) => /\b(?:bad|warn)\b/.exec(String(attributes['class']))?.[0]);
}

test.each([
  [{ check: 'PVE-N01', gauge: 'memory' }, [undefined, 'warn']],
  [{ check: 'PVE-N03', gauge: 'cpu' }, ['warn', undefined]],
  [{ check: 'PVE-N02' }, [undefined, undefined]],
])("the finding %j colours a node's CPU and memory %j", (finding, colours) => {
  const Capacity = { nodes: columns({ node: 'pve1', status: 'online', cpu_pct: 90, mem_pct: 62 }) };
  const Health = healthWith({ ...finding, on: 'pve1', severity: 'warning' });
  expect(coloursOf(drawnAt('', { Capacity, Health }), 'rect')).toEqual(colours);
});

test('a storage has the colour of its finding, or of that of its file system, and a forecast alone gives none', () => {
  const full = { node: 'pve1', used_pct: 89, total_bytes: 100, free_bytes: 11, full_in_s: DAY };
  const storages = columns(
    { ...full, storage: 'local' },
    { ...full, storage: 'dumps' },
    { ...full, storage: 'local', node: 'pve2' },
    { ...full, storage: 'accepted', free_bytes: 12 },
  );
  const Health = healthWith({ gauge: 'space', on: 'pve1/local', severity: 'critical' });
  expect(coloursOf(drawnAt('', { Capacity: { storages }, Health }), 'rect')).toEqual(['bad', 'bad', undefined, undefined]);
});

const Backups = {
  guests: columns(
    { vmid: 100, group: 'none', days: 'nn' },
    { vmid: 101, group: 'old', days: 'fo' },
    { vmid: 102, group: 'incomplete', days: 'bb' },
  ),
};

test.each([
  [[], [undefined, undefined, undefined]],
  [[{ gauge: 'backup', vmids: ['100'], severity: 'info' }], [undefined, undefined, undefined]],
  [[{ gauge: 'lock', vmids: ['100'], severity: 'critical' }], [undefined, undefined, undefined]],
  [[{ gauge: 'backup', on: 'cluster', severity: 'critical' }], ['bad', 'bad', undefined]],
  [
    [
      { gauge: 'backup', vmids: ['100'], severity: 'warning' },
      { gauge: 'backup', vmids: ['102'], severity: 'critical' },
      { gauge: 'backup', vmids: ['102'], severity: 'info' },
    ],
    ['warn', undefined, 'bad'],
  ],
])('with the findings %j, the tiles and the days of the guests are %j', (findings, colours) => {
  const answers = { Backups, Health: healthWith(...findings) };
  expect(coloursOf(visible(drawnAt('', answers), 'details'), 'a')).toEqual(colours);
  const days = visible(drawnAt('backups', answers), 'tr').flatMap((row) => (visible(row, 'a').length > 0 ? row : []));
  const byVmid = days.toSorted((a, b) => toText(a).localeCompare(toText(b)));
  expect(byVmid.map((row) => coloursOf(row, 'span')[0])).toEqual(colours);
});

test('of thousands of guests without a backup, only those with an alarm are coloured', () => {
  const guests = columns(...Array.from({ length: 100 }, (_, vmid) => ({ vmid, node: 'pve1', group: 'none' })));
  const Health = healthWith({ gauge: 'backup', vmids: ['0'], severity: 'warning' });
  const paths = visible(drawnAt('', { Backups: { guests }, Health }), 'path');
  const squares = paths.slice(1).map((path) => [coloursOf(path, 'path')[0], String(path.attributes['d']).split('M').length - 1]);
  expect(squares).toEqual([
    ['warn', 1],
    [undefined, 99],
  ]);
});

test.each([
  [{ vmids: ['0'] }, 1],
  [{ on: 'cluster' }, 100],
])("the alarm %j stays on the map if a storage wasn't read", (finding, marked) => {
  const guests = columns(...Array.from({ length: 100 }, (_, vmid) => ({ vmid, node: 'pve1', today: 'unseen' })));
  const Health = healthWith({ gauge: 'backup', severity: 'critical', ...finding });
  const paths = visible(drawnAt('', { Backups: { guests }, Health }), 'path');
  const marks = paths.filter(({ attributes }) => attributes['class'] === 'marked unseen bad');
  expect(marks.map(({ attributes }) => String(attributes['d']).split('M').length - 1)).toEqual([marked]);
});

test("on a guest's page, only the disk with an alarm is coloured", () => {
  const Guest = {
    subject: { id: '100' },
    disks: columns({ key: 'scsi1', backup: false }, { key: 'scsi2', backup: false }),
    nics: columns({ nic: 'net0', firewall: false }),
    notable_tasks: columns({ type: 'qmstart', state: 'failed' }),
  };
  const Health = healthWith({ gauge: 'backup', on: '100', fault: 'scsi2', severity: 'critical' });
  const coloured = visible(drawnAt('guest/100', { Guest, Health }), 'tr').filter((row) => /"(?:bad|warn)"/.test(toHtml(row)));
  expect(coloured.flatMap((row) => visible(row, 'th')).map(({ children }) => children)).toEqual([['scsi2']]);
});
