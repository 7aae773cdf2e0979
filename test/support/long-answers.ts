/** Makes the demo's lists and values long, and follows what an answer offers to its end. */
import type { ToolOutcome } from '../../src/toolkit/run-tool.ts';
import type { Args } from './examples.ts';

type Ask = (args: Args) => Promise<ToolOutcome>;

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

/** The words of a long value. An answer that shows the first must lead to all the others. */
export const LONG_WORDS = times(40, (index) => `word${index}end`);
/** The items of a long list. As a bridge's routes, they fill more than a page. */
export const LONG_ITEMS = times(300, (index) => `198.18.${index >> 8}.${index & 255}/32`);

const FREE_TEXT = ['comment', 'comments', 'Comment', 'description', 'notes', 'alias', 'notes-template'];

/** Lists that get more rows, by their path. */
const MORE_ROWS: readonly (readonly [RegExp, (rows: object[]) => object[]])[] = [
  [/\/firewall\/ipset\/[^/]+$/, () => LONG_ITEMS.map((cidr) => ({ cidr }))],
  [/\/firewall\/aliases$/, (rows) => [...rows, ...times(80, (n) => ({ name: `host${n}`, cidr: `198.19.0.${n}` }))]],
  [/\/firewall\/rules$/, (rows) => [...rows, ...times(60, (n) => ({ ...rows[0], pos: rows.length + n, dport: `${9000 + n}` }))]],
  [/\/nodes\/[^/]+\/network$/, (rows) => [...rows, { iface: 'vmbr9', type: 'bridge', options: LONG_ITEMS.map(route) }]],
  [/\/sdn\/zones$/, (rows) => [...rows, { zone: 'wide', type: 'vxlan', peers: LONG_ITEMS.join(',') }]],
];

function route(address: string): string {
  return `up ip route add ${address}`;
}

/** Lengthens each comment of a response, and the lists in `MORE_ROWS`. */
export function lengthen(path: string, body: string): string {
  const response = JSON.parse(body, (key, value) =>
    FREE_TEXT.includes(key) && typeof value === 'string' ? `${value} ${LONG_WORDS.join(' ')}` : value,
  );
  const more = MORE_ROWS.find(([pattern]) => pattern.test(path))?.[1];
  return JSON.stringify(more && Array.isArray(response.data) ? { ...response, data: more(response.data) } : response);
}

/** Returns the cursors in an answer's `Next:` lines, or in its keys `cursor` and `next`. */
export function cursorsOf({ text, structured }: ToolOutcome): string[] {
  const steps = structured === undefined ? text.split('\n').filter((line) => line.startsWith('Next: ')) : (structured.next ?? []);
  return [structured?.cursor ?? [], ...steps.map((step) => /cursor="([\w-]+)"/.exec(step)?.[1] ?? [])].flat();
}

/** Returns the answer, and all that its cursors lead to. Like an assistant, it passes nothing but the cursor. */
export async function followCursors(ask: Ask, args: Args): Promise<ToolOutcome[]> {
  const pages = [await ask(args)];
  for (const page of pages) {
    if (page.isError) throw new Error(page.text);
    if (pages.length > 200) throw new Error('the cursors do not end');
    for (const cursor of cursorsOf(page)) pages.push(await ask({ cursor }));
  }
  return pages;
}
