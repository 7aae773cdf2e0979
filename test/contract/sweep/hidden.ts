/**
 * T5, T29 (test/field-faults.md): hidden objects must never be presented as nonexistent. If a token sees less than a fully
 * privileged one, the answer must say so and state the missing privilege.
 */
import type { ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import { Structured } from './seen.ts';

const NO_TABLES: ReadonlySet<string> = new Set(['problems', 'hidden', 'notes', 'next']);

/** Counts the rows across all tables. */
export function rowsIn({ structured }: ToolOutcome): number {
  const lists = Object.entries(structured ?? {}).flatMap(([key, value]) =>
    Array.isArray(value) && !NO_TABLES.has(key) ? [value.length] : [],
  );
  return lists.reduce((sum, length) => sum + length, 0);
}

/**
 * Checks that an answer says when data is hidden from the token, instead of implying that there is none. Returns any violations.
 *
 * @param less the answer for a restricted token
 * @param all the answer for a token that sees everything
 */
export function hiddenReportedAsNone(less: ToolOutcome, all: ToolOutcome): string[] {
  if (less.isError) {
    const says = less.errorKind !== 'forbidden' || /Needs: \S+[^\n]* on \/|root@pam/.test(less.text);
    return says ? [] : ['does not say what is missing'];
  }
  const { coverage, hidden, problems } = Structured.parse(less.structured);
  const [few, many] = [rowsIn(less), rowsIn(all)];
  return [
    ...(!all.isError && few < many && coverage === 'complete' ? [`${few} of ${many} rows, told as complete`] : []),
    ...(coverage === 'complete' && hidden.length > 0 ? ['complete, yet hidden'] : []),
    ...hidden.flatMap(({ privilege, paths }) =>
      /^[A-Z]\w+\./.test(privilege) && paths.length > 0 ? [] : ['hidden without a grant'],
    ),
    ...problems.flatMap(({ kind, needs }) => (kind === 'forbidden' && needs === undefined ? ['forbidden without need'] : [])),
  ];
}
