/** Decides which file gets an entry while a client is moving from one file to another. */

import { basename, dirname } from 'node:path';
import type { ClientDefinition, HostEnvironment } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { planChange } from './plan-change.ts';

/**
 * Returns the client with the file to write, and that file's format. The newer file is chosen if its folder exists and nothing is
 * prompted for. An existing entry is replaced where it is, or the client would have two.
 */
export async function chooseDestination(
  client: ClientDefinition,
  snippet: ClientSnippet,
  host: HostEnvironment,
): Promise<ClientDefinition> {
  if (client.successor === undefined || snippet.inputs.length > 0) return client;
  const successor = { ...client, ...client.successor };
  if (!host.exists(dirname(successor.file(host)))) return client;
  if (await hasEntry(successor, snippet, host)) return successor;
  return (await hasEntry(client, snippet, host)) ? client : successor;
}

/** Returns the client with a file that the user has named, and the format that goes with its name. */
export function redirectToFile(client: ClientDefinition, file: string, host: HostEnvironment): ClientDefinition {
  const successor = { ...client, ...client.successor };
  const definition = basename(file) === basename(successor.file(host)) ? successor : client;
  return { ...definition, file: () => file };
}

async function hasEntry(client: ClientDefinition, snippet: ClientSnippet, host: HostEnvironment): Promise<boolean> {
  const change = await planChange(client, snippet, client.file(host));
  return change.kind === 'change' ? change.what === 'replaced' : change.kind === 'none';
}
