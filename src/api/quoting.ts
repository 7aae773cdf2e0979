import { joinWords, type Phrase, variable } from '../util/words/phrase.ts';
import type { Params } from './allow-list.ts';

/** Marks the request's node, storage and guest, and any other number, where they stand as whole words in a server's own message. */
export function quoting(message: string, params: Params): Phrase {
  const names = new Map(
    (['vmid', 'storage', 'node'] as const).flatMap((kind) => (params[kind] === undefined ? [] : [[String(params[kind]), kind]])),
  );
  const escaped = [...names.keys()].map((name) => name.replace(/[^\w-]/g, '\\$&'));
  const pattern = new RegExp(`(${[...escaped.map((name) => `(?<![\\w-])${name}(?![\\w-])`), '\\d+'].join('|')})`);
  // Splitting at a capturing group puts the matches at the odd positions.
  const pieces = message.split(pattern).map((text, at) => (at % 2 === 0 ? text : variable(names.get(text) ?? 'number', text)));
  return joinWords(pieces, '');
}
