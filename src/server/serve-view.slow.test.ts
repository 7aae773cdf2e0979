import { expect, onTestFinished, test } from 'vitest';
import { type HarnessOptions, openHarness } from '../../test/support/harness.ts';
import { FULLY_CHECKED } from '../health/engine/budget.ts';
import { HEALTH_QUESTIONS } from '../view/problems.ts';
import { serveView } from './serve-view.ts';

async function askForDeepCommand(options: HarnessOptions, hasOtherCluster: boolean): Promise<unknown> {
  const { runtime, close } = await openHarness(options);
  const otherClusters = hasOtherCluster ? runtime.settings.clusters : undefined;
  const view = await serveView({ ...runtime, settings: { ...runtime.settings, otherClusters } }, 0);
  onTestFinished(() => view.close().then(close));
  const response = await fetch(`${view.url}call`, { method: 'POST', body: JSON.stringify(HEALTH_QUESTIONS['Health']) });
  return Object(await response.json()).answer.deep_command;
}

test.each([
  [3, false, undefined],
  [2 * FULLY_CHECKED, false, 'mcp-proxmox report --out all-guests.html'],
  [2 * FULLY_CHECKED, true, 'mcp-proxmox report --out all-guests.html --cluster demo'],
])('with %i guests (another cluster: %s), the command that checks all is %s', async (guests, hasOtherCluster, command) => {
  expect(await askForDeepCommand({ guests }, hasOtherCluster)).toBe(command);
});
