import { isDeepStrictEqual } from 'node:util';
import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { appendJsonc, parseJsonc, setJsonc } from './jsonc-edit.ts';
import { renderFile, renderToml } from './render.ts';
import { setToml } from './toml-edit.ts';

/** The new text of a client's file, or why it can't be changed. */
export type Merged =
  | { readonly ok: true; readonly text: string; readonly change: 'new file' | 'added' | 'replaced' | 'none' }
  | { readonly ok: false; readonly why: string };

/**
 * Adds this server to the text of a client's file and leaves everything else unchanged. Writes nothing to disk. A file that can't
 * be understood is rejected rather than repaired.
 *
 * @param text the file's contents; undefined if it doesn't exist
 */
export function mergeClientFile(client: ClientDefinition, snippet: ClientSnippet, text: string | undefined): Merged {
  if (text === undefined || text.trim() === '') return { ok: true, text: renderFile(client, snippet), change: 'new file' };
  try {
    const merged = client.format === 'toml' ? mergeToml(client, snippet, text) : mergeJson(client, snippet, text);
    return { ok: true, ...merged };
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError || thrown instanceof TypeError)) throw thrown;
    return { ok: false, why: thrown.message };
  }
}

type Change = { readonly text: string; readonly change: 'added' | 'replaced' | 'none' };

function mergeToml({ root }: ClientDefinition, snippet: ClientSnippet, text: string): Change {
  const merged = setToml(text, root, snippet.name, renderToml(root, snippet));
  if (merged === text) return { text, change: 'none' };
  return {
    text: merged,
    change: merged.replaceAll('\r', '').startsWith(text.replaceAll('\r', '').trimEnd()) ? 'added' : 'replaced',
  };
}

function mergeJson({ root }: ClientDefinition, { name, entry, inputs }: ClientSnippet, text: string): Change {
  const before = recordOf(parseJsonc(text));
  if (before === undefined) throw new TypeError('the file is not an object');
  const servers = recordOf(before[root]);
  const known = listOf(before['inputs']);
  const missing = inputs.filter((input) => !known.some((other) => recordOf(other)?.['id'] === input.id));
  if (isDeepStrictEqual(servers?.[name], entry) && missing.length === 0) return { text, change: 'none' };
  let merged = setJsonc(text, [root, name], entry);
  for (const input of missing) merged = appendJsonc(merged, ['inputs'], input);
  // The edit was made on the raw text, so parse the result and verify that nothing else changed.
  const expected = {
    ...before,
    ...(missing.length === 0 ? {} : { inputs: [...known, ...missing] }),
    [root]: { ...servers, [name]: entry },
  };
  if (!isDeepStrictEqual(parseJsonc(merged), JSON.parse(JSON.stringify(expected)))) {
    throw new TypeError('the file is written in a way that this program cannot edit safely');
  }
  return { text: merged, change: servers?.[name] === undefined ? 'added' : 'replaced' };
}

function recordOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : undefined;
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
