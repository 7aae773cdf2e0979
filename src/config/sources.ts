/** Collects our variables from the environment and from the settings file (`--settings`, which is `flags.envFile`). */

import { dirname } from 'node:path';
import { parseEnvironmentFile } from './environment-file.ts';
import type { ConfigFlags } from './flags.ts';
import type { Problems } from './problems.ts';
import { permissionWarning, type ReadFile, readNamedFile } from './read-file.ts';
import {
  BACKUP_SERVER_VARIABLES,
  BEHAVIOUR_VARIABLES,
  CONNECTION_VARIABLES,
  type Environment,
  isSet,
  misspeltVariables,
  type RawSetting,
  VARIABLES,
  type VariableName,
} from './variables.ts';

const SECRET_VARIABLES: readonly VariableName[] = ['PROXMOX_TOKEN_SECRET', 'PBS_TOKEN_SECRET', 'PROXMOX_HEADERS', 'PBS_HEADERS'];

/** The raw inputs that settings are built from, with each known variable already looked up. */
export interface Sources {
  /** The variables that are set and usable. */
  readonly given: ReadonlyMap<VariableName, RawSetting>;
  /** Variables left out of `given` because they are misspelt or have an unusable value. Each is already recorded as a problem. */
  readonly refused: ReadonlySet<VariableName>;
  /** Environment variables that are ignored because a settings file defines the connection. */
  readonly ignored: ReadonlySet<string>;
  /** Where to look up variables referenced by a configuration file. */
  readonly secrets: Environment;
  readonly readFile: ReadFile;
  /** Base folder for relative paths in flags and environment variables. */
  readonly cwd: string;
  readonly warnings: string[];
}

export interface SourceOptions {
  readonly env: Environment;
  readonly flags: ConfigFlags;
  readonly readFile: ReadFile;
  readonly cwd: string;
  /**
   * Whether to read the connection variables (URL, token and so on). False if the caller supplies the cluster settings directly.
   */
  readonly connection: boolean;
}

interface SettingsFile {
  readonly env: Environment;
  readonly folder: string;
}

/**
 * Looks up every known variable. With `--settings`, connection variables come only from that file, so that its URL is never used
 * with a token from the environment. For other variables, the environment overrides the file. Empty variables count as unset.
 * Records any problems, including misspelt variable names.
 */
export function gatherSources(options: SourceOptions, problems: Problems): Sources {
  const { env, flags, readFile, cwd } = options;
  const warnings: string[] = [];
  const file = flags.envFile === undefined ? undefined : readEnvironmentFile(flags.envFile, options, problems, warnings);
  hideSecrets(env, problems);
  // Stop now if the file couldn't be read, or every setting in it would be reported as missing too.
  problems.throwIfAny();
  if (file !== undefined) hideSecrets(file.env, problems);

  const fileOnlyNames: readonly string[] =
    flags.envFile === undefined ? [] : [...CONNECTION_VARIABLES, ...BACKUP_SERVER_VARIABLES];
  const ignored = options.connection ? listIgnoredVariables(fileOnlyNames, options) : [];
  if (ignored.length > 0) {
    const verb = ignored.length === 1 ? 'is' : 'are';
    warnings.push(`the settings file defines the connection: ${ignored.join(', ')} from the environment ${verb} not used`);
  }

  const { given, refused } = lookUpVariables(options, file, fileOnlyNames, problems);
  const secrets = flags.envFile === undefined ? env : (file?.env ?? {});
  return { given, refused, ignored: new Set(ignored), secrets, readFile, cwd, warnings };
}

/** Returns the variables that the environment sets, although they are read only from the settings file. */
function listIgnoredVariables(fileOnlyNames: readonly string[], { env, flags }: SourceOptions): readonly string[] {
  const repeatsConfigFlag = (name: string): boolean => name === 'PROXMOX_CONFIG' && env[name] === flags.config;
  return fileOnlyNames.filter((name) => isSet(env[name]) && !repeatsConfigFlag(name));
}

/** Takes each variable from the environment, or else from the settings file. */
function lookUpVariables(
  { env, cwd, connection }: SourceOptions,
  file: SettingsFile | undefined,
  fileOnlyNames: readonly string[],
  problems: Problems,
): Pick<Sources, 'given' | 'refused'> {
  const names: readonly VariableName[] = connection ? VARIABLES : BEHAVIOUR_VARIABLES;
  const environmentNames = names.filter((name) => !fileOnlyNames.includes(name));
  const refused = new Set([
    ...reportMisspellings(env, environmentNames, problems),
    ...(file === undefined ? [] : reportMisspellings(file.env, names, problems)),
  ]);

  const given = new Map<VariableName, RawSetting>();
  for (const name of names) {
    const isFromEnvironment = environmentNames.includes(name) && isSet(env[name]);
    const source = isFromEnvironment ? { env, folder: cwd } : file;
    const text = source?.env[name]?.trim() ?? '';
    if (source === undefined || text === '') continue;
    const fault = whyUnusable(text);
    if (fault === undefined) {
      given.set(name, { text, base: source.folder });
    } else {
      refused.add(name);
      problems.add(name, { what: fault, accepts: 'the plain value' });
    }
  }
  return { given, refused };
}

/** Records a problem for each misspelling of one of `names`, and returns the names that were meant. */
function reportMisspellings(env: Environment, names: readonly VariableName[], problems: Problems): readonly VariableName[] {
  const misspellings = misspeltVariables(env).filter(({ meant }) => names.includes(meant));
  for (const { written, meant } of misspellings) problems.add(written, { what: 'is not a known variable', accepts: meant });
  return misspellings.map(({ meant }) => meant);
}

function readEnvironmentFile(
  path: string,
  options: SourceOptions,
  problems: Problems,
  warnings: string[],
): SettingsFile | undefined {
  const variable = '--settings';
  const accepts = 'the path of a file with lines such as PROXMOX_URL=https://pve1.example.com:8006';
  const file = problems.take(variable, readNamedFile(options.readFile, { text: path, base: options.cwd }, accepts));
  if (file === undefined) return undefined;
  const parsed = problems.take(variable, parseEnvironmentFile(file.text));
  if (parsed === undefined) return undefined;
  const { env, repeated } = parsed;
  for (const { name, line, earlier } of repeated)
    warnings.push(`${variable}: line ${line} sets ${name} again, so line ${earlier} has no effect`);
  const warning = SECRET_VARIABLES.some((name) => isSet(env[name])) ? permissionWarning(variable, file) : undefined;
  if (warning !== undefined) warnings.push(warning);
  return { env, folder: dirname(file.path) };
}

/** Detects unexpanded placeholders and stray quotation marks left by the program that set the variable. */
function whyUnusable(text: string): string | undefined {
  if (/\$\{[^}]*\}/.test(text)) return 'contains a placeholder that was not replaced';
  if (/^["'`]|["'`]$/.test(text)) return 'has quotation marks around the value';
  return undefined;
}

/** Registers the secrets, so that no message about a problem shows them. */
function hideSecrets(env: Environment, problems: Problems): void {
  for (const name of SECRET_VARIABLES) problems.hide(env[name] ?? '');
}
