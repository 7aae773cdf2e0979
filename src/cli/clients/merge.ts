import { isDeepStrictEqual } from 'node:util';
import { parse, TomlError } from 'smol-toml';
import { CONNECTION_VARIABLES } from '../../config/variables.ts';
import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { appendJsonc, parseJsonc, setJsonc } from './jsonc-edit.ts';
import { renderFile, renderToml } from './render.ts';
import { setToml } from './toml-edit.ts';

/** The new text of a client's file, or why it can't be changed. */
export type Merged =
  | { readonly ok: true; readonly text: string; readonly change: 'new file' | 'added' | 'replaced' | 'none' }
  | { readonly ok: false; readonly why: string };

type Fields = Readonly<Record<string, unknown>>;

/** The keys of an entry that say how the server starts. Any others are the user's. */
const LAUNCH_KEYS: readonly string[] = ['type', 'command', 'args', 'url', 'env', 'env_vars'];

/**
 * Adds this server to the text of a client's file and leaves everything else unchanged. Writes nothing to disk. A file that can't
 * be understood is rejected rather than repaired.
 *
 * @param text the file's contents; undefined if it doesn't exist
 */
export function mergeClientFile(client: ClientDefinition, snippet: ClientSnippet, text: string | undefined): Merged {
  if (text === undefined || text.trim() === '') return { ok: true, text: renderFile(client, snippet), change: 'new file' };
  try {
    return merge(client, snippet, text);
  } catch (thrown) {
    if (thrown instanceof RangeError) return { ok: false, why: 'the file is nested too deeply' };
    if (!(thrown instanceof SyntaxError || thrown instanceof TypeError)) throw thrown;
    return { ok: false, why: thrown.message };
  }
}

function merge({ root, format }: ClientDefinition, snippet: ClientSnippet, text: string): Merged {
  const { name, inputs } = snippet;
  const read = (contents: string): unknown => parseClientFile({ format }, contents);
  const before = recordOf(read(text));
  if (before === undefined) throw new TypeError('the file is not an object');
  const servers = recordOf(before[root]);
  const entry = withUsersSettings(snippet.entry, recordOf(servers?.[name]) ?? {});
  const known = listOf(before['inputs']);
  const missing = inputs.filter((input) => !known.some((other) => recordOf(other)?.['id'] === input.id));
  if (isDeepStrictEqual(servers?.[name], entry) && missing.length === 0) return { ok: true, text, change: 'none' };
  const merged =
    format === 'toml'
      ? setToml(text, root, name, renderToml(root, name, entry))
      : missing.reduce((sofar, input) => appendJsonc(sofar, ['inputs'], input), setJsonc(text, [root, name], entry));
  // The edit was made on the raw text, so parse the result and verify that nothing else changed.
  const expected = {
    ...before,
    ...(missing.length === 0 ? {} : { inputs: [...known, ...missing] }),
    [root]: { ...servers, [name]: entry },
  };
  if (!readsAs(read, merged, expected)) throw new TypeError('the file is written in a way that mcp-proxmox cannot edit safely');
  return { ok: true, text: merged, change: servers?.[name] === undefined ? 'added' : 'replaced' };
}

/** @throws SyntaxError */
export function parseClientFile({ format }: Pick<ClientDefinition, 'format'>, text: string): unknown {
  return format === 'toml' ? parseToml(text) : parseJsonc(text);
}

function readsAs(read: (text: string) => unknown, text: string, expected: Fields): boolean {
  try {
    return isDeepStrictEqual(read(text), expected);
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return false;
    throw thrown;
  }
}

/** Keeps what the user added to our earlier entry, such as `disabled` or a variable. The connection is the new entry's alone. */
function withUsersSettings(entry: ClientSnippet['entry'], earlier: Fields): Fields {
  const without = (from: Fields, keys: readonly string[]): Fields =>
    Object.fromEntries(Object.entries(from).filter(([key]) => !keys.includes(key)));
  const env = { ...without(recordOf(earlier['env']) ?? {}, CONNECTION_VARIABLES), ...entry.env };
  return { ...entry, ...without(earlier, LAUNCH_KEYS), ...(Object.keys(env).length === 0 ? {} : { env }) };
}

/** @throws SyntaxError with the line number; the parser's own message quotes the file, which may hold secrets */
function parseToml(text: string): unknown {
  try {
    // The parser's tables have no prototype, which makes them unequal to ordinary objects.
    return structuredClone(parse(text.replace(/^\uFEFF/, ''), { integersAsBigInt: 'asNeeded' }));
  } catch (thrown) {
    throw thrown instanceof TomlError ? new SyntaxError(`line ${thrown.line} is not TOML`) : thrown;
  }
}

function recordOf(value: unknown): Fields | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : undefined;
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
