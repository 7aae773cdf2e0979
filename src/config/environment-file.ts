import { type Parsed, sentenceProblem } from './parsed.ts';
import type { Environment } from './variables.ts';

const ACCEPTS = 'lines of the form NAME=value, comments that start with #, and matching quotation marks';
/** Splits `NAME=value` or `export NAME=value`. Captures all that precedes the value, the name, and the rest of the line. */
const ASSIGNMENT = /^(\s*(?!#)(?:export\s+)?([^\s=]+)\s*=(?:\s*(?=[^\s#]))?)(.*)$/s;
/** Only our own variables are named in messages: any other word in the file could be a secret. */
const OWN_VARIABLE = /^(?:PROXMOX|PBS)_[A-Z_]{1,40}\b/;
const OPENING_QUOTE = /^["'`]/;
/** The fragment of a URL that another URL follows: `#v1:0:18` in `https://pve1/#v1:0:18,https://pve2`. */
const FRAGMENT_BEFORE_NEXT_URL = /#[^\s,#]+(?=\s?,\s*https?:\/\/)/gi;

export interface EnvironmentFile {
  readonly env: Environment;
  /**
   * Each time that one of our variables is set again to a different value, with both line numbers. As in a shell, the last
   * value counts.
   */
  readonly repeated: readonly { readonly name: string; readonly line: number; readonly earlier: number }[];
}

/** A line that sets a variable. */
export interface Assignment {
  readonly name: string;
  readonly value: string;
  /** The text before the value and its quotation marks, such as `export NAME=`. */
  readonly prefix: string;
  /** The text after them, such as ` # a comment`. */
  readonly suffix: string;
  /** The quotation mark around the value. */
  readonly quote?: string;
  /** The opening quotation mark, if the line doesn't close it. */
  readonly unclosedQuote?: string;
}

/**
 * Parses a settings file: `NAME=value`, optional `export`, quotes, `#` comments. Node's `parseEnv` isn't used because each release
 * of Node reads indented and blank lines differently, and none reports a line. Error messages never contain a value.
 */
export function parseEnvironmentFile(text: string): Parsed<EnvironmentFile> {
  const lines = text.split(/\r\n|[\r\n]/);
  const assignments = new Map<string, { value: string; line: number }>();
  const repeated: EnvironmentFile['repeated'][number][] = [];
  for (let index = 0; index < lines.length; index += 1) {
    const line = index + 1;
    const written = lines[index]?.trim() ?? '';
    if (written === '' || written.startsWith('#')) continue;
    const fault = (what: string): Parsed<never> => ({ fault: sentenceProblem(`line ${line} ${what}`, ACCEPTS) });
    const assignment = parseAssignment(written);
    if (assignment === undefined || /^\$env:/i.test(assignment.name)) return fault(whyNoAssignment(written));
    const { name, value, unclosedQuote } = assignment;
    // Undefined for another program's variable.
    const ownName = OWN_VARIABLE.exec(name)?.[0];
    if (unclosedQuote !== undefined) {
      if (ownName !== undefined) return fault(`has an unclosed quotation mark in the value of ${ownName}`);
      // Skip the remaining lines of another program's multi-line value.
      index = endOfQuotation(lines, index, unclosedQuote);
    }
    const earlier = assignments.get(name);
    if (ownName !== undefined && earlier !== undefined && earlier.value !== value)
      repeated.push({ name: ownName, line, earlier: earlier.line });
    assignments.set(name, { value, line });
  }
  return { value: { env: Object.fromEntries([...assignments].map(([name, { value }]) => [name, value])), repeated } };
}

/** Splits a line into its parts. Returns undefined if it sets no variable. */
export function parseAssignment(line: string): Assignment | undefined {
  const [, prefix = '', name, rest = ''] = ASSIGNMENT.exec(line) ?? [];
  if (name === undefined) return undefined;
  const [quote] = OPENING_QUOTE.exec(rest) ?? [];
  if (quote === undefined) return { name, prefix, ...splitUnquoted(name, rest) };
  const closingIndex = rest.indexOf(quote, 1);
  if (closingIndex === -1) return { name, prefix, ...splitUnquoted(name, rest), unclosedQuote: quote };
  return { name, prefix, quote, value: rest.slice(1, closingIndex), suffix: rest.slice(closingIndex + 1) };
}

/** Separates an unquoted value from what follows it. The fragment of a Proxmox address (`…/#v1:0:18`) belongs to neither. */
function splitUnquoted(name: string, text: string): Pick<Assignment, 'value' | 'suffix'> {
  const [written = ''] = text.split(/\s#|#(?!v1:)/, 1);
  return { value: unquotedValue(name, text.trimStart()), suffix: text.slice(written.trimEnd().length) };
}

/**
 * Returns an unquoted value without its comment. `#` starts a comment, except in an address copied from the browser
 * (`…/#v1:0:18`) that is followed by another address.
 */
function unquotedValue(name: string, rawValue: string): string {
  const [beforeComment = ''] = rawValue.split(/\s#/, 1);
  const text = name.endsWith('_URL') ? beforeComment.replace(FRAGMENT_BEFORE_NEXT_URL, '') : beforeComment;
  return (text.split('#', 1)[0] ?? '').trim();
}

/** Finds the last line of another program's multi-line value, such as a key. Never skips a line that sets one of our variables. */
function endOfQuotation(lines: readonly string[], start: number, quote: string): number {
  for (let index = start + 1; index < lines.length; index += 1) {
    const line = lines[index] ?? '';
    if (OWN_VARIABLE.test(parseAssignment(line)?.name ?? '')) break;
    if (line.includes(quote)) return index;
  }
  return start;
}

function whyNoAssignment(line: string): string {
  if (/^\$env:/i.test(line)) return 'is a PowerShell command (remove "$env:")';
  if (/^setx?\s/i.test(line)) return 'is a Windows command (remove "set")';
  const name = OWN_VARIABLE.exec(line.replace(/^export\s+/, ''))?.[0];
  return name === undefined ? 'has no "=" after a name' : `has no "=" after ${name}`;
}
