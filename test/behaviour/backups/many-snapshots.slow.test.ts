/** A backup server with more snapshots than one answer can read, for lack of time or of memory. */
import v8 from 'node:v8';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { exportJson } from '../../../src/cli/shell/export-json.ts';
import { exportTable } from '../../../src/cli/shell/export-table.ts';
import { createHeldLists, MAX_HELD_SNAPSHOTS } from '../../../src/pbs/snapshots/held-snapshots.ts';
import { checkBackupCoverage } from '../../../src/tools/backups/check-backup-coverage.ts';
import { derive } from '../../../src/util/collections/derive.ts';
import { openHarness } from '../../support/harness.ts';
import { dataOf } from '../../support/reports.ts';

const UNREAD = /, but (\d+) guests weren't read/;
const GROUP_LIST = /\/snapshots\?.*backup-id=\d/;
const WHOLE = { form: 'structured', maxChars: 2 ** 28, budgetMs: 600_000 };

async function open(options) {
  const h = await openHarness(options);
  onTestFinished(() => h.close());
  const groups = h.backupServer().world.datastores.flatMap(({ namespaces }) => [...namespaces.values()].flat());
  const listsRead = () => snapshotLists(h.backupServer());
  return { h, groups, listsRead };
}

function snapshotLists({ requests }) {
  return requests.map(({ target }) => target).filter((target) => target.includes('/snapshots'));
}

/** Makes the server refuse the first requests for a group's snapshots. */
function failLists(server, count) {
  const { get } = server;
  let left = count;
  server.get = (target, ...rest) => get(GROUP_LIST.test(target) && left-- > 0 ? `${target}&unknown=1` : target, ...rest);
}

describe('a slow server', () => {
  const SLOW = { guests: 75, backupServer: { history: 20, snapshotMs: 25 } };
  const pagesOf = (h, args, options) => (cursor) =>
    h.call('check_backup_coverage', { ...args, cursor }, { ...WHOLE, budgetMs: 6_000, ...options });

  test.each([[{}], [{ state: 'doubtful' }], [{ state: 'covered' }]])(
    'the first sentences of %j count the unread guests',
    async (args) => {
      const { h } = await open(SLOW);
      const { structured } = await pagesOf(h, args)(undefined);
      expect(structured).toMatchObject({ summary: expect.stringMatching(UNREAD), coverage: 'partial' });
      expect(structured.unexpected_gaps).not.toEqual([]);
    },
  );

  test("the unread guests aren't among those that it can't tell about", async () => {
    const { h } = await open(SLOW);
    const first = (await pagesOf(h, {})(undefined)).structured;
    const whole = (await h.call('check_backup_coverage', {}, WHOLE)).structured;
    const [undecided, allUndecided] = [first, whole].map(
      ({ summary }) => /The backups of [^.]* can't be confirmed/.exec(summary)[0],
    );
    expect(undecided).toBe(allUndecided);
    const [fresh, allFresh] = [first, whole].map(({ summary }) => Number(/^(\d+) of/.exec(summary)[1]));
    expect(fresh + Number(UNREAD.exec(first.summary)[1])).toBe(allFresh);
  });

  test.each([[{}], [{ state: 'covered' }]])('an export of %j counts as one long call would', async (args) => {
    const { h } = await open(SLOW);
    const readPage = pagesOf(h, args, { tables: true });
    expect((await readPage(undefined)).structured.cursor).toBeDefined();
    const joined = (await exportJson(checkBackupCoverage.output, readPage)).structured;
    const whole = (await h.call('check_backup_coverage', args, { ...WHOLE, tables: true })).structured;
    expect(whole.cursor).toBeUndefined();
    const countsIn = ({ summary }) => summary.match(/\d+ of \d+ guests[^.]*/g);
    expect(countsIn(whole)).toHaveLength(1);
    expect(countsIn(joined)).toEqual(countsIn(whole));
    expect(joined.summary).toMatch(/nas-backup is full.*Some data is missing/);
    expect(joined).toMatchObject({ coverage_why: whole.coverage_why, unexpected_gaps: whole.unexpected_gaps });
  });

  test('a list that fails, too, leaves the count of unread guests in place', async () => {
    const { h } = await open(SLOW);
    failLists(h.backupServer(), 1);
    const { structured } = await pagesOf(h, {})(undefined);
    expect(structured.problems).toContainEqual(expect.objectContaining({ message: expect.stringContaining('unknown') }));
    expect(structured.summary).toMatch(UNREAD);
  });

  test("guests whose lists fail aren't called unread if nothing stopped early", async () => {
    const { h } = await open(SLOW);
    failLists(h.backupServer(), Number.POSITIVE_INFINITY);
    const { structured } = await h.call('check_backup_coverage', {}, WHOLE);
    expect(structured.summary).not.toMatch(UNREAD);
    expect(structured.cursor).toBeUndefined();
  });

  test('a later page says that its count leaves out the guests of other pages', async () => {
    const { h } = await open(SLOW);
    const readPage = pagesOf(h, {});
    const first = (await readPage(undefined)).structured;
    const second = (await readPage(first.cursor)).structured;
    expect(first.summary).not.toContain('for this page');
    expect(second.summary).toContain("weren't read for this page");
    for (const { coverage_why } of [first, second]) expect(coverage_why).toContain('verification was read for');
  });

  test("a CSV file that ends early doesn't count its rows as all guests", async () => {
    const { h } = await open(SLOW);
    const ask = pagesOf(h, {}, { tables: true });
    const { remarks } = await exportTable({ tool: 'check_backup_coverage', table: undefined, limit: 2, ask });
    expect(remarks[0]).toMatch(UNREAD);
  });
});

describe('a report that has room for few more snapshots', () => {
  const SMALL = { guests: 75, backupServer: { history: 20, snapshotMs: 0 } };

  function withRoomFor(count, earlier = {}) {
    const backlog = { earlier, today: {} };
    derive(backlog, createHeldLists).hold('others', () => new Array(MAX_HELD_SNAPSHOTS - count));
    return { ...WHOLE, backlog, withReportData: true };
  }

  test("has gaps that can't be compared, so that no unread damage counts as resolved", async () => {
    const { h } = await open(SMALL);
    const { reportData } = await h.call('check_health', { area: ['backups'] }, withRoomFor(100));
    for (const check of ['PVE-B11', 'PBS-V01', 'PBS-V02'])
      expect(reportData.mainDataGaps).toContainEqual({ check, nodes: [], reasons: [] });
  });

  test.each([
    ['check_health', { area: ['backups'] }],
    ['check_backup_coverage', { fields: ['vmid', 'today'] }],
  ])('leaves the other groups to the next, whose %s begins with them', async (tool, args) => {
    const { h, groups, listsRead } = await open(SMALL);
    const first = withRoomFor(100);
    await h.call('check_health', { area: ['backups'] }, first);
    const firstLists = listsRead().filter((list) => GROUP_LIST.test(list));
    expect(first.backlog.today.groups).toHaveLength(groups.length - firstLists.length);
    await h.call(tool, args, withRoomFor(100, first.backlog.today));
    const secondLists = listsRead()
      .filter((list) => GROUP_LIST.test(list))
      .slice(firstLists.length);
    expect(secondLists).not.toEqual([]);
    expect(secondLists.filter((list) => firstLists.includes(list))).toEqual([]);
  });

  test('judges the guests whose snapshots came with their whole namespace', async () => {
    const { h } = await open({ guests: 75, backupServer: { history: 5, snapshotMs: 0 } });
    const options = withRoomFor(1);
    const { structured } = await h.call('check_backup_coverage', {}, options);
    expect(structured.summary).not.toMatch(UNREAD);
    const { vmid } = structured.guests.find(({ backup_storage }) => backup_storage === 'pbs-bulk');
    const narrower = await h.call('check_backup_coverage', { vmid }, options);
    expect(narrower.structured.guests).toMatchObject([{ copy_verified: 'no' }]);
  });
});

test.each([
  [20, []],
  [500, [['--heap-growing-percent=50']]],
])('with %i snapshots per guest, V8 gets the flags %j', async (history, flags) => {
  const setFlags = vi.spyOn(v8, 'setFlagsFromString');
  onTestFinished(() => setFlags.mockRestore());
  const { h } = await open({ guests: 80, backupServer: { history, snapshotMs: 0 } });
  await h.call('check_backup_coverage', {}, WHOLE);
  expect(setFlags.mock.calls).toEqual(flags);
});

describe('more snapshots than an answer holds', { timeout: 600_000 }, () => {
  const HISTORY = 3_800;
  const HUGE = { guests: 80, backupServer: { history: HISTORY, snapshotMs: 0 } };

  async function readAllPages(tool, args) {
    const { h, groups, listsRead } = await open(HUGE);
    expect(groups.reduce((count, { snapshots }) => count + snapshots.length, 0)).toBeGreaterThan(MAX_HELD_SNAPSHOTS);
    const damaged = groups.filter(({ type }) => type === 'vm').sort((a, b) => b.id - a.id)[0];
    damaged.snapshots[0].verification = { state: 'failed', upid: h.backupServer().world.tasks[0].upid };
    const first = (await h.call(tool, args, WHOLE)).structured;
    // The lists that are under way when the limit is reached still arrive.
    expect(listsRead().length * HISTORY).toBeGreaterThanOrEqual(MAX_HELD_SNAPSHOTS);
    expect(listsRead().length).toBeLessThan(groups.length);
    expect(first.unexpected_gaps).not.toEqual([]);
    const second = (await h.call(tool, { cursor: first.cursor }, WHOLE)).structured;
    expect(second.cursor).toBeUndefined();
    return { pages: [first, second], groups, damaged };
  }

  test('coverage reads them in turn, and skips no guest', async () => {
    const { pages, groups } = await readAllPages('check_backup_coverage', {});
    const rows = pages.flatMap(({ guests }) => guests).filter(({ backup_storage }) => backup_storage === 'pbs-bulk');
    expect(rows.map(({ vmid }) => String(vmid)).sort()).toEqual(groups.map(({ id }) => id).sort());
    expect(rows.filter(({ copy_verified }) => copy_verified === 'unseen')).toEqual([]);
  });

  test('the health check finds the damage in the last group', async () => {
    const { pages, damaged } = await readAllPages('check_health', { area: ['backups'] });
    expect(pages[1].findings).toContainEqual(expect.objectContaining({ id: 'PBS-V01', on: [`pbs bulk vm/${damaged.id}`] }));
  });
});

test('a report lists the snapshots of each group once', async () => {
  const servers = [];
  await dataOf({ guests: 75, backupServer: { history: 20 } }, (h) => servers.push(h.backupServer()));
  const lists = servers.flatMap(snapshotLists);
  expect(lists.length).toBeGreaterThan(10);
  expect(lists).toEqual([...new Set(lists)]);
});
