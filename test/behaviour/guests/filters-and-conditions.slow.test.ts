/** A filter of list_guests and the same condition take one path. */
import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';
import { linesOf, tableOf } from '../../support/read-answer.ts';

const h = await openHarness();
afterAll(() => h.close());

const ask = (args, form = 'structured') => h.call('list_guests', args, { form, maxChars: 100_000 });

async function partsOf(args) {
  const { text } = await ask(args, 'text');
  const { coverage, unknown, unexpected_gaps } = (await ask(args)).structured;
  const lines = ['Problem', 'Coverage', 'Note', 'Next'].map((label) => linesOf(text, label));
  const rows = tableOf(text).map(({ template: _template, ...row }) => [row.vmid, Object.keys(row)]);
  return { rows, lines, coverage, unknown, unexpected_gaps };
}

test.each([
  [{ status: 'locked' }, 'status=locked'],
  [{ status: 'running' }, 'status=running'],
  [{ status: 'paused' }, 'status=paused'],
  [{ node: 'pve1' }, 'node=pve1'],
  [{ node: 'pve3' }, 'node=pve3'],
  [{ guest_type: 'lxc' }, 'type=lxc'],
  [{ pool: 'lab' }, 'pool=lab'],
  [{ tag: 'prod' }, 'tag=prod'],
  [{ template: true }, 'template=true'],
  [{ node: 'pve2', status: 'stopped' }, 'node=pve2,status=stopped'],
  [{ node: 'pve2', guest_type: 'lxc', tag: 'prod' }, 'node=pve2,type=lxc,tag=prod'],
])('%j and where=%s give the same rows, columns, notes and steps', async (filters, where) => {
  for (const more of [{}, { sort: 'mem' }, { fields: ['vmid', 'onboot'] }])
    expect(await partsOf({ where: [where], ...more })).toEqual(await partsOf({ ...filters, ...more }));
});

test('a condition on locks shows them, and leads to the check for stale ones', async () => {
  for (const where of ['status=locked', 'lock!=none']) {
    const { text } = await ask({ where: [where] }, 'text');
    expect([tableOf(text)[0].lock, linesOf(text, 'Next')[0]]).toEqual(['suspended', expect.stringContaining('check=G01')]);
  }
});

test('each keeps its keys, since scripts rely on their places in CSV', async () => {
  const keysOf = async (args) => Object.keys((await ask({ ...args, fields: ['uptime'] })).structured.guests[0]);
  expect(await keysOf({ status: 'running' })).toEqual(['uptime_s']);
  expect(await keysOf({ where: ['status=running'] })).toEqual(['vmid', 'name', 'uptime_s']);
});

test('template=false still lists the guests of an offline node', async () => {
  expect((await ask({ template: false })).structured.guests).toContainEqual(expect.objectContaining({ vmid: 130 }));
});

test("a filter can't tell if the value is unknown for all its guests", async () => {
  expect((await ask({ status: 'running', node: 'pve3' })).structured.summary).toMatch(/^Can't tell/);
});

test('an offline node is a gap unless its guests are ruled out by what the cluster knows', async () => {
  const problemsOf = async (where) => linesOf((await ask({ where: [where] }, 'text')).text, 'Problem');
  expect(await problemsOf('status=locked')).toEqual([expect.stringContaining('pve3')]);
  expect(await problemsOf('node=pve1')).toEqual([]);
});

test('an unknown node is an error as a filter, and an empty list as a condition', async () => {
  expect((await ask({ node: 'nope' })).isError).toBe(true);
  expect((await ask({ where: ['node=nope'] })).structured.guests).toEqual([]);
});

test.each([
  ['mem', 'mem_used'],
  ['cpu', 'cpus_used'],
])('sort=%s also names the leader by %s, of the matches alone', async (sort, absoluteSort) => {
  const where = ['type=lxc'];
  const leaderOf = async (args) => (await ask(args)).structured.guests[0];
  const [ofAll, ofMatches] = [await leaderOf({ sort: absoluteSort }), await leaderOf({ where, sort: absoluteSort })];
  const { text } = await ask({ where, sort }, 'text');
  const opening = text.slice(0, text.indexOf('vmid\t'));
  expect(opening).toContain(`${ofMatches.name} (`);
  expect(opening).not.toContain(`${ofAll.name} (`);
});
