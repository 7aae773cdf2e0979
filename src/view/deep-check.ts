/** On a large cluster, the health check covers only some guests in detail. This leads to the check that covers all. */

import { copyableCommand } from './advice.ts';
import { type Answer, healthRows, text } from './answers.ts';
import { type Child, h } from './tree.ts';

/** Whether the health check chose to leave out some guests' details. A report's check never does. */
export function checksOnlySomeGuests(answer: Answer): boolean {
  return healthRows(answer, 'unseen').some(({ spared }) => spared === 'guests');
}

/** Only the page's own server adds a `deep_command`. In a chat, the assistant makes the call. */
export function drawDeepCheckAdvice(answers: readonly Answer[]): Child {
  const answer = answers.find(checksOnlySomeGuests);
  if (answer === undefined) return undefined;
  const limit = h('b', 'Only some guests were checked in detail.');
  const command = text(answer, 'deep_command');
  if (command === undefined) return h('p.footnote', limit, ' To check all, ask your assistant for check_health deep=true.');
  return [h('p.footnote', limit, ' To check all, run:'), copyableCommand(command)];
}
