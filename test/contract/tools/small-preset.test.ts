import { afterAll, expect, it } from 'vitest';
import { loadSettings } from '../../../src/config/load-settings.ts';
import { instructionsFor } from '../../../src/server/instructions.ts';
import { listTools } from '../../../src/server/list-tools.ts';
import { missingTools } from '../../../src/server/missing-tools.ts';
import { openHarness } from '../../support/harness.ts';

const { toolsets, small, maxAnswerChars } = await loadSettings({ env: {}, flags: { toolsets: 'small' }, clusters: new Map() });
const settings = { toolsets, small, maxAnswerChars };
const demo = await openHarness({ settings, backupServer: {} });
afterAll(() => demo.close());

const missing = missingTools(demo.runtime);
const lacking = (text: string) => [...missing.names].filter((name) => text.includes(name));

it('lists few tools, and neither they nor the instructions name another', () => {
  const listed = JSON.stringify(listTools(demo.runtime));
  // A token of JSON is at least four characters.
  expect(listed.length).toBeLessThan(4 * 1_600);
  expect(lacking(listed + instructionsFor(1, true))).toEqual([]);
});

it("can't be combined with toolsets", async () => {
  await expect(loadSettings({ env: {}, flags: { toolsets: 'small,logs' }, clusters: new Map() })).rejects.toMatchObject({
    problems: [{ variable: '--toolsets' }],
  });
});
