/**
 * Reads the settings file, and works out which of its variables the setup wizard changes. "Answers" are the values that the
 * wizard asks the user for: the address, the token and the TLS settings.
 */

import { parseBaseUrls } from '../../config/base-urls.ts';
import { parseEnvironmentFile } from '../../config/environment-file.ts';
import type { ProductSettings } from '../../config/products.ts';
import { resolvePath } from '../../config/read-file.ts';
import { BACKUP_SERVER_VARIABLES, CONNECTION_VARIABLES, type Environment, isSet } from '../../config/variables.ts';
import { readIfExists } from '../clients/backup-and-write.ts';
import { decodeForEditing } from '../editable-text.ts';
import { UnusableFile } from '../replace-file.ts';

export interface SettingsFile {
  readonly path: string;
  /** Undefined if the file doesn't exist yet. */
  readonly text: string | undefined;
  readonly env: Environment;
}

/** @throws UnusableFile */
export async function readSettingsFile(typedPath: string): Promise<SettingsFile> {
  const path = resolvePath(typedPath, process.cwd());
  const bytes = await readIfExists(path);
  const text = bytes === undefined ? undefined : decodeForEditing(path, bytes);
  const parsed = parseEnvironmentFile(text ?? '');
  if (parsed.fault !== undefined)
    throw new UnusableFile(path, `exists and is not a settings file (${parsed.fault.what}); it was left as it is`);
  return { path, text, env: parsed.value.env };
}

/** The wizard doesn't ask about a reverse proxy's credentials or the timeout, so it must not remove them. */
const NOT_ASKED = /_(?:HEADERS|HEADERS_FILE|CLIENT_CERT_FILE|CLIENT_KEY_FILE|TIMEOUT)$/;

function listVariableNames({ prefix }: ProductSettings): readonly string[] {
  return prefix === 'PBS' ? BACKUP_SERVER_VARIABLES : CONNECTION_VARIABLES;
}

/**
 * Returns the answers, plus undefined (meaning remove) for the other variables of the address, token and TLS, so that a
 * stale fingerprint isn't left alongside a new CA.
 */
export function variableChangesFor(product: ProductSettings, answers: Environment): Environment {
  const askedNames = listVariableNames(product).filter((name) => !NOT_ASKED.test(name));
  return { ...Object.fromEntries(askedNames.map((name) => [name, undefined])), ...answers };
}

/** The product's saved variables that the wizard leaves alone. */
export function preservedVariables({ env }: SettingsFile, product: ProductSettings): Environment {
  const keptNames = listVariableNames(product).filter((name) => NOT_ASKED.test(name) && isSet(env[name]));
  return Object.fromEntries(keptNames.map((name) => [name, env[name]]));
}

/** Whether every URL in the answers has a host and port that the file has too. */
export function usesOnlySavedHosts({ env }: SettingsFile, product: ProductSettings, answers: Environment): boolean {
  const hostsIn = (variables: Environment): readonly string[] =>
    parseBaseUrls(variables[`${product.prefix}_URL`] ?? '', product).value?.map((url) => new URL(url).host) ?? [];
  return hostsIn(answers).every((host) => hostsIn(env).includes(host));
}

/** Returns the product's saved address, token and TLS settings. */
export function savedAnswers({ env }: SettingsFile, product: ProductSettings): Environment {
  const names = listVariableNames(product).filter((name) => !NOT_ASKED.test(name) && name !== 'PROXMOX_CONFIG');
  return Object.fromEntries(Object.entries(env).filter(([name]) => names.includes(name)));
}

/** Applies answers, which are named without the product's prefix, to its variables. An undefined answer removes its variable. */
export function withAnswers(variables: Environment, { prefix }: ProductSettings, answers: Environment): Environment {
  const result = { ...variables };
  for (const [name, value] of Object.entries(answers)) {
    if (value === undefined) delete result[`${prefix}_${name}`];
    else result[`${prefix}_${name}`] = value;
  }
  return result;
}
