import { expect, it } from 'vitest';
import { REBOOT_QUESTION, RESTORE_QUESTION } from '../../../src/cli/demo-questions.ts';
import { answerForTerminal } from '../../../src/cli/terminal-answer.ts';
import { openHarness } from '../../support/harness.ts';
import { keepPart } from './keep.ts';

it.each([
  ['restore', RESTORE_QUESTION, undefined],
  ['reboot', REBOOT_QUESTION, REBOOT_QUESTION.shown],
])("the README's answer on a %s is real", async (part, { ask, tool, args }, shown) => {
  const demo = await openHarness({ frozenClock: true, coarseHistory: false, backupServer: {}, crash: true, systemLog: true });
  const { text, isError } = await demo.call(tool, args);
  await demo.close();
  expect(isError, text).toBe(false);
  expect(text).not.toContain('…');
  keepPart('README.md', part, ['```text', `> ${ask}`, ...answerForTerminal(text, 100, shown), '```'].join('\n'));
});
