/** The results of the page's search box. */

import { thousands } from '../answer/units.ts';
import { answerOf, type Question, type Replies, type Row, rows, text, texts } from './answers.ts';
import { muted, mutedLine } from './elements.ts';
import { drawHeader } from './header.ts';
import { link, placeholderPart, placeholderTitle, route, type ViewContext } from './parts.ts';
import { table } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

/** Maximum number of rows shown. */
const MAX_ROWS = 300;

export function findQuestions(query: string): Readonly<Record<string, Question>> {
  return { Found: { tool: 'search_inventory', args: { query } } };
}

export function drawSearchResults(context: ViewContext, replies: Replies, query: string): readonly Element[] {
  const reply = replies['Found'];
  const answer = answerOf(reply);
  if (answer === undefined)
    return [
      drawHeader(context, replies, placeholderTitle(reply, `the matches for ${query}`)),
      placeholderPart(context, 'Found', reply),
    ];
  const matches = rows(answer, 'found');
  const howMany = matches.length === 0 ? 'Nothing' : thousands(matches.length);
  const columns = [
    ['', (row: Row) => matchLink(context, row)],
    ['', (row: Row) => text(row, 'kind')],
    ['', (row: Row) => text(row, 'node')],
    ['', (row: Row) => texts(row, 'match').join('; ')],
  ] as const;
  const cutNote =
    matches.length > MAX_ROWS && mutedLine(`Showing the first ${MAX_ROWS}. Type more of the name to narrow the search.`);
  return [
    drawHeader(context, replies, `${howMany} found for ${query}.`),
    h('div', table(columns, matches.slice(0, MAX_ROWS)), cutNote),
  ];
}

function matchLink(context: ViewContext, row: Row): Child {
  const [kind, id = '', name] = [text(row, 'kind'), text(row, 'id'), text(row, 'name')];
  const words = name === undefined || name === id ? id : [muted(id), ' ', name];
  if (kind === 'guest') return link(context, `guest/${id}`, words);
  if (kind === 'node') return link(context, route('metrics', 'node', id), words);
  return words;
}
