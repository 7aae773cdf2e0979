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
  // Without the file, every setting in it would be reported as missing.
  problems.throwIfAny();
  if (file !== undefined) hideSecrets(file.env, problems);

  const fromFileOnly: readonly string[] =
    flags.envFile === undefined ? [] : [...CONNECTION_VARIABLES, ...BACKUP_SERVER_VARIABLES];
  const isUsed = (name: string): boolean => name === 'PROXMOX_CONFIG' && env[name] === flags.config;
  const ignored = options.connection ? fromFileOnly.filter((name) => isSet(env[name]) && !isUsed(name)) : [];
  if (ignored.length > 0) {
    warnings.push(
      `--settings defines the connection: ${ignored.join(', ')} from the environment ${ignored.length === 1 ? 'is' : 'are'} not used`,
    );
  }

  const given = new Map<VariableName, RawSetting>();
  const refused = new Set<VariableName>();
  const names: readonly VariableName[] = options.connection ? VARIABLES : BEHAVIOUR_VARIABLES;
  const refuse = (origin: Environment, wanted: readonly string[]) => {
    for (const { written, meant } of misspeltVariables(origin)) {
      if (!wanted.includes(meant)) continue;
      refused.add(meant);
      problems.add(written, { what: 'is not a known variable', accepts: meant });
    }
  };
  refuse(
    env,
    names.filter((name) => !fromFileOnly.includes(name)),
  );
  if (file !== undefined) refuse(file.env, names);

  for (const name of names) {
    const fromEnv = fromFileOnly.includes(name) || !isSet(env[name]) ? undefined : { raw: env[name], base: cwd };
    const found = fromEnv ?? (file && { raw: file.env[name], base: file.folder });
    const text = found?.raw?.trim() ?? '';
    if (found === undefined || text === '') continue;
    const fault = whyUnusable(text);
    if (fault === undefined) {
      given.set(name, { text, base: found.base });
    } else {
      refused.add(name);
      problems.add(name, { what: fault, accepts: 'the plain value' });
    }
  }
  const secrets = flags.envFile === undefined ? env : (file?.env ?? {});
  return { given, refused, ignored: new Set(ignored), secrets, readFile, cwd, warnings };
}

function readEnvironmentFile(
  path: string,
  options: SourceOptions,
  problems: Problems,
  warnings: string[],
): { env: Environment; folder: string } | undefined {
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

function hideSecrets(env: Environment, problems: Problems): void {
  for (const name of SECRET_VARIABLES) problems.hide(env[name] ?? '');
}
