import { afterAll, expect, test } from 'vitest';
import { DEFAULT_TOOLSETS, type ToolsetName } from '../../../src/config/toolsets.ts';
import { callTool } from '../../../src/server/call-tool.ts';
import { listTools } from '../../../src/server/list-tools.ts';
import { toolsOf } from '../../../src/tools/catalog.ts';
import { openHarness } from '../../support/harness.ts';

const TIMELINE = 'get_incident_timeline';
const { runtime, close } = await openHarness({ guests: 2 });
afterAll(close);

test('the timeline is a default tool, and a server with only logs keeps it', () => {
  const has = (toolsets: readonly ToolsetName[]) => toolsOf({ toolsets }).some(({ name }) => name === TIMELINE);
  expect([has(DEFAULT_TOOLSETS), has(['logs']), has(['guests'])]).toEqual([true, true, false]);
});

test.each([
  ['logs', true],
  ['guests', false],
] as const)('a caller and a cluster that have only %s can call it: %s', async (toolset, can) => {
  const clusters = new Map([...runtime.settings.clusters].map(([name, cluster]) => [name, { ...cluster, toolsets: [toolset] }]));
  const limited = { ...runtime, settings: { ...runtime.settings, clusters } };
  const caller = { name: 'desk', toolsets: new Set([toolset]) };
  const { signal } = new AbortController();
  const result = await callTool(limited, TIMELINE, { since: '5m' }, { caller, signal, progress: undefined });
  expect(result?.isError !== true).toBe(can);
  expect(listTools(limited).some(({ name }) => name === TIMELINE)).toBe(can);
});
