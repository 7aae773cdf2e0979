/** What "Metrics" opens on: the choice of a node or storage, or the charts of the only node. */

import { createAlarmLookup } from './alarms.ts';
import { answerOf, type Question, type Replies, rows, text } from './answers.ts';
import { CAPACITY_QUESTIONS, nodesPart } from './capacity-parts.ts';
import { drawHeader, withoutHealthAnswer } from './header.ts';
import { drawMetrics, metricsQuestions } from './metrics-view.ts';
import { placeholderTitle, type ViewContext } from './parts.ts';
import { HEALTH_QUESTIONS } from './problems.ts';
import { storagePart } from './storage-part.ts';
import { type Element, h } from './tree.ts';

/** @param replies those to `CAPACITY_QUESTIONS`, which say whether there is only one node to ask about */
export function metricsIndexQuestions(replies: Replies): Readonly<Record<string, Question>> {
  const name = findOnlyNode(replies);
  const chartQuestions = name === undefined ? {} : metricsQuestions({ kind: 'node', name, frame: 'day', node: undefined });
  return { ...chartQuestions, ...CAPACITY_QUESTIONS, ...HEALTH_QUESTIONS };
}

function findOnlyNode(replies: Replies): string | undefined {
  const [node, ...others] = rows(answerOf(replies['Capacity']), 'nodes');
  return node === undefined || others.length > 0 ? undefined : text(node, 'node');
}

/** Lists the storages, each with a link to its metrics, beside the nodes or below the only node's charts. */
export function drawMetricsIndex(context: ViewContext, replies: Replies): readonly Element[] {
  const alarms = createAlarmLookup(answerOf(replies['Health']));
  const storages = storagePart(context, replies, alarms);
  const shownReplies = withoutHealthAnswer(replies);
  if ('Metrics' in replies) return [...drawMetrics(context, shownReplies), h('div.wide', storages)];
  const capacity = replies['Capacity'];
  const title = capacity === undefined ? placeholderTitle(capacity, 'the nodes') : 'Metrics for which node or storage?';
  return [drawHeader(context, shownReplies, title), h('div.columns', nodesPart(context, capacity, alarms), storages)];
}
