/** Keeps advice from suggesting the very call that it answers, which would send an assistant round in circles. */

import { Phrase, type Words } from './phrase.ts';

/** A tool, and the arguments that it was called with. */
export interface MadeCall {
  readonly tool: string;
  readonly args: Readonly<Record<string, unknown>>;
}

/** One of the arguments that follow a tool's name: ` node=pve1`, ` grep='link down'`. */
const ARGUMENT = / (\w+)=((?:'[^']*'|"[^"]*"|\S)+)/gy;

/** If the step suggests this call, drops its parts about the tool, as for a caller who lacks that tool. */
export function withoutCall(step: Words, call: MadeCall): Words {
  if (!(step instanceof Phrase)) return step;
  const aboutTool = step.parts.filter(({ tools }) => tools?.includes(call.tool));
  const suggestions = aboutTool
    .map(({ text }) => text)
    .join('')
    .split(new RegExp(`\\b${call.tool}\\b`))
    .slice(1);
  const ownArguments = fingerprint(Object.entries(call.args));
  const isRepeat = suggestions.some((text) => fingerprint(writtenArguments(text)) === ownArguments);
  return isRepeat ? new Phrase(step.parts.filter((part) => !aboutTool.includes(part))) : step;
}

type Argument = readonly [name: string, value: unknown];

function writtenArguments(afterToolName: string): readonly Argument[] {
  return [...afterToolName.matchAll(ARGUMENT)].map(([, name = '', value]) => [name, value]);
}

/** Equal for arguments that differ only in their order, the order of a list's items, or their quotes. */
function fingerprint(args: readonly Argument[]): string {
  const itemsOf = (value: unknown): readonly string[] =>
    String(value)
      .replace(/['"\\]/g, '')
      .split(',');
  const given = args.filter(([, value]) => value !== undefined);
  return JSON.stringify(given.map(([name, value]) => `${name}=${itemsOf(value).toSorted()}`).sort());
}
