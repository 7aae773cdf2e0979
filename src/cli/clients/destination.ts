/** Decides which file gets an entry while a client is moving from one file to another. */

import { dirname } from 'node:path';
import type { ClientDefinition, HostEnvironment } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { realPath } from './own-entries.ts';
import { planChange } from './plan-change.ts';

/**
 * Returns the client with the file to write, and that file's format. The newer file is chosen if its folder exists and nothing is
 * prompted for. An existing entry is replaced where it is, if possible. Warns if the client would still have two.
 */
export async function chooseDestination(
  client: ClientDefinition,
  snippet: ClientSnippet,
  host: HostEnvironment,
  warn: (message: string) => void,
): Promise<ClientDefinition> {
  if (client.successor === undefined) return client;
  const successor = { ...client, ...client.successor };
  if (!host.exists(dirname(successor.file(host)))) return client;
  const isPrompted = snippet.inputs.length > 0;
  const isInOlderFile = await hasEntry(client, snippet, host);
  if (!(await hasEntry(successor, snippet, host))) return isPrompted || isInOlderFile ? client : successor;
  const [chosen, other] = isPrompted ? [client, successor] : [successor, client];
  if (isPrompted || isInOlderFile)
    warn(`${other.file(host)} also has an entry "${snippet.name}". Remove the one that you don't need.`);
  return chosen;
}

/** Returns the client with a file that the user has named, and the format that goes with that file. */
export function redirectToFile(client: ClientDefinition, file: string, host: HostEnvironment): ClientDefinition {
  const successor = { ...client, ...client.successor };
  const definition = realPath(file) === realPath(successor.file(host)) ? successor : client;
  return { ...definition, file: () => file };
}

async function hasEntry(client: ClientDefinition, snippet: ClientSnippet, host: HostEnvironment): Promise<boolean> {
  const change = await planChange(client, snippet, client.file(host));
  return change.kind === 'change' ? change.what === 'replaced' : change.kind === 'none';
}
