import { dirname } from 'node:path';
import { CLIENTS, type ClientDefinition, claudeCodeFolder, findClient, type HostEnvironment } from '../clients/clients.ts';
import { chooseDestination } from '../clients/destination.ts';
import { type ClientSnippet, clientSnippet } from '../clients/entry.ts';
import { hostEnvironment } from '../clients/host.ts';
import { planChange } from '../clients/plan-change.ts';
import { renderFile } from '../clients/render.ts';
import { findOnPath, ownLaunch } from '../installation.ts';
import { UnusableFile } from '../replace-file.ts';
import type { Dialog } from './dialog.ts';

/**
 * Configures MCP clients one at a time. With `isPreselected`, Enter picks the first that is installed, and adds the entry to its file.
 *
 * @returns what the user has yet to do for each client, or undefined if none was chosen
 */
export async function configureClients(
  ui: Dialog,
  envFile: string,
  { isPreselected = true } = {},
): Promise<readonly string[] | undefined> {
  const host = hostEnvironment();
  const installedClients = CLIENTS.filter((client) => isInstalled(client, host));
  const choices = CLIENTS.map((client) => ({
    value: client.id,
    label: client.title,
    ...(installedClients.includes(client) && { hint: 'found on this machine' }),
  }));
  const remainingSteps = new Map<ClientDefinition, string>();
  const preselected = isPreselected ? installedClients[0] : undefined;
  let id = await ui.choose('Configure a client?', [...choices, { value: 'none', label: 'Not now' }], preselected?.id ?? 'none');
  // The choice `none` matches no client, which ends the loop.
  for (let client = findClient(id); client !== undefined; client = findClient(id)) {
    const userWideClient = { ...client, ...client.userScope };
    const destination = await chooseDestination(userWideClient, buildSnippet(client, envFile), host, ui.warn);
    const step = await configureClient(ui, destination, destination.file(host), envFile);
    if (step !== undefined) remainingSteps.set(client, `${client.title}: ${step}`);
    id = await ui.choose('Another one?', [...choices, { value: 'none', label: 'No, done' }], 'none');
  }
  return remainingSteps.size === 0 ? undefined : [...remainingSteps.values()];
}

/**
 * Whether the folder of the client's file exists; a client creates it when it first runs. Claude Code, the only client with
 * a `userScope`, keeps its file in the home folder, so its own folder, file and command are looked for instead.
 */
function isInstalled(client: ClientDefinition, host: HostEnvironment): boolean {
  if (client.successor !== undefined && host.exists(dirname(client.successor.file(host)))) return true;
  if (client.userScope === undefined) return host.exists(dirname(client.file(host)));
  const commands = ['claude', 'claude.exe'].flatMap((name) => findOnPath(name, host.env['PATH'] ?? ''));
  return [claudeCodeFolder(host), client.userScope.file(host), ...commands].some(host.exists);
}

function buildSnippet(client: ClientDefinition, envFile: string): ClientSnippet {
  return clientSnippet(client, {
    name: 'proxmox',
    launch: ownLaunch(),
    demo: false,
    secretBy: 'file',
    envFile,
    toolsets: undefined,
    values: {},
  });
}

/** Returns what is left to do, or undefined if the user left the client alone. */
async function configureClient(ui: Dialog, client: ClientDefinition, file: string, envFile: string): Promise<string | undefined> {
  const snippet = buildSnippet(client, envFile);
  const printForManualEdit = (): string => {
    process.stdout.write(`\n${renderFile(client, snippet)}\n`);
    return `Add the entry above to ${file}. ${client.after}`;
  };
  const method = await ui.choose(`${client.title}: ${file}`, [
    { value: 'merge', label: 'Add it', hint: 'shows the change and asks first; keeps a backup and everything else in the file' },
    { value: 'print', label: 'Print the entry' },
    { value: 'no', label: 'Leave it' },
  ]);
  if (method === 'no') return undefined;
  if (client.before !== undefined) ui.warn(client.before);
  if (method === 'print') return printForManualEdit();
  const change = await planChange(client, snippet, file);
  if (change.kind === 'refused') {
    ui.error(`${file} was not changed: ${change.why}. Add this by hand:`);
    return printForManualEdit();
  }
  if (change.kind === 'none') {
    ui.success(`${file} already has this entry.`);
    return client.after;
  }
  ui.show(`${file} (${change.what}):`, change.lines);
  if (change.warning !== undefined) ui.warn(change.warning);
  if (!(await ui.confirm('Write it?'))) return undefined;
  try {
    const backup = await change.write();
    ui.success(`Written.${backup === undefined ? '' : ` Backup: ${backup}`}`);
    return client.after;
  } catch (thrown) {
    if (!(thrown instanceof UnusableFile)) throw thrown;
    ui.error(`${thrown.message}. You can add this by hand:`);
    return printForManualEdit();
  }
}
