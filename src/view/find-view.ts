/** The results of the page's search box. */

import { thousands } from '../answer/units.ts';
import { answerOf, type Replies, type RepliesTo, type Row, rows, text, texts } from './answers.ts';
import { muted, mutedLine } from './elements.ts';
import { drawHeader } from './header.ts';
import { link, links, placeholderPart, placeholderTitle, route, type View, type ViewContext } from './parts.ts';
import { table } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

/** Maximum number of rows shown. */
const MAX_ROWS = 300;

/**
 * A deep search asks every guest, so it runs only on request, or if the quick search has found nothing.
 *
 * @param repliesTo returns the replies so far
 */
export function searchView(query: string, wantsDeep: boolean, repliesTo: RepliesTo): View {
  const questionsFor = (deep?: true) => ({ Found: { tool: 'search_inventory', args: { query, deep } } });
  const quickAnswer = wantsDeep ? undefined : answerOf(repliesTo(questionsFor())['Found']);
  const isDeep = wantsDeep || (quickAnswer !== undefined && rows(quickAnswer, 'found').length === 0);
  return {
    questions: questionsFor(isDeep || undefined),
    draw: (context, replies) => drawSearchResults(context, replies, query, isDeep),
  };
}

function drawSearchResults(context: ViewContext, replies: Replies, query: string, isDeep: boolean): readonly Element[] {
  const reply = replies['Found'];
  const answer = answerOf(reply);
  if (answer === undefined)
    return [
      drawHeader(context, replies, placeholderTitle(reply, `the matches for ${query}`)),
      placeholderPart(context, 'Found', reply),
    ];
  const matches = rows(answer, 'found');
  const howMany = matches.length === 0 ? 'Nothing' : thousands(matches.length);
  const caveat = matches.length === 0 && answer['coverage'] !== 'complete' ? ' in what could be searched' : '';
  const columns = [
    ['', (row: Row) => matchLink(context, row)],
    ['', (row: Row) => text(row, 'kind')],
    ['', (row: Row) => text(row, 'node'), 'from-medium'],
    ['', (row: Row) => texts(row, 'match').join('; '), 'wraps'],
  ] as const;
  const cutNote =
    matches.length > MAX_ROWS && mutedLine(`Showing the first ${MAX_ROWS}. Type more of the name to narrow the search.`);
  const deepLink =
    !isDeep && links(context, [route('find', query, 'deep'), 'Also search volumes, settings and reported addresses']);
  return [
    drawHeader(context, replies, `${howMany} found for ${query}${caveat}.`),
    h('div', table(columns, matches.slice(0, MAX_ROWS)), cutNote, deepLink),
  ];
}

function matchLink(context: ViewContext, row: Row): Child {
  const [kind, id = '', name] = [text(row, 'kind'), text(row, 'id'), text(row, 'name')];
  const words = name === undefined || name === id ? id : [muted(id), ' ', name];
  if (kind === 'guest') return link(context, `guest/${id}`, words);
  if (kind === 'node') return link(context, route('metrics', 'node', id), words);
  return words;
}
