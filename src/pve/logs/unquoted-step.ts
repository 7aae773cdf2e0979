/** A digest names a program that isn't quoted, and cuts the lines of others, so the answer must say where the whole lines are. */

import { isoTime } from '../../answer/units.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { isPostfix } from '../../logs/postfix-lines.ts';
import { onlyWith, type Phrase, phrase } from '../../words/phrase.ts';
import { shellWord } from '../../words/shell-word.ts';

/**
 * For the first trouble that isn't quoted, or else the first that is cut. The command is for callers who lack `get_node_log`.
 *
 * @param groups most telling first
 */
export function unquotedStep(node: string, groups: readonly LineGroup[]): readonly Phrase[] {
  // A name with spaces only describes a program that has none of its own.
  const trouble = groups.filter(({ level, program }) => level !== 'info' && !program.includes(' '));
  const group = trouble.find(({ example }) => example === undefined) ?? trouble.find(({ example }) => example?.includes('…'));
  if (group === undefined) return [];
  const name = shellWord(group.program);
  const since = Math.floor(group.first);
  const search = `; so does get_node_log node=${node} service=${name} since=${isoTime(since)}`;
  const call = isPostfix(group.program) ? '' : onlyWith('get_node_log', search);
  const lines = group.example === undefined ? "the lines that aren't quoted" : 'what is cut from its lines';
  return [phrase`On ${node}, journalctl --identifier=${name} --since=@${since} shows ${lines}${call}.`];
}
