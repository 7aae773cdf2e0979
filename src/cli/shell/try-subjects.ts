/** A bare word such as `web1` can be a node, a guest or a search text. Only the cluster knows which. */
import type { Arguments } from '../../toolkit/all-value.ts';
import type { ToolOutcome } from '../../toolkit/run-tool.ts';
import type { Export } from './export-table.ts';

type Outcome = ToolOutcome | Export;

interface Readers {
  /** Reads the answer to print. */
  readAnswer(args: Arguments): Promise<Outcome>;
  /** Reads the first page, with its tables. */
  readTables(args: Arguments): Promise<ToolOutcome>;
}

/**
 * Tries the word under each of its parameters until one knows it. If none does, returns the first error.
 *
 * @param args the arguments, with the word under the first of `subjectNames`
 */
export async function tryEachSubject(args: Arguments, subjectNames: readonly string[], readers: Readers): Promise<Outcome> {
  const [likeliest, ...others] = subjectNames;
  const first = await readers.readAnswer(args);
  if (likeliest === undefined || 'csv' in first || !rejectsWord(likeliest, first)) return first;
  const { [likeliest]: word, ...rest } = args;
  for (const name of others) {
    const otherArgs = { ...rest, [name]: word };
    // A search accepts any word, so a mistyped node would pass for an empty list.
    if (name === 'query' && isEmptyList(await readers.readTables(otherArgs)))
      return { ...first, text: `${first.text}\nNote: a search with query= found no match either.` };
    const outcome = await readers.readAnswer(otherArgs);
    if ('csv' in outcome || !rejectsWord(name, outcome)) return outcome;
  }
  return first;
}

/** Whether the word isn't meant for this parameter. Any other error, such as two guests of one name, is the answer. */
function rejectsWord(parameter: string, outcome: ToolOutcome): boolean {
  if (!outcome.isError) return false;
  // A cluster that can't be read must not keep the word from being found on the others.
  const errorKind = outcome.kindWhereRead ?? outcome.errorKind;
  if (errorKind === 'not-found') return true;
  // The word may have characters that no node has, or the tool may need a guest too.
  return parameter === 'node' && errorKind === 'bad-argument';
}

function isEmptyList({ tables }: ToolOutcome): boolean {
  if (tables === undefined || tables.cursor !== undefined) return false;
  return !tables.tables.some(({ paged, rows }) => paged && rows.length > 0);
}
