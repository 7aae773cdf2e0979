/** On a large cluster, the health check covers only some guests in detail. This leads to the check that covers all. */

import { copyableCommand } from './advice.ts';
import { type Answer, items, record, text } from './answers.ts';
import { type Child, h } from './tree.ts';

/** Whether the answer suggests a deep check of everything. One of certain areas follows a lack of time instead. */
export function suggestsDeepCheck(answer: Answer): boolean {
  return items(answer['next_calls'])
    .map(record)
    .some(({ tool, args }) => tool === 'check_health' && JSON.stringify(args) === '{"deep":true}');
}

/** Only the page's own server adds a `deep_command`. In a chat, the assistant makes the call. */
export function drawDeepCheckAdvice(answers: readonly Answer[]): Child {
  const answer = answers.find(suggestsDeepCheck);
  if (answer === undefined) return undefined;
  const limit = h('b', 'Only some guests were checked in detail.');
  const command = text(answer, 'deep_command');
  if (command === undefined) return h('p.footnote', limit, ' To check all, ask your assistant for check_health deep=true.');
  return [h('p.footnote', limit, ' To check all, run:'), copyableCommand(command)];
}
