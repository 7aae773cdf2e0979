import { expect, test } from 'vitest';
import { hostRows } from './briefing-tables.ts';

test("the root file system's usage leaves out its reserve, as its alarm does", () => {
  const status = { memory: {}, root: { used: 948, free: 0, total: 1000 } };
  expect(hostRows({ host: { status }, survey: { server: 'pbs1' } })).toMatchObject([{ root_used: 1 }]);
});
