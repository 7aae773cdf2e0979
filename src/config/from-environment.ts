/** Builds settings from variables such as PROXMOX_URL, whether they come from the environment or from a settings file. */

import { parseBaseUrls } from './base-urls.ts';
import type { ConfigFlags } from './flags.ts';
import type { Parsed } from './parsed.ts';
import type { Problems } from './problems.ts';
import { BACKUP_SERVER, PROXMOX_VE, type ProductSettings } from './products.ts';
import { readHeaders } from './proxy-settings.ts';
import { parseBoolean, parseHealthSkip, parseMaxAnswerChars, parseOutput, parseTimeout } from './scalars.ts';
import {
  type ConnectionSettings,
  ENVIRONMENT_BACKUP_SERVER,
  ENVIRONMENT_CLUSTER,
  type OutputForm,
  TIMEOUT_SECONDS,
} from './settings.ts';
import type { Sources } from './sources.ts';
import { ownStateFolder } from './state-folder.ts';
import { readTls } from './tls-settings.ts';
import { parseTokenId } from './token.ts';
import { readSecretFile, takeSecret } from './token-secret.ts';
import { parseTools } from './toolsets.ts';
import { FOREIGN_NAMES, type VariableName } from './variables.ts';

/** Reads BEHAVIOUR_VARIABLES and the equivalent flags, which take precedence. Adds errors to `problems`. */
export function behaviourFromEnvironment(sources: Sources, flags: ConfigFlags, problems: Problems) {
  return {
    tools:
      flags.toolsets === undefined
        ? parseOptional(sources, 'PROXMOX_TOOLSETS', parseTools, problems)
        : problems.take('--toolsets', parseTools(flags.toolsets)),
    output: outputFromFlags(flags, problems) ?? parseOptional(sources, 'PROXMOX_OUTPUT', parseOutput, problems),
    maxAnswerChars: parseOptional(sources, 'PROXMOX_MAX_ANSWER_CHARS', parseMaxAnswerChars, problems),
    logExcerpts: parseOptional(sources, 'PROXMOX_LOG_EXCERPTS', parseBoolean, problems),
    notes: parseOptional(sources, 'PROXMOX_NOTES', parseBoolean, problems),
    timeoutMs: parseOptional(sources, 'PROXMOX_TIMEOUT', parseTimeout, problems),
    healthSkip: parseOptional(sources, 'PROXMOX_HEALTH_SKIP', parseHealthSkip, problems),
  };
}

/**
 * Reads the cluster's settings from the environment or the settings file. If a setting is invalid or missing, adds it to `problems`
 * and returns undefined. `timeoutMs` is undefined if no timeout was given.
 */
export function clusterFromEnvironment(
  sources: Sources,
  timeoutMs: number | undefined,
  problems: Problems,
): ConnectionSettings | undefined {
  const connection = connectionFromEnvironment(PROXMOX_VE, sources, timeoutMs, problems);
  return connection && { name: ENVIRONMENT_CLUSTER, ...connection };
}

/** The same as {@link clusterFromEnvironment}, for a backup server. */
export function backupServerFromEnvironment(
  sources: Sources,
  timeoutMs: number | undefined,
  problems: Problems,
): ConnectionSettings | undefined {
  const ownTimeout = parseOptional(sources, 'PBS_TIMEOUT', parseTimeout, problems);
  const connection = connectionFromEnvironment(BACKUP_SERVER, sources, ownTimeout ?? timeoutMs, problems);
  return connection && { name: ENVIRONMENT_BACKUP_SERVER, ...connection };
}

function connectionFromEnvironment(
  product: ProductSettings,
  sources: Sources,
  timeoutMs: number | undefined,
  problems: Problems,
): Omit<ConnectionSettings, 'name'> | undefined {
  const { prefix } = product;
  const urls = parseRequired(sources, `${prefix}_URL`, (text) => parseBaseUrls(text, product), product.urlAccepts, problems);
  const tokenId = parseRequired(
    sources,
    `${prefix}_TOKEN_ID`,
    (text) => parseTokenId(text, product),
    product.tokenIdAccepts,
    problems,
  );
  const tokenSecret = secretFromEnvironment(product, sources, problems);
  const names = {
    verify: `${prefix}_VERIFY_TLS`,
    caFile: `${prefix}_CA_FILE`,
    fingerprints: `${prefix}_TLS_FINGERPRINT`,
    servername: `${prefix}_TLS_SERVERNAME`,
    clientCertFile: `${prefix}_CLIENT_CERT_FILE`,
    clientKeyFile: `${prefix}_CLIENT_KEY_FILE`,
    headers: `${prefix}_HEADERS`,
    headersFile: `${prefix}_HEADERS_FILE`,
  } as const;
  const tls = readTls(
    {
      verify: parseOptional(sources, names.verify, parseBoolean, problems),
      caFile: sources.given.get(names.caFile),
      fingerprints: sources.given.get(names.fingerprints)?.text.split(','),
      servername: sources.given.get(names.servername)?.text,
      clientCertFile: sources.given.get(names.clientCertFile),
      clientKeyFile: sources.given.get(names.clientKeyFile),
    },
    names,
    urls,
    sources,
    problems,
  );
  const headers = readHeaders(
    { name: names.headers, value: sources.given.get(names.headers)?.text },
    { name: names.headersFile, value: sources.given.get(names.headersFile) },
    sources,
    problems,
  );
  if (urls === undefined || tokenId === undefined || tokenSecret === undefined) return undefined;
  return {
    urls,
    tokenId,
    tokenSecret,
    tls,
    ...(headers && { headers }),
    timeoutMs: timeoutMs ?? TIMEOUT_SECONDS.default * 1000,
    stateFolder: ownStateFolder(),
  };
}

function outputFromFlags(flags: ConfigFlags, problems: Problems): OutputForm | undefined {
  const output = flags.output === undefined ? undefined : problems.take('--output', parseOutput(flags.output));
  if (flags.structured !== true) return output;
  if (output === 'text') problems.add('--structured', { what: 'conflicts with --output text', accepts: 'one of the two' });
  return 'structured';
}

function secretFromEnvironment({ prefix }: ProductSettings, sources: Sources, problems: Problems): ReturnType<typeof takeSecret> {
  const inlineName: VariableName = `${prefix}_TOKEN_SECRET`;
  const fileName: VariableName = `${prefix}_TOKEN_SECRET_FILE`;
  const inline = sources.given.get(inlineName);
  const path = sources.given.get(fileName);
  if (inline !== undefined && path !== undefined) {
    problems.add(inlineName, { what: `and ${fileName} are both set`, accepts: 'one of the two' });
    return undefined;
  }
  if (inline !== undefined) return takeSecret(inlineName, inline.text, problems);
  if (path !== undefined) return readSecretFile(fileName, path, sources, problems);
  if (!sources.refused.has(fileName)) {
    reportMissing(sources, inlineName, `the token's UUID here, or a file with it in ${fileName}`, problems);
  }
  return undefined;
}

function parseOptional<T>(
  sources: Sources,
  name: VariableName,
  parse: (text: string) => Parsed<T>,
  problems: Problems,
): T | undefined {
  const given = sources.given.get(name);
  return given && problems.take(name, parse(given.text));
}

function parseRequired<T>(
  sources: Sources,
  name: VariableName,
  parse: (text: string) => Parsed<T>,
  accepts: string,
  problems: Problems,
): T | undefined {
  if (!sources.given.has(name)) reportMissing(sources, name, accepts, problems);
  return parseOptional(sources, name, parse, problems);
}

function reportMissing(sources: Sources, name: VariableName, accepts: string, problems: Problems): void {
  // A rejected or misspelt variable has already been reported, so don't also report it as missing.
  if (sources.refused.has(name)) return;
  problems.add(name, { what: `is not set${explainMissing(sources, name)}`, accepts });
}

/** Returns the words to append to "is not set" if the user has set the value in a way that doesn't count. */
function explainMissing(sources: Sources, name: VariableName): string {
  if (sources.ignored.has(name)) return ' in the settings file; the one in the environment is not used with it';
  const foreignName = FOREIGN_NAMES.get(name)?.find((other) => sources.secrets[other] !== undefined);
  return foreignName === undefined ? '' : ` (${foreignName} is set, but not used)`;
}
