import { dirname } from 'node:path';
import type { Secret } from '../redact/secret.ts';
import { unique } from '../util/collections/unique.ts';
import { parseBaseUrl } from './base-urls.ts';
import { backupServerSchema, type ConnectionEntry, clusterSchema, fileSchema } from './config-schema.ts';
import { HEALTH_THRESHOLDS, THRESHOLD_NAMES, thresholdOf, thresholdPairs } from './health-thresholds.ts';
import { parseJsonFile } from './json-file.ts';
import type { Problems } from './problems.ts';
import { BACKUP_SERVER, PROXMOX_VE, type ProductSettings } from './products.ts';
import { readHeaders } from './proxy-settings.ts';
import { permissionWarning, readNamedFile } from './read-file.ts';
import { timeoutFromSeconds } from './scalars.ts';
import { jsonPath, noteSchemaIssues } from './schema-issues.ts';
import { type ClusterSettings, TIMEOUT_SECONDS } from './settings.ts';
import type { Sources } from './sources.ts';
import { ownStateFolder } from './state-folder.ts';
import { closest } from './suggest.ts';
import { readTls } from './tls-settings.ts';
import { parseTokenId } from './token.ts';
import { readSecretFile, takeSecret } from './token-secret.ts';
import { selectTools, selectToolsets } from './toolsets.ts';
import type { RawSetting } from './variables.ts';

/** The settings from a configuration file. A field is undefined if the file doesn't set it. */
export type FileSettings = Readonly<NonNullable<ReturnType<typeof readConfigFile>>>;

/** The file is validated as a whole, and the issues of more values than this could overflow the schema library's stack. */
const MAX_VALUES = 40_000;

/** The parts of the file that define connections. */
const SECTIONS = {
  clusters: { schema: clusterSchema, product: PROXMOX_VE },
  backupServers: { schema: backupServerSchema, product: BACKUP_SERVER },
} as const;
type Section = keyof typeof SECTIONS;

/** The context needed to read the entry of a cluster or backup server. */
interface EntryContext {
  readonly sources: Sources;
  /** The file's folder, against which relative paths are resolved. */
  readonly folder: string;
  /** Timeout for entries that don't set their own, in milliseconds. */
  readonly timeoutMs: number | undefined;
  readonly problems: Problems;
}

/**
 * Reads a JSON configuration file. Returns undefined if it can't be read or isn't JSON. Invalid entries are reported by
 * their path in the file (`clusters.main.urls[0]`). Messages never contain secrets, and quote only short plain words from
 * the file.
 *
 * @param variable the setting that named the file, for messages: `--config` or `PROXMOX_CONFIG`
 */
export function readConfigFile(
  variable: string,
  path: RawSetting,
  sources: Sources,
  timeoutMs: number | undefined,
  problems: Problems,
) {
  const file = problems.take(variable, readNamedFile(sources.readFile, path, 'the path of a JSON configuration file'));
  if (file === undefined) return undefined;
  const json = parseJsonFile(file.text, MAX_VALUES);
  if (json.fault !== undefined) {
    problems.add(variable, json.fault);
    return undefined;
  }
  const rawClusters = extractEntries(json.value, 'clusters') ?? [];
  const rawServers = extractEntries(json.value, 'backupServers');
  for (const { raw } of [...rawClusters, ...(rawServers ?? [])]) hideInlineSecret(raw, problems);

  const validatedFile = fileSchema.safeParse(json.value);
  if (!validatedFile.success) noteSchemaIssues(variable, json.value, validatedFile.error.issues, problems);

  const context: EntryContext = { sources, folder: dirname(file.path), timeoutMs, problems };
  const clusterEntries = keepWellFormed('clusters', rawClusters);
  const serverEntries = keepWellFormed('backupServers', rawServers ?? []);
  const clusters = readConnections('clusters', clusterEntries, context);
  const backupServers = rawServers && readConnections('backupServers', serverEntries, context);

  const allEntries = [...clusterEntries.values(), ...serverEntries.values()];
  const secretVariables = new Set(allEntries.flatMap(({ tokenSecretEnv }) => tokenSecretEnv ?? []));
  const hasInlineSecret = allEntries.some(({ tokenSecret }) => tokenSecret !== undefined);
  const warning = hasInlineSecret ? permissionWarning(variable, file) : undefined;
  if (warning !== undefined) sources.warnings.push(warning);

  const fileData = validatedFile.success ? validatedFile.data : undefined;
  checkThresholds(fileData?.health?.thresholds ?? {}, problems);
  return {
    path: file.path,
    /** Undefined if the file defines no connection at all. The connections must then come from variables. */
    clusters: lacksConnections(json.value) ? undefined : clusters,
    backupServers,
    tools: fileData?.toolsets && problems.take('toolsets', selectTools(fileData.toolsets)),
    output: fileData?.output,
    maxAnswerChars: fileData?.maxAnswerChars,
    logExcerpts: fileData?.logExcerpts,
    notes: fileData?.notes,
    health: fileData?.health && {
      ignore: fileData.health.ignore ?? [],
      thresholds: fileData.health.thresholds ?? {},
      ...(fileData.health.skip && { skip: fileData.health.skip }),
    },
    /** The environment variables that connections take their secrets from. */
    secretVariables,
  };
}

/** Returns the entries that match the schema, by name. Each is tested alone, so that an error in one doesn't hide another's. */
function keepWellFormed(
  section: Section,
  rawEntries: readonly { name: string; raw: unknown }[],
): ReadonlyMap<string, ConnectionEntry> {
  const entries = new Map<string, ConnectionEntry>();
  for (const { name, raw } of rawEntries) {
    const parsed = SECTIONS[section].schema.safeParse(raw);
    if (parsed.success) entries.set(name, parsed.data);
  }
  return entries;
}

function readConnections(
  section: Section,
  entries: ReadonlyMap<string, ConnectionEntry>,
  context: EntryContext,
): ReadonlyMap<string, ClusterSettings> {
  const connections = new Map<string, ClusterSettings>();
  for (const [name, entry] of entries) {
    const connection = readConnection(section, name, entry, context);
    if (connection !== undefined) connections.set(name, connection);
  }
  return connections;
}

/**
 * Validates the thresholds. A misspelt name would silently leave the default in force, and a warning threshold beyond the critical
 * one would never trigger.
 */
function checkThresholds(thresholds: Readonly<Record<string, number>>, problems: Problems): void {
  for (const [name, value] of Object.entries(thresholds)) {
    const path = jsonPath(['health', 'thresholds', name]);
    if (!THRESHOLD_NAMES.includes(name)) {
      const suggestion = closest(name, THRESHOLD_NAMES);
      problems.add(path, {
        what: `is not a threshold${suggestion === undefined ? '' : `; did you mean ${suggestion}?`}`,
        accepts: THRESHOLD_NAMES.join(', '),
      });
    } else if (value < 0) problems.add(path, { what: 'is negative', accepts: 'zero or more' });
  }
  for (const { warning, critical } of thresholdPairs()) {
    const overriddenName = [warning, critical].find((name) => Object.hasOwn(thresholds, name));
    if (overriddenName === undefined) continue;
    // For some metrics lower is worse, so use the default thresholds to tell which of the two should be higher.
    const defaultOrder = Math.sign(HEALTH_THRESHOLDS[critical].default - HEALTH_THRESHOLDS[warning].default);
    const configuredOrder = Math.sign(thresholdOf(thresholds, critical) - thresholdOf(thresholds, warning));
    if (configuredOrder === -defaultOrder) {
      problems.add(jsonPath(['health', 'thresholds', overriddenName]), {
        what: `leaves ${warning} (${thresholdOf(thresholds, warning)}) more severe than ${critical} (${thresholdOf(thresholds, critical)})`,
        accepts: 'a warning limit that is reached before the critical one',
      });
    }
  }
}

/** Builds the settings of one cluster or backup server. Returns undefined if a URL or the token is invalid. */
function readConnection(
  section: Section,
  name: string,
  entry: ConnectionEntry,
  { sources, folder, timeoutMs, problems }: EntryContext,
): ClusterSettings | undefined {
  const fieldPath = (key: keyof ConnectionEntry) => jsonPath([section, name, key]);
  const { product } = SECTIONS[section];
  const urls = readUrls(entry.urls, fieldPath('urls'), product, problems);
  const tokenId = problems.take(fieldPath('tokenId'), parseTokenId(entry.tokenId.trim(), product));
  const tokenSecret = readSecret(entry, fieldPath, { sources, folder, timeoutMs, problems });
  const fileSetting = (text: string | undefined) => (text === undefined ? undefined : { text, base: folder });
  const tls = readTls(
    {
      verify: entry.verifyTls,
      caFile: fileSetting(entry.caFile),
      fingerprints: entry.fingerprints,
      servername: entry.servername,
      clientCertFile: fileSetting(entry.clientCertFile),
      clientKeyFile: fileSetting(entry.clientKeyFile),
    },
    {
      verify: fieldPath('verifyTls'),
      caFile: fieldPath('caFile'),
      fingerprints: fieldPath('fingerprints'),
      servername: fieldPath('servername'),
      clientCertFile: fieldPath('clientCertFile'),
      clientKeyFile: fieldPath('clientKeyFile'),
    },
    urls,
    sources,
    problems,
  );
  const headerLines = entry.headersEnv && readSecretVariable(fieldPath('headersEnv'), entry.headersEnv, sources, problems);
  const headers = readHeaders(
    { name: fieldPath('headersEnv'), value: headerLines },
    { name: fieldPath('headersFile'), value: fileSetting(entry.headersFile) },
    sources,
    problems,
  );
  const ownTimeout =
    entry.timeoutSeconds === undefined
      ? undefined
      : problems.take(fieldPath('timeoutSeconds'), timeoutFromSeconds(entry.timeoutSeconds));
  const toolsets = entry.toolsets && problems.take(fieldPath('toolsets'), selectToolsets(entry.toolsets));
  if (urls === undefined || tokenId === undefined || tokenSecret === undefined) return undefined;
  return {
    name,
    urls,
    tokenId,
    tokenSecret,
    tls,
    ...(headers && { headers }),
    timeoutMs: ownTimeout ?? timeoutMs ?? TIMEOUT_SECONDS.default * 1000,
    stateFolder: ownStateFolder(),
    ...(toolsets === undefined ? {} : { toolsets }),
  };
}

function readUrls(
  written: readonly string[],
  path: string,
  product: ProductSettings,
  problems: Problems,
): readonly string[] | undefined {
  const urls = written.map((text, index) => problems.take(`${path}[${index}]`, parseBaseUrl(text.trim(), product)));
  const validUrls = urls.filter((url) => url !== undefined);
  return validUrls.length === urls.length ? unique(validUrls) : undefined;
}

/** Reads the secret from the source that the entry specifies: an inline value, a file or an environment variable. */
function readSecret(
  entry: ConnectionEntry,
  fieldPath: (key: keyof ConnectionEntry) => string,
  { sources, folder, problems }: EntryContext,
): Secret | undefined {
  const secretFields = (['tokenSecret', 'tokenSecretFile', 'tokenSecretEnv'] as const).filter((key) => entry[key] !== undefined);
  if (secretFields.length !== 1) {
    const quantifier = secretFields.length > 2 ? 'all' : 'both';
    const what = secretFields.length === 0 ? 'is missing' : `and ${secretFields.slice(1).join(' and ')} are ${quantifier} set`;
    problems.add(fieldPath(secretFields[0] ?? 'tokenSecretFile'), {
      what,
      accepts: 'exactly one of tokenSecretFile, tokenSecretEnv and tokenSecret',
    });
    return undefined;
  }
  if (entry.tokenSecretFile !== undefined) {
    return readSecretFile(fieldPath('tokenSecretFile'), { text: entry.tokenSecretFile, base: folder }, sources, problems);
  }
  if (entry.tokenSecret !== undefined) return takeSecret(fieldPath('tokenSecret'), entry.tokenSecret, problems);
  const value = readSecretVariable(fieldPath('tokenSecretEnv'), entry.tokenSecretEnv ?? '', sources, problems);
  return value === undefined ? undefined : takeSecret(fieldPath('tokenSecretEnv'), value, problems);
}

/** Looks up the variable that a field names. */
function readSecretVariable(field: string, variable: string, sources: Sources, problems: Problems): string | undefined {
  const value = sources.secrets[variable];
  if (value !== undefined && value.trim() !== '') return value;
  problems.add(field, { what: 'refers to a variable that is not set', accepts: 'the name of a variable that holds the secret' });
  return undefined;
}

/** Extracts a section's entries, even if the rest of the file is invalid. Undefined if there is no such section. */
function extractEntries(json: unknown, section: Section): { name: string; raw: unknown }[] | undefined {
  const entries = isObject(json) ? json[section] : undefined;
  return isObject(entries) ? Object.entries(entries).map(([name, raw]) => ({ name, raw })) : undefined;
}

/** Whether a configuration defines neither clusters nor backup servers, so that variables must define them. */
export function lacksConnections(json: unknown): boolean {
  return isObject(json) && json.clusters === undefined && json.backupServers === undefined;
}

function hideInlineSecret(raw: unknown, problems: Problems): void {
  if (isObject(raw) && typeof raw.tokenSecret === 'string') problems.hide(raw.tokenSecret);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
