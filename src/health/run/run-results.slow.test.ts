import { expect, test } from 'vitest';
import { dataOf, reportOf } from '../../../test/support/reports.ts';

test("a node that doesn't respond is kept as that, and as the place of what is missing", async () => {
  const data = await dataOf({ nodes: 2, guests: 2 }, ({ demo }) => demo.faults.add({ kind: 'status-595', match: '/nodes/pve2' }));
  const reasons = data.checked.mainDataGaps.flatMap((gap) => gap.reasons);
  expect(data.checked.nodeOutages).toContainEqual(expect.stringContaining('pve2'));
  expect(reasons).toContainEqual(expect.objectContaining({ host: 'pve2', isWholeHost: true }));
  expect(reportOf(data).json).toMatchObject({ unanswered: data.checked.nodeOutages });
});
