import { isDeepStrictEqual } from 'node:util';
import { patch } from '@decimalturn/toml-patch';
import { parse, TomlError } from 'smol-toml';
import { isRaw } from '../../api/lenient.ts';
import { BACKUP_SERVER_VARIABLES, CONNECTION_VARIABLES } from '../../config/variables.ts';
import type { ClientDefinition } from './clients.ts';
import { type ClientSnippet, listVariableNames } from './entry.ts';
import { appendJsonc, parseJsonc, setJsonc } from './jsonc-edit.ts';
import { renderFile, renderToml } from './render.ts';

/** The new text of a client's file, or why it can't be changed. */
export type Merged =
  | {
      readonly ok: true;
      readonly text: string;
      readonly change: 'new file' | 'added' | 'replaced' | 'none';
      /** The names of the variables that a replaced entry loses. */
      readonly removedVariables?: readonly string[];
    }
  | { readonly ok: false; readonly why: string };

type Fields = Readonly<Record<string, unknown>>;

const NOT_EDITABLE = 'the file is written in a way that mcp-proxmox cannot edit safely';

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
  const parseFile = (contents: string): unknown => parseClientFile({ format }, contents);
  const oldDocument = asRecord(parseFile(text));
  if (oldDocument === undefined) throw new TypeError('the file is not an object');
  const servers = asRecord(oldDocument[root]);
  const earlierEntry = asRecord(servers?.[name]) ?? {};
  const entry = withUsersSettings(snippet.entry, earlierEntry);
  // `inputs` is VS Code's list of the values that it prompts for.
  const existingInputs = asList(oldDocument['inputs']);
  const missingInputs = inputs.filter((input) => !existingInputs.some((other) => asRecord(other)?.['id'] === input.id));
  if (isDeepStrictEqual(servers?.[name], entry) && missingInputs.length === 0) return { ok: true, text, change: 'none' };
  const expectedDocument = {
    ...oldDocument,
    ...(missingInputs.length === 0 ? {} : { inputs: [...existingInputs, ...missingInputs] }),
    [root]: { ...servers, [name]: entry },
  };
  let mergedText: string;
  if (format === 'toml') {
    // The library would put a new server at the top of the file, on one line.
    mergedText =
      servers?.[name] === undefined ? appendToml(text, renderToml(root, name, entry)) : patchToml(text, expectedDocument);
  } else {
    mergedText = setJsonc(text, [root, name], entry);
    for (const input of missingInputs) mergedText = appendJsonc(mergedText, ['inputs'], input);
  }
  // The edit was made on the raw text, so parse the result and verify that nothing else changed.
  if (!parsesTo(parseFile, mergedText, expectedDocument)) throw new TypeError(NOT_EDITABLE);
  const removedVariables = listVariables(earlierEntry).filter((variable) => !listVariables(entry).includes(variable));
  return { ok: true, text: mergedText, change: servers?.[name] === undefined ? 'added' : 'replaced', removedVariables };
}

function appendToml(text: string, tables: string): string {
  const lineBreak = text.includes('\r\n') ? '\r\n' : '\n';
  return text.trimEnd() + `\n\n${tables}`.replaceAll('\n', lineBreak);
}

function patchToml(text: string, document: Fields): string {
  try {
    // The library would copy an array's trailing comma into an inline table, where TOML 1.0 allows none.
    return patch(text, document, { trailingComma: false });
  } catch {
    // The library's own message quotes the file, which may hold secrets.
    throw new TypeError(NOT_EDITABLE);
  }
}

function listVariables(entry: Fields): readonly string[] {
  return [...Object.keys(asRecord(entry['env']) ?? {}), ...asList(entry['env_vars']).filter((name) => typeof name === 'string')];
}

/** @throws SyntaxError */
export function parseClientFile({ format }: Pick<ClientDefinition, 'format'>, text: string): unknown {
  return format === 'toml' ? parseToml(text) : parseJsonc(text);
}

function parsesTo(parseFile: (text: string) => unknown, text: string, expectedDocument: Fields): boolean {
  try {
    return isDeepStrictEqual(parseFile(text), expectedDocument);
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return false;
    throw thrown;
  }
}

/**
 * Returns the new entry, plus what the user added to our earlier one, such as `disabled` or a variable. The earlier entry's
 * launch keys and connection variables are dropped, because the new entry replaces them.
 */
function withUsersSettings(entry: ClientSnippet['entry'], earlierEntry: Fields): Fields {
  const without = (from: Fields, keys: readonly string[]): Fields =>
    Object.fromEntries(Object.entries(from).filter(([key]) => !keys.includes(key)));
  const env = { ...without(asRecord(earlierEntry['env']) ?? {}, listReplacedVariables(entry)), ...entry.env };
  // An `env` that becomes empty stays. Removing a table from TOML would also remove the comments below it.
  const hasEnv = 'env' in earlierEntry || Object.keys(env).length > 0;
  return { ...entry, ...without(earlierEntry, LAUNCH_KEYS), ...(hasEnv ? { env } : {}) };
}

/** Lists the variables of the connections that the entry defines. A settings file or the demo defines both. */
function listReplacedVariables(entry: ClientSnippet['entry']): readonly string[] {
  const newNames = listVariableNames(entry);
  const allNames = [...CONNECTION_VARIABLES, ...BACKUP_SERVER_VARIABLES];
  if (newNames.includes('PBS_URL')) return allNames.filter((name) => name !== 'PBS_TIMEOUT');
  return newNames.includes('PROXMOX_URL') ? CONNECTION_VARIABLES : allNames;
}

/** @throws SyntaxError with the line number; the parser's own message quotes the file, which may hold secrets */
function parseToml(text: string): unknown {
  try {
    // Copy the result, because the parser's tables have no prototype, which makes them unequal to ordinary objects.
    return structuredClone(parse(text.replace(/^\uFEFF/, ''), { integersAsBigInt: 'asNeeded' }));
  } catch (thrown) {
    throw thrown instanceof TomlError ? new SyntaxError(`line ${thrown.line} is not TOML`) : thrown;
  }
}

function asRecord(value: unknown): Fields | undefined {
  return isRaw(value) ? { ...value } : undefined;
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
