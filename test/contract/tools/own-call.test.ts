/** A `Next:` line never repeats the call that it ends. next-lines.slow.test.ts follows the lines of all tools. */
import { expect, it } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { defineToolFor } from '../../../src/toolkit/define-tool.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { suggestedCalls } from '../../support/follow-next.ts';
import { openHarness } from '../../support/harness.ts';

const callsIn = ({ text }: { readonly text: string }) => suggestedCalls(text).map(({ call }) => call);

it("an answer's step is left out once it has been followed", async () => {
  const harness = await openHarness({ role: 'full' });
  const step = ['review_access', { fields: 'subject,what,change' }] as const;
  expect(callsIn(await harness.call('review_access'))).toContainEqual(step);
  expect(callsIn(await harness.call(...step))).not.toContainEqual(step);
  await harness.close();
});

it.each([
  ['list_nodes', [['check_health', {}]]],
  ['check_health', []],
])('after a timeout, %s suggests %j', async (name, expected) => {
  const labels = { name, title: '', toolset: 'cluster', description: '', searchHint: '' } as const;
  const run = () => Promise.reject(new ApiError('timeout', 'No response.'));
  const tool = defineToolFor(pve, { ...labels, params: {}, output: {}, run });
  expect(callsIn(await runTool(tool, {}, [], { form: 'text', maxChars: 1_000 }))).toEqual(expected);
});
