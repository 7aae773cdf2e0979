import { BACKUP_SERVER, PROXMOX_VE, type ProductSettings } from './products.ts';
import { closest } from './suggest.ts';

/** The variables that specify the cluster and its token, or the configuration file that does. */
export const CONNECTION_VARIABLES = [
  'PROXMOX_URL',
  'PROXMOX_TOKEN_ID',
  'PROXMOX_TOKEN_SECRET',
  'PROXMOX_TOKEN_SECRET_FILE',
  'PROXMOX_VERIFY_TLS',
  'PROXMOX_CA_FILE',
  'PROXMOX_TLS_FINGERPRINT',
  'PROXMOX_TLS_SERVERNAME',
  'PROXMOX_HEADERS',
  'PROXMOX_HEADERS_FILE',
  'PROXMOX_CLIENT_CERT_FILE',
  'PROXMOX_CLIENT_KEY_FILE',
  'PROXMOX_CONFIG',
] as const;

/** The variables that specify a backup server and its token. */
export const BACKUP_SERVER_VARIABLES = [
  'PBS_URL',
  'PBS_TOKEN_ID',
  'PBS_TOKEN_SECRET',
  'PBS_TOKEN_SECRET_FILE',
  'PBS_VERIFY_TLS',
  'PBS_CA_FILE',
  'PBS_TLS_FINGERPRINT',
  'PBS_TLS_SERVERNAME',
  'PBS_HEADERS',
  'PBS_HEADERS_FILE',
  'PBS_CLIENT_CERT_FILE',
  'PBS_CLIENT_KEY_FILE',
  'PBS_TIMEOUT',
] as const;

/** Whether any of the variables that a connection to the product needs is set. */
export function hasUrlOrTokenVariable({ prefix }: ProductSettings, isSet: (name: VariableName) => boolean): boolean {
  return (['URL', 'TOKEN_ID', 'TOKEN_SECRET', 'TOKEN_SECRET_FILE'] as const).some((name) => isSet(`${prefix}_${name}`));
}

/** Variables unrelated to the connection. Each can come from either the environment or a settings file. */
export const BEHAVIOUR_VARIABLES = [
  'PROXMOX_TIMEOUT',
  'PROXMOX_TOOLSETS',
  'PROXMOX_OUTPUT',
  'PROXMOX_MAX_ANSWER_CHARS',
  'PROXMOX_LOG_EXCERPTS',
  'PROXMOX_NOTES',
  'PROXMOX_HEALTH_SKIP',
  'PROXMOX_ACCEPTED_FILE',
] as const;

export const VARIABLES = [...CONNECTION_VARIABLES, ...BACKUP_SERVER_VARIABLES, ...BEHAVIOUR_VARIABLES] as const;

export type VariableName = (typeof VARIABLES)[number];

/** Environment variables, like `process.env`. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** A setting's raw value (trimmed, never empty), and the folder against which to resolve it if it is a relative path. */
export interface RawSetting {
  readonly text: string;
  readonly base: string;
}

/** An unrecognised variable, and the name that was probably intended. */
export interface Misspelt {
  readonly written: string;
  readonly meant: VariableName;
}

/**
 * Finds variables that look like misspellings of ours: `PROXMOX_VERFIY_TLS`, `proxmox_url`. Any other unknown variable is assumed
 * to belong to another program. Proxmox's backup client and batch schedulers use the prefix `PBS_` too, so it is examined only if a
 * backup server is being configured.
 */
export function misspeltVariables(env: Environment): Misspelt[] {
  const products = hasUrlOrTokenVariable(BACKUP_SERVER, (name) => isSet(env[name])) ? [PROXMOX_VE, BACKUP_SERVER] : [PROXMOX_VE];
  const misspellings: Misspelt[] = [];
  for (const [written, value] of Object.entries(env)) {
    const upperCaseName = written.toUpperCase();
    const prefix = products.map((product) => `${product.prefix}_`).find((start) => upperCaseName.startsWith(start));
    if (value === undefined || prefix === undefined || BACKUP_CLIENT_VARIABLES.includes(written)) continue;
    const meant = VARIABLES.find((name) => name === upperCaseName) ?? findClosestVariable(upperCaseName, prefix);
    if (meant === undefined || written === meant) continue;
    // A difference in case isn't a mistake if the correct name is also set (on Windows, names are case-insensitive).
    const differsOnlyInCase = upperCaseName === meant;
    if (differsOnlyInCase && env[meant] !== undefined) continue;
    misspellings.push({ written, meant });
  }
  return misspellings;
}

/** Variables of `proxmox-backup-client` that resemble ours. */
const BACKUP_CLIENT_VARIABLES: readonly string[] = ['PBS_FINGERPRINT'];

function findClosestVariable(upperCaseName: string, prefix: string): VariableName | undefined {
  const word = closest(
    upperCaseName.slice(prefix.length),
    VARIABLES.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length)),
  );
  return VARIABLES.find((name) => name === prefix + word);
}

/** An empty variable counts as not set. */
export function isSet(value: string | undefined): boolean {
  return value !== undefined && value.trim() !== '';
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
  ['PBS_URL', ['PBS_HOST', 'PBS_SERVER', 'PBS_ENDPOINT', 'PBS_REPOSITORY']],
  ['PBS_TOKEN_ID', ['PBS_AUTH_ID', 'PBS_TOKEN_NAME', 'PBS_API_TOKEN_NAME']],
  ['PBS_TOKEN_SECRET', ['PBS_PASSWORD', 'PBS_TOKEN_VALUE', 'PBS_API_TOKEN']],
]);
