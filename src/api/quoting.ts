import { joinWords, type Phrase, variable } from '../util/words/phrase.ts';
import type { Params } from './allow-list.ts';

/**
 * Turns a server's message into a `Phrase` whose variable parts are marked: the request's node, storage and guest, and any
 * number. Messages that differ only in these, such as "VM 100 not running" and "VM 101 not running", can then be merged.
 */
export function markVariables(message: string, params: Params): Phrase {
  const kindByName = new Map<string, 'vmid' | 'storage' | 'node'>();
  for (const kind of ['vmid', 'storage', 'node'] as const) {
    if (params[kind] !== undefined) kindByName.set(String(params[kind]), kind);
  }
  const namePatterns = [...kindByName.keys()].map(wholeWordPattern);
  const nameOrNumber = new RegExp(`(${[...namePatterns, '\\d+'].join('|')})`);
  // Splitting at a capturing group puts the matches at the odd positions.
  const pieces = message
    .split(nameOrNumber)
    .map((text, index) => (index % 2 === 0 ? text : variable(kindByName.get(text) ?? 'number', text)));
  return joinWords(pieces, '');
}

/** Returns a pattern that matches `pve1`, but not within `pve10` or `pve1-old`. */
function wholeWordPattern(name: string): string {
  const escaped = name.replace(/[^\w-]/g, '\\$&');
  return `(?<![\\w-])${escaped}(?![\\w-])`;
}
