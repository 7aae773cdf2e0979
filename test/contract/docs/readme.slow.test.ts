import { expect, it } from 'vitest';
import { type Question, REBOOT_QUESTION, RESTORE_QUESTION } from '../../../src/cli/demo-questions.ts';
import { answerForTerminal } from '../../../src/cli/terminal-answer.ts';
import { openHarness } from '../../support/harness.ts';
import { keepPart } from './keep.ts';

const BROKEN_QUESTION: Question = {
  ask: 'What is broken?',
  tool: 'check_health',
  args: { limit: 4 },
  shown: { sections: ['findings'], columns: ['severity', 'what', 'on'] },
};

it.each([
  ['broken', BROKEN_QUESTION, BROKEN_QUESTION.shown],
  ['restore', RESTORE_QUESTION, undefined],
  ['reboot', REBOOT_QUESTION, REBOOT_QUESTION.shown],
])("the README's answer '%s' is real", async (name, { ask, tool, args }, shown) => {
  const demo = await openHarness({ frozenClock: true, coarseHistory: false, backupServer: {}, crash: true, systemLog: true });
  const { text, isError } = await demo.call(tool, args);
  await demo.close();
  expect(isError, text).toBe(false);
  const part = ['```text', `> ${ask}`, ...answerForTerminal(text, 100, shown), '```'].join('\n');
  expect(part).not.toContain('…');
  keepPart('README.md', name, part);
});
