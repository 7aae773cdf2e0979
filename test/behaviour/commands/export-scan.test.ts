/** An export of a scan that takes several pages covers them all, in its side tables and its summary too. */
import { expect, it, onTestFinished } from 'vitest';
import { exportJson } from '../../../src/cli/shell/export-json.ts';
import { exportTable } from '../../../src/cli/shell/export-table.ts';
import { listGuests } from '../../../src/tools/guest-list/list-guests.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';

const VMIDS = Array.from({ length: 60 }, (_, index) => 100 + index);

/** Each page has time for only some of the guests. Those that can't be read are listed under `unknown`. */
function slowScan(unreadable: readonly number[]) {
  const lab = labWith(...VMIDS);
  lab.takes = (job) => (lab.guestOf(job) === undefined ? 0 : 300);
  lab.fails = (job) => (unreadable.includes(lab.guestOf(job)?.vmid) ? { status: 500, reason: 'broken' } : undefined);
  const server = lab.serve();
  onTestFinished(() => server.close());
  return (cursor: string | undefined) =>
    server.ask(
      'list_guests',
      { where: ['onboot=1'], cursor },
      { form: 'structured', tables: true, maxChars: 2 ** 28, budgetMs: 5_000 },
    );
}

const CASES = [[[101, 158]], [[158]]];

it.each(CASES)('JSON has each guest once, if %j are unknown', async (unreadable) => {
  const { structured } = await exportJson(listGuests.output, slowScan(unreadable));
  expect(structured.summary).toMatch(/^This joins \d pages/);
  expect(structured.guests.map(({ vmid }) => vmid)).toEqual(VMIDS.filter((vmid) => !unreadable.includes(vmid)));
  expect(structured.unknown?.flatMap(({ vmids }) => vmids.map(Number))).toEqual(unreadable);
});

it.each(CASES)('CSV has the side table of every page, if %j are unknown', async (unreadable) => {
  const { csv } = await exportTable({ tool: 'list_guests', table: 'unknown', limit: undefined, ask: slowScan(unreadable) });
  expect(csv.match(/\d+(?=\r\n)/g).map(Number)).toEqual(unreadable);
});

it("CSV's remarks have the headline and the other tables of every page", async () => {
  const { remarks } = await exportTable({ tool: 'list_guests', table: undefined, limit: undefined, ask: slowScan([158]) });
  expect(remarks[0]).toContain('unknown for 1 guest');
  expect(remarks.at(-1)).toContain('--table gives unknown');
});

it.each([
  ['one page', { status: 'locked' }],
  ['a scan', { where: ['onboot=0'] }],
])('%s without results has its header and its error, while a cluster is off', async (_, args) => {
  const home = labWith(...VMIDS);
  home.takes = (job) => (home.guestOf(job) === undefined ? 0 : 300);
  const ask = (cursor) => askLabs({ home, lab: 'off' }, 'list_guests', { ...args, cursor }, { tables: true, budgetMs: 5_000 });
  const request = { tool: 'list_guests', limit: undefined, ask };
  expect(await exportTable({ ...request, table: 'guests' })).toMatchObject({
    csv: expect.stringMatching(/^\ufeffcluster,vmid,.*\r\n$/),
    errorKind: 'unreachable',
  });
  expect(await exportTable({ ...request, table: 'disks' })).toMatchObject({ isError: true, errorKind: 'unreachable' });
});
