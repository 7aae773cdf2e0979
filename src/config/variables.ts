import { closest } from './suggest.ts';

/**
 * The variables that specify the cluster and the token. They all come from either the environment or a settings file, never a mix
 * of the two.
 */
export const CONNECTION_VARIABLES = [
  'PROXMOX_URL',
  'PROXMOX_TOKEN_ID',
  'PROXMOX_TOKEN_SECRET',
  'PROXMOX_TOKEN_SECRET_FILE',
  'PROXMOX_VERIFY_TLS',
  'PROXMOX_CA_FILE',
  'PROXMOX_TLS_FINGERPRINT',
  'PROXMOX_TLS_SERVERNAME',
  'PROXMOX_CONFIG',
] as const;

/** Variables unrelated to the connection. Each can come from either the environment or a settings file. */
export const BEHAVIOUR_VARIABLES = ['PROXMOX_TIMEOUT', 'PROXMOX_TOOLSETS', 'PROXMOX_OUTPUT', 'PROXMOX_MAX_ANSWER_CHARS'] as const;

export const VARIABLES = [...CONNECTION_VARIABLES, ...BEHAVIOUR_VARIABLES] as const;

export type VariableName = (typeof VARIABLES)[number];

/** Environment variables, like `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** A setting's raw value (trimmed, never empty), and the folder against which to resolve it if it is a relative path. */
export interface RawSetting {
  readonly text: string;
  readonly base: string;
}

const PREFIX = 'PROXMOX_';

/** An unrecognised variable, and the name that was probably intended. */
export interface Misspelt {
  readonly written: string;
  readonly meant: VariableName;
}

/**
 * Finds variables that look like misspellings of ours: `PROXMOX_VERFIY_TLS`, `proxmox_url`. Any other unknown `PROXMOX_` variable
 * is assumed to belong to another program.
 */
export function misspeltVariables(env: Environment): Misspelt[] {
  const found: Misspelt[] = [];
  for (const [written, value] of Object.entries(env)) {
    const upper = written.toUpperCase();
    if (value === undefined || !upper.startsWith(PREFIX)) continue;
    const meant = VARIABLES.find((name) => name === upper) ?? nearest(upper);
    // A difference in case isn't a mistake if the correct name is also set (on Windows, names are case-insensitive).
    if (meant === undefined || written === meant || (upper === meant && env[meant] !== undefined)) continue;
    found.push({ written, meant });
  }
  return found;
}

function nearest(upper: string): VariableName | undefined {
  const word = closest(
    upper.slice(PREFIX.length),
    VARIABLES.map((name) => name.slice(PREFIX.length)),
  );
  return VARIABLES.find((name) => name === PREFIX + word);
}

/** Names that other programs and guides use for our variables. Used for a hint when our variable isn't set. */
export const FOREIGN_NAMES: ReadonlyMap<VariableName, readonly string[]> = new Map<VariableName, readonly string[]>([
  ['PROXMOX_URL', ['PROXMOX_HOST', 'PROXMOX_BASE_URL', 'PROXMOX_API_URL', 'PROXMOX_ENDPOINT', 'PROXMOX_VE_ENDPOINT', 'PVE_URL']],
  [
    'PROXMOX_TOKEN_ID',
    ['PROXMOX_TOKEN_NAME', 'PROXMOX_API_TOKEN_ID', 'PROXMOX_TOKEN', 'PROXMOX_API_TOKEN', 'PROXMOX_VE_API_TOKEN'],
  ],
  [
    'PROXMOX_TOKEN_SECRET',
    ['PROXMOX_TOKEN_VALUE', 'PROXMOX_API_TOKEN_SECRET', 'PROXMOX_SECRET', 'PROXMOX_API_SECRET', 'PROXMOX_PASSWORD'],
  ],
]);
