/** The card in a chat. It draws the one answer that the model got, so the two agree, and links to the views that show more. */
import { type Answer, type Failure, record, rows } from './answers.ts';
import { backupsCard } from './backups-card.ts';
import { guestCard, guestsCard } from './guest-card.ts';
import { answerHeader } from './header.ts';
import { healthCard, overviewCard } from './health-card.ts';
import { incidentsCard } from './incidents-view.ts';
import { drawMetrics } from './metrics-view.ts';
import { drawNotes, filterLabels, loadingBar, type ViewContext } from './parts.ts';
import { plainParts, plainRows } from './plain-parts.ts';
import type { CardName } from './tools.ts';
import { type Child, h } from './tree.ts';

/** What a tool call in a chat ends with. `lines` is an answer that arrived as text only, starting with its headline. */
export type Result =
  | { readonly card: string; readonly answer: Answer }
  | { readonly lines: readonly string[] }
  | { readonly cancelled: true }
  | Failure;

type Draw = (context: ViewContext, answer: Answer) => Child;

const CARDS: Readonly<Record<CardName, Draw>> = {
  overview: overviewCard,
  health: healthCard,
  backups: backupsCard,
  metrics: (context, answer) => [drawMetrics(context, { Metrics: { answer } }), drawNotes(answer)],
  guest: guestCard,
  guests: guestsCard,
  incidents: incidentsCard,
  tables: tablesCard,
};

/**
 * @param result undefined while the call is running
 * @param isAsking true while the card repeats the call
 */
export function drawCard(context: ViewContext, result: Result | undefined, isAsking: boolean): Child {
  if (result === undefined) return [h('header', h('h1', 'Waiting for the answer …')), loadingBar('The answer')];
  if ('cancelled' in result) return h('header', h('h1', 'The call was cancelled.'));
  if ('error' in result) return h('header', h('h1', 'The call failed.'), h('p.error', result.error));
  if ('lines' in result) {
    const [headline, ...laterLines] = result.lines;
    return [h('header', h('h1', headline)), isAsking ? loadingBar('The answer') : h('pre', laterLines.join('\n'))];
  }
  const draw = Object.entries(CARDS).find(([name]) => name === result.card)?.[1] ?? tablesCard;
  return draw(context, result.answer);
}

/** Shows the rows with the columns that the model picked. */
function tablesCard(context: ViewContext, answer: Answer): Child {
  const mainTables = ['findings', 'guests'];
  return [
    answerHeader(context, answer, filterLabels(record(answer['asked']))),
    plainRows(mainTables.flatMap((name) => rows(answer, name))),
    plainParts(context, answer, mainTables),
    drawNotes(answer),
  ];
}
