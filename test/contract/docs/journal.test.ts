import { expect, it } from 'vitest';
import { REBOOT_QUESTION } from '../../../src/cli/demo-questions.ts';
import { openHarness } from '../../support/harness.ts';
import { keepPart } from './keep.ts';

it("the manual's digest is real", async () => {
  const demo = await openHarness({ frozenClock: true, coarseHistory: false, crash: true, systemLog: true });
  const { text, isError } = await demo.call(REBOOT_QUESTION.tool, REBOOT_QUESTION.args);
  await demo.close();
  expect(isError, text).toBe(false);
  keepPart('docs/journal.md', 'digest', ['```text', text, '```'].join('\n'));
});
