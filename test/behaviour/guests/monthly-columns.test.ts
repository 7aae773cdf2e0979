/** The columns of list_guests about the last 30 days. */

import { expect, test } from 'vitest';
import { DAY, HomeLab, NOW } from '../../support/home-lab.ts';

const GIB = 2 ** 30;
const FIELDS = { fields: ['vmid', 'cpus_used_30d', 'mem_used_30d'] };
const month = Array.from({ length: 70 }, (_, index) => ({ time: NOW - (index * DAY) / 2, cpu: 0.5, maxcpu: 4, mem: 6 * GIB }));

function labWithHistories(historyOf = () => month) {
  const lab = new HomeLab();
  for (const type of ['qemu', 'lxc'])
    lab.responses[`/nodes/{node}/${type}/{vmid}/rrddata`] = (job) => historyOf(lab.guestOf(job).vmid);
  return lab;
}

async function list(lab) {
  const { structured, sent } = await lab.ask('list_guests', FIELDS, { form: 'structured', maxChars: 100_000 });
  return { ...structured, sent, rows: structured.guests.map((row) => [row.cpus_used_30d, row.mem_used_30d_bytes]) };
}

test("a new VM or container isn't charged with the history of its VMID's earlier guest", async () => {
  const lab = labWithHistories();
  lab.addGuest(100);
  lab.addGuest(101, { uptime: DAY, config: { meta: `ctime=${NOW - 15 * DAY}` } });
  lab.addGuest(102, { uptime: DAY, type: 'lxc' });
  lab.addTask('vzcreate', 102, 7.5 * DAY);
  const { rows, notes } = await list(lab);
  expect(rows).toEqual([
    [2, 6 * GIB],
    [1, 3 * GIB],
    [0.5, 1.5 * GIB],
  ]);
  expect(notes.filter((note) => note.includes('30 days'))).toHaveLength(1);
});

test('a history that is unread or empty is blank and named', async () => {
  const lab = labWithHistories((vmid) => (vmid === 102 ? [] : month));
  for (const vmid of [100, 101, 102]) lab.addGuest(vmid);
  lab.fails = ({ path }) => (path.endsWith('/101/rrddata') ? { status: 500, reason: 'RRD error' } : undefined);
  const { rows, problems, coverage_why: why } = await list(lab);
  expect(rows).toEqual([
    [2, 6 * GIB],
    [undefined, undefined],
    [undefined, undefined],
  ]);
  expect(problems.flatMap(({ where }) => where)).toMatchObject([{ vmid: 101 }]);
  expect(why).toContain('102');
});

test('a page reads at most 150 histories, and nothing else of guests that have run for 30 days', async () => {
  const lab = labWithHistories(() => month.slice(0, 2));
  for (let vmid = 100; vmid < 251; vmid += 1) lab.addGuest(vmid, { uptime: 31 * DAY });
  const { rows, cursor, sent } = await list(lab);
  expect([rows.length, typeof cursor]).toEqual([150, 'string']);
  expect(sent.filter(({ path }) => path.startsWith('/nodes/')).map(({ template }) => template)).toEqual(
    Array(150).fill('/nodes/{node}/qemu/{vmid}/rrddata'),
  );
});

test.each([
  [DAY / 2, [undefined, undefined], 1],
  [DAY / 48, [0, 0], 0],
])('with points of %i s, a stopped guest without measurements used %j', async (interval, use, caveats) => {
  const lab = labWithHistories(() => month.map((_, index) => ({ time: NOW - index * interval, maxcpu: 4 })));
  lab.addGuest(100, { status: 'stopped', uptime: 0 });
  const { rows, notes } = await list(lab);
  expect(rows).toEqual([use]);
  expect(notes.filter((note) => note.includes('12-hour'))).toHaveLength(caveats);
});

test.each([
  [DAY / 2, 1],
  [DAY / 48, 0],
])("with points of %i s, get_metrics has %i notes that a stopped guest's gaps can hide runs", async (interval, caveats) => {
  const lab = labWithHistories(() => month.map((_, index) => ({ time: NOW - index * interval, maxcpu: 4 })));
  lab.addGuest(100, { status: 'stopped', uptime: 0 });
  const { structured } = await lab.ask('get_metrics', { vmid: 100, timeframe: 'month' }, { form: 'structured' });
  expect(structured.notes.filter((note) => note.includes('coarse'))).toHaveLength(caveats);
});
