/** Looks at what a view draws, without a browser. */
import type { Answer, Question, Reply, Row } from '../../src/view/answers.ts';
import { type Child, type Element, h, toText } from '../../src/view/tree.ts';
import { viewAt } from '../../src/view/views.ts';

export const LIVE_PAGE = { cluster: '', card: false, live: true };

/** The elements with this tag, outside anything that is folded. */
export function visible(drawn: Child, tag: string): readonly Element[] {
  return h('div', drawn).children.flatMap((node) => {
    if (typeof node === 'string') return [];
    const isFolded = node.tag === 'details' && node.attributes['open'] !== true;
    return [...(node.tag === tag ? [node] : []), ...visible(isFolded ? node.children.slice(0, 1) : node.children, tag)];
  });
}

/** The section with this name, such as `Backups`. */
export function partNamed(drawn: Child, name: string): Element | undefined {
  return [...visible(drawn, 'details'), ...visible(drawn, 'div')].find(
    (element) => element.attributes['class'] === 'part' && toText(visible(element, 'span')[0]) === name,
  );
}

/** Turns rows into the columns that the view gets. */
export function columns(...rows: readonly Row[]): Row {
  const keys = new Set(rows.flatMap(Object.keys));
  return Object.fromEntries([...keys].map((key) => [key, rows.map((row) => row[key] ?? null)]));
}

/** Draws the view at a route. A question without an answer here gets an empty one, except that all guests match. */
export function drawnAt(route: string, answers: Readonly<Record<string, Answer>>): Child {
  const { questions, draw } = viewAt(route);
  const given: Readonly<Record<string, Answer | undefined>> = { Matches: answers['Guests'], ...answers };
  return draw(LIVE_PAGE, Object.fromEntries(Object.keys(questions).map((name) => [name, { answer: given[name] ?? {} }])));
}

/** Asks a view's questions, and draws it with the replies. */
export async function askAndDraw(route: string, ask: (question: Question) => Promise<Reply>): Promise<Child> {
  const { questions, draw } = viewAt(route);
  const replies: Record<string, Reply> = {};
  for (const [name, question] of Object.entries(questions)) replies[name] = await ask(question);
  return draw(LIVE_PAGE, replies);
}

/** The row of a table that begins with this guest. */
export function lineOf(drawn: Child, vmid: number): Child {
  return visible(drawn, 'tr').find((row) => toText(row).startsWith(`${vmid} `));
}

/** The classes and the words of each day in a calendar, oldest first. */
export function daysIn(drawn: Child): readonly { readonly classes: readonly string[]; readonly words: string }[] {
  return visible(drawn, 'i')
    .filter(({ attributes }) => attributes['tabindex'] !== undefined)
    .map(({ attributes }) => ({ classes: String(attributes['class']).split(' '), words: String(attributes['aria-label']) }));
}

export function linksIn(drawn: Child): readonly unknown[] {
  return visible(drawn, 'a').map(({ attributes }) => attributes['href']);
}
