/** Looks at what a view draws, without a browser. */
import type { Answer, Row } from '../../src/view/answers.ts';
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
