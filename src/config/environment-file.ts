import { type Parsed, sentenceProblem } from './parsed.ts';
import type { Environment } from './variables.ts';

const ACCEPTS = 'lines of the form NAME=value, comments that start with #, and matching quotation marks';
/** Captures the name and the raw value of `NAME=value` or `export NAME=value`. */
const ASSIGNMENT = /^(?:export\s+)?([^\s=]+)\s*=\s*(.*)$/s;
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
    const [, name, rawValue = ''] = ASSIGNMENT.exec(written) ?? [];
    if (name === undefined || /^\$env:/i.test(name)) return fault(whyNoAssignment(written));
    // Undefined for another program's variable.
    const ownName = OWN_VARIABLE.exec(name)?.[0];
    const { value, unclosedQuote } = parseValue(name, rawValue);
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

/** Returns a value without its quotes or comment, and the opening quotation mark if the line doesn't close it. */
function parseValue(name: string, rawValue: string): { readonly value: string; readonly unclosedQuote?: string } {
  const [quote] = OPENING_QUOTE.exec(rawValue) ?? [];
  if (quote === undefined) return { value: unquotedValue(name, rawValue) };
  const closingIndex = rawValue.indexOf(quote, 1);
  if (closingIndex === -1) return { value: unquotedValue(name, rawValue), unclosedQuote: quote };
  return { value: rawValue.slice(1, closingIndex) };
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
    if (OWN_VARIABLE.test(ASSIGNMENT.exec(line.trim())?.[1] ?? '')) break;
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
