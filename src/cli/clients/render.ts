import { stringify } from 'smol-toml';
import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet } from './entry.ts';

/** Renders a client configuration file containing only this server, with a trailing newline. */
export function renderFile(client: ClientDefinition, snippet: ClientSnippet): string {
  return client.format === 'toml'
    ? renderToml(client.root, snippet.name, snippet.entry)
    : `${JSON.stringify(buildJsonDocument(client, snippet), undefined, 2)}\n`;
}

function buildJsonDocument(client: ClientDefinition, { name, entry, inputs }: ClientSnippet): unknown {
  return { ...(inputs.length === 0 ? {} : { inputs }), [client.root]: { [name]: entry } };
}

/** Renders a server's TOML tables, for Codex. */
export function renderToml(root: string, name: string, entry: object): string {
  return `${stringify({ [root]: { [name]: entry } }).trimEnd()}\n`;
}
