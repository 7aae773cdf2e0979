/** Finds the entries of a client's file that start this program, and renews the paths in them. */

import { existsSync, realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { isRaw } from '../../api/lenient.ts';
import { homeFolder, resolvePath } from '../../config/read-file.ts';
import type { Environment } from '../../config/variables.ts';
import type { Launch } from '../installation.ts';
import { withDefaultSettingsFile } from '../open-settings.ts';
import type { ClientDefinition } from './clients.ts';
import { parseClientFile } from './merge.ts';

/** The keys that lead to a value, such as `['mcpServers', 'proxmox', 'args', '0']`. */
type KeyPath = readonly string[];

/** An entry that starts this program. `keys` locates it in the client's file. */
export interface OwnEntry extends Launch {
  readonly keys: KeyPath;
  /** The real path of the settings file that it reads, if any. */
  readonly settingsFile: string | undefined;
}

export interface PathChange {
  readonly keys: KeyPath;
  readonly from: string;
  readonly to: string;
}

/** Matches `node`, `/usr/bin/nodejs`, `node-22` and `node.exe`. */
const NODE_EXECUTABLE = /(?:^|[\\/])node(?:js)?[\d-]*(?:\.exe)?$/i;
const OWN_SCRIPT = /(?:^|[\\/])mcp-proxmox\.mjs$/;
const INSTALLED_COMMAND = /(?:^|[\\/])mcp-proxmox(?:\.cmd|\.mjs)?$/;

/**
 * Lists the entries that start this program, whatever their names. Those that go through another program, such as ssh or
 * docker, are left out, because their paths belong to another machine.
 *
 * @throws SyntaxError if the file can't be parsed
 */
export async function findOwnEntries(client: ClientDefinition, text: string): Promise<readonly OwnEntry[]> {
  const document = parseClientFile(client, text);
  const entries: OwnEntry[] = [];
  for (const keys of locateEntries(client, document)) {
    const entry = valueAt(document, keys);
    if (!isRaw(entry)) continue;
    const launch = { command: String(entry['command']), args: asStrings(entry['args']) };
    if (!startsThisProgram(launch)) continue;
    const file = await findSettingsFile(launch.args, readVariables(entry));
    entries.push({ keys, ...launch, settingsFile: file && realPath(file) });
  }
  return entries;
}

function locateEntries({ root, successor }: ClientDefinition, document: unknown): readonly KeyPath[] {
  const lists = [
    [root],
    ...(successor === undefined ? [] : [[successor.root]]),
    // VS Code once kept its servers among its other settings.
    ['mcp', root],
    // `claude mcp add` keeps a list of servers for each project.
    ...keysAt(document, ['projects']).map((project) => ['projects', project, root]),
  ];
  return lists.flatMap((list) => keysAt(document, list).map((name) => [...list, name]));
}

/** Returns an entry's variables. Those that Codex forwards by name get a placeholder, so that they count as set. */
function readVariables(entry: unknown): Environment {
  const forwarded = asStrings(valueAt(entry, ['env_vars'])).map((name) => [name, `\${${name}}`]);
  const written = keysAt(entry, ['env']).map((name) => [name, expandHome(String(valueAt(entry, ['env', name]) ?? ''))]);
  return Object.fromEntries([...forwarded, ...written]);
}

function startsThisProgram({ command, args }: Launch): boolean {
  return INSTALLED_COMMAND.test(command) || (NODE_EXECUTABLE.test(command) && args.some((arg) => OWN_SCRIPT.test(arg)));
}

/** Returns the settings file that the program reads when started with these arguments and variables, if any. */
async function findSettingsFile(args: readonly string[], env: Environment): Promise<string | undefined> {
  const options = { settings: { type: 'string' }, 'env-file': { type: 'string' }, config: { type: 'string' } } as const;
  const { values } = parseArgs({ args: [...args], options, strict: false });
  const file = values.settings ?? values['env-file'];
  if (typeof file === 'string') return file;
  if (values['demo'] !== undefined) return undefined;
  const config = typeof values.config === 'string' ? expandHome(values.config) : undefined;
  const { envFile } = await withDefaultSettingsFile({ config }, () => undefined, env);
  return envFile;
}

/** Expands a client's variable for the home folder, such as `${userHome}` or `${env:HOME}`, at the start of a path. */
function expandHome(path: string): string {
  return path.replace(/^\$\{(?:userHome|(?:env:)?(?:HOME|USERPROFILE))\}/, () => homeFolder());
}

/**
 * Whether the entry runs an installed `mcp-proxmox` command that no longer exists, as after its version of Node.js was
 * removed.
 */
export function hasMissingCommand({ command }: OwnEntry): boolean {
  return !NODE_EXECUTABLE.test(command) && isMissing(command);
}

/** Whether this is a full path that leads nowhere. */
export function isMissing(writtenPath: string): boolean {
  const path = expandHome(writtenPath);
  return isAbsolute(path) && !existsSync(path);
}

export function realPath(path: string): string {
  const fullPath = resolvePath(expandHome(path), process.cwd());
  return existsSync(fullPath) ? realpathSync(fullPath) : fullPath;
}

/**
 * Lists the entry's paths of Node.js and of the program that differ from those in `launch`. Only full paths count, so a bare
 * `node` stays.
 */
export function listPathChanges({ keys, command, args }: OwnEntry, launch: Launch): readonly PathChange[] {
  if (!NODE_EXECUTABLE.test(command)) return [];
  const scriptIndex = args.findIndex((arg) => OWN_SCRIPT.test(arg));
  const paths = [
    { keys: [...keys, 'command'], from: command, to: launch.command },
    { keys: [...keys, 'args', String(scriptIndex)], from: args[scriptIndex] ?? '', to: launch.args[0] ?? '' },
  ];
  return paths.filter(({ from, to }) => isAbsolute(expandHome(from)) && expandHome(from) !== to);
}

/**
 * Replaces one path in the text of a client's file, keeping its comments and layout. Other entries can hold the same path, so
 * each occurrence is tried until the file parses as intended.
 *
 * @throws SyntaxError if the file can't be parsed, or if no occurrence fits
 */
export function replacePath(client: ClientDefinition, text: string, { keys, from, to }: PathChange): string {
  const intendedDocument = withValueAt(parseClientFile(client, text), keys, to);
  const quoted = JSON.stringify(from);
  // JSON can escape slashes, and TOML also has single-quoted strings.
  const spellings = [quoted, quoted.replaceAll('/', '\\/'), ...(client.format === 'toml' ? [`'${from}'`] : [])];
  for (const spelling of spellings) {
    for (let start = text.indexOf(spelling); start !== -1; start = text.indexOf(spelling, start + 1)) {
      const edited = text.slice(0, start) + JSON.stringify(to) + text.slice(start + spelling.length);
      if (isDeepStrictEqual(parseClientFile(client, edited), intendedDocument)) return edited;
    }
  }
  throw new SyntaxError('it is written in a way that mcp-proxmox cannot edit safely');
}

function asStrings(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

function keysAt(document: unknown, keys: KeyPath): readonly string[] {
  const value = valueAt(document, keys);
  return isRaw(value) ? Object.keys(value) : [];
}

function valueAt(document: unknown, keys: KeyPath): unknown {
  return keys.reduce((parent, key) => (isRaw(parent) ? parent[key] : undefined), document);
}

/** Returns a copy of `parent` in which the value at the key path is replaced. Only the last key can be a list's index. */
function withValueAt(parent: unknown, [key, ...deeperKeys]: KeyPath, value: string): unknown {
  if (key === undefined) return value;
  if (Array.isArray(parent)) return parent.map((item, index) => (String(index) === key ? value : item));
  return isRaw(parent) ? { ...parent, [key]: withValueAt(parent[key], deeperKeys, value) } : parent;
}
