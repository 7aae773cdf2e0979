/** Does what an assistant does with `Next:` lines: makes the calls that they name, as they stand. */

import type { ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { catalog } from '../../src/tools/catalog.ts';
import type { Args } from './examples.ts';

export type ToolCall = readonly [tool: string, args: Args];

const NAMES = catalog.map(({ name }) => name).join('|');
const ARGUMENT = /(\w+)=(?:"([^"]*)"|((?:'[^']*'|\\'|\S)*))/g;
const CALL = new RegExp(`\\b(${NAMES})\\b(?: with)?((?: ${ARGUMENT.source})*)`, 'g');

/** The calls in an answer's or an error's `Next:` lines. Their values keep their single quotes, as when a model copies them. */
export function suggestedCalls(text: string): { readonly line: string; readonly written: string; readonly call: ToolCall }[] {
  const lines = text.split('\n').filter((line) => line.startsWith('Next: '));
  return lines.flatMap((line) =>
    [...line.matchAll(CALL)].map(([, tool = '', given = '']) => {
      const args = [...given.matchAll(ARGUMENT)].map(([, key, quoted, bare = '']) => [
        key,
        quoted ?? bare.replace(/[,.;)]$/, ''),
      ]);
      return { line, written: tool + given.replace(/[,.;)]$/, ''), call: [tool, Object.fromEntries(args)] as const };
    }),
  );
}

/** A tool that is named without the arguments that it can't do without is a pointer, not a call. */
function isPointer([, args]: ToolCall, { errorKind }: ToolOutcome): boolean {
  return errorKind === 'bad-argument' && Object.keys(args).every((key) => key === 'cluster');
}

/** The call succeeds, but its token sees nothing of what the line promises. */
function leadsNowhere(line: string, [tool, args]: ToolCall, { text }: ToolOutcome): boolean {
  const isForJournal = 'service' in args || 'grep' in args || /logged|journal|lines/.test(line);
  if (tool === 'get_incident_timeline')
    return isForJournal && /^(?:Hidden: the journal|Not checked\b.*\bthe journal[,.])/m.test(text);
  return tool.startsWith('list_') && /^(?:0|No|Found no) visible /.test(text);
}

/**
 * Makes the first calls, then every call that an answer suggests, each distinct one once. Returns the number of suggested calls,
 * and a line for each that failed, was refused, led nowhere or gave the same answer again.
 *
 * @param ask resolves to undefined if the call's outcome can't be known, as when a response wasn't recorded
 */
export async function followNext(
  ask: (tool: string, args: Args) => Promise<ToolOutcome | undefined>,
  first: readonly ToolCall[],
): Promise<{ readonly followed: number; readonly faults: readonly string[] }> {
  const outcomes = new Map<string, ToolOutcome | undefined>();
  const followed = new Set<string>();
  const faults = new Set<string>();
  async function make(call: ToolCall): Promise<ToolOutcome | undefined> {
    const key = JSON.stringify(call);
    if (outcomes.has(key)) return outcomes.get(key);
    const outcome = await ask(...call);
    outcomes.set(key, outcome);
    for (const { line, call: next } of suggestedCalls(outcome?.text ?? '')) {
      const result = await make(next);
      if (result === undefined || isPointer(next, result)) continue;
      if (result.text === outcome?.text) faults.add(`${key} | ${line} | gives the same answer`);
      followed.add(JSON.stringify(next));
      // An error about the arguments comes before anything is read, and only says where such values are listed.
      const isUsage = outcome?.errorKind === 'bad-argument';
      if (result.isError || (!isUsage && leadsNowhere(line, next, result)))
        faults.add(`${key} | ${line} | ${result.text.split('\n')[0]}`);
    }
    return outcome;
  }
  for (const call of first) await make(call);
  return { followed: followed.size, faults: [...faults] };
}
