/** Evaluates the regular expressions that Proxmox's own programs match with Rust's engine. */

import { type Context, createContext, Script } from 'node:vm';
import { LIMIT_MS } from '../time/limits.ts';

/** Matching runs as a script, so that it can be given a timeout. */
const MATCH_ALL = new Script('names.map((name) => pattern.test(name))');
/** Kept, because making one takes far longer than a match. */
let regexContext: Context | undefined;

/** Returns whether the expression matches each name, or undefined if JavaScript can't evaluate it faithfully and in time. */
export function regexMatches(regex: string, names: readonly string[]): readonly boolean[] | undefined {
  // Rust's POSIX classes and class operators would be read differently here, without an error.
  if (/\[:|&&|--|~~/.test(regex)) return undefined;
  regexContext ??= createContext();
  try {
    // The flag `u` turns escapes that only Rust knows into errors; `\-` and `\_` are harmless.
    const pattern = new RegExp(regex.replaceAll('\\-', '\\x2d').replaceAll('\\_', '_'), 'u');
    return MATCH_ALL.runInContext(Object.assign(regexContext, { pattern, names }), { timeout: LIMIT_MS.regex });
  } catch {
    return undefined;
  }
}
