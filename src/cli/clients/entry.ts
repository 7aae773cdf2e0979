import type { Launch } from '../installation.ts';
import type { ClientDefinition, SecretSource } from './clients.ts';

/** The default settings file. The server itself expands `~`. */
export const DEFAULT_ENV_FILE = '~/.config/mcp-proxmox.env';

/** Options for building this server's entry in a client's configuration file. */
export interface EntryOptions {
  /** Name of the server in the client. */
  readonly name: string;
  readonly launch: Launch;
  /** Use the demo cluster, which needs no connection settings. */
  readonly demo: boolean;
  readonly secretBy: SecretSource;
  /** Path of the settings file. Used when `secretBy` is `file`. */
  readonly envFile: string;
  readonly toolsets: string | undefined;
  /** Non-secret values that can be stored in the client's file. Used when `secretBy` is `env` or `prompt`. */
  readonly values: Readonly<Partial<Record<PlainVariable, string>>>;
}

/** A variable whose value isn't secret. */
export type PlainVariable = `${'PROXMOX' | 'PBS'}_${'URL' | 'TOKEN_ID' | 'CA_FILE' | 'TLS_FINGERPRINT'}`;

/** How a client starts the server. */
interface ServerEntry {
  readonly type?: 'stdio';
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Codex only: the environment variables to forward to the server. */
  readonly env_vars?: readonly string[];
}

/** A value that VS Code prompts for. */
interface PromptInput {
  readonly type: 'promptString';
  readonly id: string;
  readonly description: string;
  readonly password?: true;
}

/** The snippet to add to a client's configuration file. */
export interface ClientSnippet {
  readonly name: string;
  readonly entry: ServerEntry;
  readonly inputs: readonly PromptInput[];
}

/** The variables that a connection to a cluster needs, with the prompt that VS Code shows for each. */
const CLUSTER_VARIABLES = [
  { variable: 'PROXMOX_URL', id: 'proxmox-url', description: 'Proxmox VE URL, such as https://pve1.example.com:8006' },
  { variable: 'PROXMOX_TOKEN_ID', id: 'proxmox-token-id', description: 'API token ID, such as mcp@pve!assistant' },
  { variable: 'PROXMOX_TOKEN_SECRET', id: 'proxmox-token-secret', description: 'API token secret' },
] as const;

/** The same for a backup server. They are added only if one of its values is given. */
const SERVER_VARIABLES = [
  { variable: 'PBS_URL', id: 'pbs-url', description: 'Proxmox Backup Server URL, such as https://pbs1.example.com:8007' },
  { variable: 'PBS_TOKEN_ID', id: 'pbs-token-id', description: "The backup server's API token ID, such as mcp@pbs!assistant" },
  { variable: 'PBS_TOKEN_SECRET', id: 'pbs-token-secret', description: "The backup server's API token secret" },
] as const;

function namesBackupServer(values: EntryOptions['values']): boolean {
  return Object.keys(values).some((variable) => variable.startsWith('PBS_'));
}

/** Builds the client entry that starts this server. It never contains a secret. */
export function clientSnippet(client: ClientDefinition, options: EntryOptions): ClientSnippet {
  const { name, demo, secretBy, toolsets } = options;
  const flags = [
    ...(demo ? ['--demo'] : []),
    ...(!demo && secretBy === 'file' ? ['--settings', options.envFile] : []),
    ...(toolsets === undefined ? [] : ['--toolsets', toolsets]),
  ];
  const { command, args } = options.launch;
  const settings = demo || secretBy === 'file' ? NO_REFERENCED_SETTINGS : settingsByReference(client, options);
  return {
    name,
    entry: {
      ...(client.typed ? { type: 'stdio' as const } : {}),
      command,
      args: [...args, ...flags],
      ...(client.alwaysEnv || Object.keys(settings.env).length > 0 ? { env: settings.env } : {}),
      ...(settings.names.length > 0 ? { env_vars: settings.names } : {}),
    },
    inputs: settings.inputs,
  };
}

export function listVariableNames({ env = {}, env_vars = [] }: ServerEntry): readonly string[] {
  return [...Object.keys(env), ...env_vars];
}

interface ReferencedSettings {
  readonly env: Readonly<Record<string, string>>;
  /** The variables that Codex forwards by name, in `env_vars`. */
  readonly names: readonly string[];
  readonly inputs: readonly PromptInput[];
}

const NO_REFERENCED_SETTINGS: ReferencedSettings = { env: {}, names: [], inputs: [] };

/**
 * Builds the variables of an entry that uses no settings file. Values that were given are written out. The others, including
 * every secret, refer to a prompt or to the client's environment.
 */
function settingsByReference(client: ClientDefinition, { secretBy, values }: EntryOptions): ReferencedSettings {
  const env: Record<string, string> = {};
  const names: string[] = [];
  const inputs: PromptInput[] = [];
  for (const { variable, id, description } of [...CLUSTER_VARIABLES, ...(namesBackupServer(values) ? SERVER_VARIABLES : [])]) {
    const isSecret = variable === 'PROXMOX_TOKEN_SECRET' || variable === 'PBS_TOKEN_SECRET';
    const value = isSecret ? undefined : values[variable];
    if (value !== undefined) {
      env[variable] = value;
    } else if (secretBy === 'prompt') {
      env[variable] = `\${input:${id}}`;
      inputs.push({
        type: 'promptString',
        id,
        description,
        ...(isSecret ? { password: true as const } : {}),
      });
    } else if (client.reference !== undefined) {
      env[variable] = client.reference(variable);
    } else {
      names.push(variable);
    }
  }
  return { env: { ...env, ...values }, names, inputs };
}
