import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet, ServerEntry } from './entry.ts';

/** Renders a client configuration file containing only this server, with a trailing newline. */
export function renderFile(client: ClientDefinition, snippet: ClientSnippet): string {
  return client.format === 'toml'
    ? renderToml(client.root, snippet)
    : `${JSON.stringify(documentOf(client, snippet), undefined, 2)}\n`;
}

function documentOf(client: ClientDefinition, { name, entry, inputs }: ClientSnippet): unknown {
  return { ...(inputs.length === 0 ? {} : { inputs }), [client.root]: { [name]: entry } };
}

/** Renders a server's TOML tables, for Codex. */
export function renderToml(root: string, { name, entry }: Pick<ClientSnippet, 'name' | 'entry'>): string {
  const { env, env_vars: names, command, args }: ServerEntry = entry;
  const table = `${root}.${tomlKey(name)}`;
  const lines = [`[${table}]`, `command = ${tomlString(command)}`, `args = ${tomlList(args)}`];
  if (names !== undefined) lines.push(`env_vars = ${tomlList(names)}`);
  if (env !== undefined && Object.keys(env).length > 0) {
    lines.push('', `[${table}.env]`, ...Object.entries(env).map(([key, value]) => `${tomlKey(key)} = ${tomlString(value)}`));
  }
  return `${lines.join('\n')}\n`;
}

function tomlKey(key: string): string {
  return /^[A-Za-z0-9_-]+$/.test(key) ? key : tomlString(key);
}

/** TOML uses the same escapes as JSON, but DEL must be escaped as well. */
function tomlString(text: string): string {
  return JSON.stringify(text).replaceAll('\u007f', '\\u007f');
}

function tomlList(items: readonly string[]): string {
  return `[${items.map(tomlString).join(', ')}]`;
}
