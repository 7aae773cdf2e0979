import { expect, test } from 'vitest';
import { readForReport } from '../../../src/report/read-for-report.ts';
import { openWorkers } from '../../support/node-workers.ts';

test('a second look rereads everything but the logs of finished tasks', async () => {
  const lab = await openWorkers({ nodes: 2, guests: 12 });
  const { runtime } = lab.start({ role: 'auditor', isForReport: true });
  async function look() {
    await lab.run(readForReport(runtime, false, { budgetMs: 300_000 }));
    return new Set(lab.sent.splice(0).map(({ path }) => decodeURIComponent(path)));
  }
  const first = [...(await look())];
  await lab.pass(30);
  const finished = [...lab.demo.world.tasks.values()].flat().filter(({ endtime }) => endtime !== undefined);
  const logs = finished.map(({ node, upid }) => `/nodes/${node}/tasks/${upid}/log`);
  const others = first.filter((path) => !logs.includes(path));
  expect(others.length).toBeLessThan(first.length);
  expect(await look()).toEqual(new Set(others));
});
