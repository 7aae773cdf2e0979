import { expect, test } from 'vitest';
import { openWorkers } from '../../support/node-workers.ts';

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
  expect(summary.match(/Time ran out/g), summary).toHaveLength(1);
  expect(cursor).toBeDefined();
});

test('a scan that runs out of time sends none of the requests that were still queued', async () => {
  const lab = await openWorkers({ nodes: 1, guests: 120 });
  lab.takes = ({ path }) => (path.endsWith('/config') ? 2_000 : 0);
  const { structured } = await lab.run(lab.start({ role: 'auditor' }).call('list_guests', { where: ['onboot=1'] }));
  expect(structured.cursor).toBeDefined();
  expect(lab.peak).toBe(3);
});
