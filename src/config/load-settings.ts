import type { ConfigFlags } from './flags.ts';
import { behaviourFromEnvironment, clusterFromEnvironment } from './from-environment.ts';
import { Problems } from './problems.ts';
import { type ReadFile, readFileFromDisk } from './read-file.ts';
import { type ClusterSettings, type HealthSettings, MAX_ANSWER_CHARS, type Settings } from './settings.ts';
import { gatherSources, type Sources } from './sources.ts';
import { DEFAULT_TOOLSETS } from './toolsets.ts';
import { CONNECTION_VARIABLES, type Environment, type RawSetting } from './variables.ts';

export interface LoadOptions {
  /** The environment variables, like `process.env`. */
  readonly env: Environment;
  readonly flags?: ConfigFlags;
  /** The file reader. Defaults to reading from disk. */
  readonly readFile?: ReadFile;
  /** Base folder for relative paths in flags and variables. Defaults to the working directory. */
  readonly cwd?: string;
  /** Caller-supplied clusters (the demo cluster). If set, connection settings are ignored. */
  readonly clusters?: ReadonlyMap<string, ClusterSettings>;
}

const NO_HEALTH: HealthSettings = { ignore: [], thresholds: {} };

/**
 * Loads and validates the settings from flags, the environment, `--settings` and `--config`. Flags override the environment, and
 * the environment overrides files, but connection settings from a settings file and the environment are never mixed.
 *
 * @throws ConfigErrors with every problem found; no message contains a secret
 */
export async function loadSettings(options: LoadOptions): Promise<Settings> {
  const { env, flags = {}, readFile = readFileFromDisk, cwd = process.cwd(), clusters: brought } = options;
  const problems = new Problems();
  const sources = gatherSources({ env, flags, readFile, cwd, connection: brought === undefined }, problems);
  const behaviour = behaviourFromEnvironment(sources, flags, problems);
  const config = brought === undefined ? configPath(sources, flags) : undefined;

  // Imported lazily, because the schema library is slow to load and only needed for a configuration file.
  const file =
    config && (await import('./from-file.ts')).readConfigFile(config.name, config.path, sources, behaviour.timeoutMs, problems);
  if (config !== undefined) refuseTwoConnections(config.name, sources, file?.secretVariables, problems);
  const clusters = brought ?? file?.clusters ?? environmentClusters(config !== undefined, sources, behaviour.timeoutMs, problems);
  problems.throwIfAny();
  return {
    clusters,
    toolsets: behaviour.toolsets ?? file?.toolsets ?? DEFAULT_TOOLSETS,
    output: behaviour.output ?? file?.output ?? 'text',
    maxAnswerChars: behaviour.maxAnswerChars ?? file?.maxAnswerChars ?? MAX_ANSWER_CHARS.default,
    health: file?.health ?? NO_HEALTH,
    warnings: sources.warnings,
  };
}

function configPath(sources: Sources, flags: ConfigFlags): { name: string; path: RawSetting } | undefined {
  if (flags.config !== undefined) return { name: '--config', path: { text: flags.config, base: sources.cwd } };
  const path = sources.given.get('PROXMOX_CONFIG');
  return path && { name: 'PROXMOX_CONFIG', path };
}

function environmentClusters(
  configured: boolean,
  sources: Sources,
  timeoutMs: number | undefined,
  problems: Problems,
): ReadonlyMap<string, ClusterSettings> {
  // If a configuration file was specified but couldn't be read (already reported), don't fall back to the environment.
  const cluster =
    configured || sources.refused.has('PROXMOX_CONFIG') ? undefined : clusterFromEnvironment(sources, timeoutMs, problems);
  return new Map(cluster === undefined ? [] : [[cluster.name, cluster]]);
}

/**
 * Rejects connection variables that are set alongside a configuration file, because they would be silently ignored.
 * `secretVariables` lists the variables that the file takes secrets from, and is undefined if the file couldn't be read.
 */
function refuseTwoConnections(
  config: string,
  sources: Sources,
  secretVariables: ReadonlySet<string> | undefined,
  problems: Problems,
): void {
  const own = new Set<string>(secretVariables).add('PROXMOX_CONFIG');
  for (const name of secretVariables === undefined ? (['PROXMOX_URL'] as const) : CONNECTION_VARIABLES) {
    if (!sources.given.has(name) || own.has(name)) continue;
    problems.add(name, { what: `is set together with ${config}, which defines the clusters`, accepts: 'one of the two' });
  }
}
