/**
 * Text that keeps what it names as data. An answer leaves out advice about a tool that its caller lacks, and merges failures that
 * differ only in their place, without having to read the sentence.
 */

/** What can differ between two reports of the same failure. */
export type Variable = 'node' | 'storage' | 'vmid' | 'number';

interface Part {
  readonly text: string;
  /** The text makes sense only to someone who has all of these tools. */
  readonly tools?: readonly string[];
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

/** Advice that starts with the tool to call: `see('list_nodes', 'shows the names.')`. */
export function see(tool: string, rest: string): Phrase {
  return onlyWith(tool, `${tool} ${rest}`);
}

/** Whether some of the words are advice about this tool. */
export function names(words: Words | undefined, tool: string): boolean {
  return words instanceof Phrase && words.parts.some(({ tools }) => tools?.includes(tool));
}

/** The tool that the words name first. */
export function toolOf(words: Words): string | undefined {
  return partsOf(words).flatMap(({ tools = [] }) => tools)[0];
}

export function variable(kind: Variable, value: string | number): Phrase {
  return new Phrase([{ text: String(value), variable: kind }]);
}

/** The tools that a caller doesn't have. */
export interface MissingTools {
  readonly names: ReadonlySet<string>;
  /**
   * Whether to drop every mention, not just the `Next:` lines. A small model calls any tool that it reads of, while a larger one
   * can tell its user which toolset to turn on.
   */
  readonly everywhere: boolean;
}

/** The text of a next step, which is empty if the caller can't take any of it. */
export function stepFor(missing: MissingTools | undefined, words: Words): string {
  const kept = partsOf(words).filter(({ tools = [] }) => !tools.some((tool) => missing?.names.has(tool)));
  return String(new Phrase(kept)).trim();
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
