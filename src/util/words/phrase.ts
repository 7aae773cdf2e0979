/**
 * Text that keeps what it names as data. An answer leaves out advice about a tool that its caller lacks, and merges failures that
 * differ only in their place, without having to read the sentence.
 */

/** What can differ between two reports of the same failure. */
export type Variable = 'node' | 'storage' | 'vmid' | 'number';

/** A privilege on one path of a server's permissions. */
export interface Grant {
  readonly privilege: string;
  readonly path: string;
}

interface Part {
  readonly text: string;
  /** The text makes sense only to someone who has all of these tools. */
  readonly tools?: readonly string[];
  /** As a next step, the text leads nowhere for a token without this. */
  readonly grant?: Grant | undefined;
  readonly variable?: Variable;
}

export class Phrase {
  readonly parts: readonly Part[];

  constructor(parts: readonly Part[]) {
    this.parts = parts;
  }

  toString(): string {
    return this.parts.map(({ text }) => text).join('');
  }
}

export type Words = string | Phrase;

function partsOf(words: Words): readonly Part[] {
  return typeof words === 'string' ? [{ text: words }] : words.parts;
}

/** A template tag that keeps the parts of the phrases in it. */
export function phrase(strings: TemplateStringsArray, ...values: readonly (Words | number)[]): Phrase {
  const all = strings.flatMap((text, index) => [text, values[index] ?? '']);
  return new Phrase(all.flatMap((value) => (value === '' ? [] : partsOf(typeof value === 'number' ? String(value) : value))));
}

export function joinWords(list: readonly Words[], separator: string): Phrase {
  return new Phrase(list.flatMap((words, index) => [...(index === 0 ? [] : partsOf(separator)), ...partsOf(words)]));
}

/** Words that are left out for a caller who lacks one of the tools. */
export function onlyWith(tools: string | readonly string[], words: Words): Phrase {
  return new Phrase(partsOf(words).map((part) => ({ ...part, tools: [...(part.tools ?? []), tools].flat() })));
}

/** A next step that is left out unless `keepGranted` finds that the token has the privilege. */
export function onlyGranted(grant: Grant, words: Words): Phrase {
  return new Phrase(partsOf(words).map((part) => ({ ...part, grant })));
}

export async function keepGranted(words: Words, isHeld: (grant: Grant) => Promise<boolean>): Promise<Phrase> {
  const parts = partsOf(words);
  const held = await Promise.all(parts.map(({ grant }) => grant === undefined || isHeld(grant)));
  return new Phrase(parts.filter((_, at) => held[at]).map((part) => ({ ...part, grant: undefined })));
}

/** Advice that starts with the tool to call: `see('list_nodes', 'shows the names.')`. */
export function suggestCall(tool: string, rest: string): Phrase {
  return onlyWith(tool, `${tool} ${rest}`);
}

/** Whether some of the words are advice about this tool. */
export function mentionsTool(words: Words | undefined, tool: string): boolean {
  return words instanceof Phrase && words.parts.some(({ tools }) => tools?.includes(tool));
}

/** The tool that the words name first. */
export function toolOf(words: Words): string | undefined {
  return partsOf(words).flatMap(({ tools = [] }) => tools)[0];
}

export function variable(kind: Variable, value: string | number): Phrase {
  return new Phrase([{ text: String(value), variable: kind }]);
}

/** The tools that a caller doesn't have, and what a call to the others must add. */
export interface MissingTools {
  readonly names: ReadonlySet<string>;
  /** Whether to drop every mention, not just the `Next:` lines. A small model calls any tool that it reads of. */
  readonly everywhere: boolean;
  /** For those that are merely switched off, the setting that switches each on. */
  readonly settings?: ReadonlyMap<string, string>;
  /** With several clusters, the argument that takes each tool to the one that is answering. */
  readonly scopes?: ReadonlyMap<string, string>;
}

/** The text of a next step, which is empty if the caller can't take any of it. */
export function stepFor(missing: MissingTools | undefined, words: Words): string {
  const canFollow = ({ tools = [], grant }: Part): boolean =>
    grant === undefined && !tools.some((tool) => missing?.names.has(tool));
  const withScope = (text: string, tool: string): string => {
    const scope = missing?.scopes?.get(tool);
    return scope === undefined ? text : text.replace(new RegExp(`\\b${tool}\\b`), `${tool} ${scope}`);
  };
  const renderPart = ({ text, tools }: Part): string => [...new Set(tools)].reduce(withScope, text);
  return partsOf(words).filter(canFollow).map(renderPart).join('').trim();
}

/** Names the first tool that the steps would lead to if it weren't switched off. */
export function switchedOffNote(missing: MissingTools | undefined, steps: readonly Words[]): string | undefined {
  const suggestedTools = steps.flatMap(partsOf).flatMap(({ tools = [] }) => tools);
  const tool = suggestedTools.find((name) => missing?.settings?.has(name));
  return tool && `${tool} shows more, but is switched off. The setting ${missing?.settings?.get(tool)} switches it on.`;
}

/** The text of a note, a cell or a message. */
export function textFor(missing: MissingTools | undefined, words: Words): string {
  return missing?.everywhere === true ? stepFor(missing, words) : String(words);
}

/** Writes `<node>`, `<storage>` and so on instead of the variable parts that `isBlank` picks. */
export function withBlanks(words: Words, isBlank: (kind: Variable, value: string) => boolean = () => true): string {
  return partsOf(words)
    .map(({ text, variable }) => (variable !== undefined && isBlank(variable, text) ? `<${variable}>` : text))
    .join('');
}

/** Drops the final full stop, so that a message can stand inside another sentence. */
export function asClause(words: Words): Phrase {
  const parts = partsOf(words);
  return new Phrase(
    parts.map((part, at) => (at < parts.length - 1 ? part : { ...part, text: part.text.replace(/[.\s]+$/, '') })),
  );
}
