/** What "Metrics" opens on: the choice of a node, storage or guest, or the charts of the only node. */

import { createAlarmLookup } from './alarms.ts';
import { answerOf, emptyMessage, number, type Question, type Replies, type Reply, rows, text } from './answers.ts';
import { CAPACITY_QUESTIONS, nodesPart } from './capacity-parts.ts';
import { footnote, muted } from './elements.ts';
import { count } from './format.ts';
import { guestFiguresQuestion } from './guests-view.ts';
import { drawHeader, withoutHealthAnswer } from './header.ts';
import { drawMetrics, type MetricsSubject, metricsQuestions } from './metrics-view.ts';
import { link, part, partOrPlaceholder, placeholderTitle, route, type ViewContext } from './parts.ts';
import { HEALTH_QUESTIONS } from './problems.ts';
import { storagePart } from './storage-part.ts';
import { type Child, type Element, h } from './tree.ts';

const MAX_GUESTS = 300;

/** @param replies those to `CAPACITY_QUESTIONS`, which say whether there is only one node to ask about */
export function metricsIndexQuestions(replies: Replies): Readonly<Record<string, Question>> {
  const subject = findOnlyNode(replies);
  const chartQuestions = subject === undefined ? {} : metricsQuestions(subject);
  return { ...chartQuestions, ...CAPACITY_QUESTIONS, Guests: guestFiguresQuestion(), ...HEALTH_QUESTIONS };
}

function findOnlyNode(replies: Replies): MetricsSubject | undefined {
  const [node, ...others] = rows(answerOf(replies['Capacity']), 'nodes');
  if (node === undefined || others.length > 0) return undefined;
  return { kind: 'node', name: text(node, 'node') ?? '', frame: 'day', node: undefined };
}

/** Lists the storages and guests, each with a link to its metrics, after the nodes or the only node's charts. */
export function drawMetricsIndex(context: ViewContext, replies: Replies): readonly Element[] {
  const alarms = createAlarmLookup(answerOf(replies['Health']));
  const storages = storagePart(context, replies, alarms);
  const guests = h('div.wide', guestChoice(context, replies['Guests']));
  const shownReplies = withoutHealthAnswer(replies);
  if ('Metrics' in replies)
    return [...drawMetrics(context, shownReplies, findOnlyNode(replies)), h('div.wide', storages), guests];
  const capacity = replies['Capacity'];
  const title = capacity === undefined ? placeholderTitle(capacity, 'the nodes') : 'Metrics for which node, storage or guest?';
  return [drawHeader(context, shownReplies, title), h('div.columns', nodesPart(context, capacity, alarms), storages), guests];
}

/** Offers the guests that are off too, because their history remains. */
function guestChoice(context: ViewContext, reply: Reply): Child {
  return partOrPlaceholder(context, 'Guests', reply, (answer) => {
    const guests = rows(answer, 'guests').filter(({ status }) => status !== 'template');
    const choices = guests.slice(0, MAX_GUESTS).map((row) => {
      const vmid = number(row, 'vmid');
      return link(context, route('metrics', 'guest', vmid), muted(vmid), ' ', text(row, 'name'));
    });
    return part(context, 'Guests', guests.length === 0 ? emptyMessage(answer) : count(guests.length, 'guest'), [
      h('p.choices', choices),
      guests.length > MAX_GUESTS && footnote(`Showing ${MAX_GUESTS}. `, link(context, 'guests', 'Find the others in the list ›')),
    ]);
  });
}
