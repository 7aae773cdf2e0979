import { describe, expect, test } from 'vitest';
import { type Job, openWorkers } from '../../support/node-workers.ts';

test.each([
  ['list_guests', { fields: ['vmid', 'onboot'] }, /\/(config|pending)$/],
  ['list_guests', { status: 'running', fields: ['vmid', 'onboot'] }, /\/(config|pending)$/],
  ['list_guests', { where: ['status=running'], fields: ['vmid', 'onboot'] }, /\/(config|pending)$/],
  ['check_backup_coverage', {}, /\/prunebackups$/],
])('%s %j says in its first line that time ran out, and gives a cursor', async (tool, args, slow) => {
  const lab = await openWorkers({ nodes: 2, guests: 40, release: '9.2.11' });
  const ask = async (more = {}) => (await lab.run(lab.start({ role: 'auditor' }).call(tool, { ...args, ...more }))).structured;
  expect((await ask({ limit: 3 })).summary).not.toMatch(/Time ran out/);
  lab.takes = ({ path, query }) => (slow.test(path) && (query.vmid || tool === 'list_guests') ? 6_000 : 0);
  const { summary, cursor } = await ask();
  expect(summary.match(/Time ran out/gi), summary).toHaveLength(1);
  expect(cursor).toBeDefined();
});

test('a scan that runs out of time sends none of the requests that were still queued', async () => {
  const lab = await openWorkers({ nodes: 1, guests: 120 });
  lab.takes = ({ path }) => (path.endsWith('/config') ? 2_000 : 0);
  const { structured } = await lab.run(lab.start({ role: 'auditor' }).call('list_guests', { where: ['onboot=1'] }));
  expect(structured.cursor).toBeDefined();
  expect(lab.peak).toBe(3);
});

describe('list_guests with a slow backup server that is asked guest by guest', () => {
  const isAboutOneGuest = ({ path, query }: Job) => path.endsWith('/prunebackups') && query.vmid !== undefined;

  async function openLab(sort: string) {
    const lab = await openWorkers({ nodes: 2, guests: 40, release: '9.2.11' });
    const args = { sort, fields: ['vmid', 'last_backup', 'backup_state'] };
    const ask = async (cursor?: string) =>
      (await lab.run(lab.start({ role: 'auditor' }).call('list_guests', { ...args, cursor }))).structured;
    return { lab, ask, allRows: (await ask()).guests };
  }

  test.each(['vmid', 'name'])(
    "sort=%s ends the page before the first guest whose backups weren't read, and continues there",
    async (sort) => {
      const { lab, ask, allRows } = await openLab(sort);
      lab.takes = (job) => (isAboutOneGuest(job) ? 700 : 0);
      const { guests, cursor } = await ask();
      expect(guests.length).toBe({ vmid: 16, name: 9 }[sort]);
      expect(guests.length).toBeLessThan(allRows.length);
      lab.recover();
      expect([...guests, ...(await ask(cursor)).guests]).toEqual(allRows);
    },
  );

  test('reads the first rows first, so that paging advances even if it is very slow', async () => {
    const { lab, ask, allRows } = await openLab('name');
    lab.takes = (job) => (isAboutOneGuest(job) ? 6_000 : 0);
    const { guests, cursor } = await ask();
    expect(guests[0]).toEqual(allRows[0]);
    lab.recover();
    expect((await ask(cursor)).guests).toEqual(allRows.slice(guests.length));
  });
});
