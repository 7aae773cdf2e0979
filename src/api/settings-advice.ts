/** Tells the user how to correct a connection's settings, which depends on where it was configured. */

import type { ConnectionSettings, SettingsOrigin } from '../config/settings.ts';
import { configFileWord, isServingRemotely, setupCommand } from '../util/words/own-command.ts';
import type { ConnectionHelp, SettingsSource } from './connection-help.ts';
import { ApiError } from './errors.ts';

/** For each variable of a connection, without its prefix, the field that replaces it in a configuration file. */
const FIELDS = {
  URL: 'urls',
  TOKEN_ID: 'tokenId',
  TOKEN_SECRET: 'tokenSecret, tokenSecretFile or tokenSecretEnv',
  VERIFY_TLS: 'verifyTls',
  CA_FILE: 'caFile',
  TLS_FINGERPRINT: 'fingerprints',
  TLS_SERVERNAME: 'servername',
  HEADERS_FILE: 'headersFile',
  CLIENT_CERT_FILE: 'clientCertFile',
  CLIENT_KEY_FILE: 'clientKeyFile',
  TIMEOUT: 'timeoutSeconds',
} as const;

/** Adds to a product's help where one of its connections was configured. */
export function helpFor(help: ConnectionHelp, { name, origin }: Pick<ConnectionSettings, 'name' | 'origin'>): ConnectionHelp {
  return { ...help, origin, fileEntry: origin === 'configuration file' ? `${help.section}.${name}` : undefined };
}

/**
 * Names a connection's setting as its owner writes it: `PROXMOX_URL`, or `clusters.prod.urls`. Beside a configuration file that
 * defines the connection, its variables are refused.
 */
export function settingName({ prefix, fileEntry }: SettingsSource, setting: keyof typeof FIELDS): string {
  return fileEntry === undefined ? `${prefix}_${setting}` : `${fileEntry}.${FIELDS[setting]}`;
}

/**
 * Appends to a hint how to update the settings. A running server never reads them again, so that includes a restart.
 *
 * @param origin undefined for settings that aren't saved anywhere, such as the demo's; the hint then stays as it is
 */
export function withSettingsAdvice(hint: string, origin: SettingsOrigin | undefined): string {
  return origin === undefined ? hint : `${hint} ${adviseOnSettings(origin)}`;
}

/** Returns the error for a refused token, with {@link withSettingsAdvice} applied to its hint. */
export function adviseOnRefusal(
  { kind, words, hint = '', status, reason }: ApiError,
  origin: SettingsOrigin | undefined,
): ApiError {
  return new ApiError(kind, words, { status, reason, hint: withSettingsAdvice(String(hint), origin) });
}

export function adviseOnSettings(origin: SettingsOrigin): string {
  const step = describeUpdate(origin);
  if (isServingRemotely())
    return `To update the settings, this MCP server's administrator must ${step}, and then restart the service.`;
  return `To update the settings, ${step}, and then restart your AI client.`;
}

function describeUpdate(origin: SettingsOrigin): string {
  switch (origin) {
    case 'settings file':
      return isServingRemotely() ? 'edit its settings file' : `run ${setupCommand()} in a terminal`;
    case 'configuration file':
      return `edit ${configFileWord() ?? 'the configuration file (--config or PROXMOX_CONFIG)'}`;
    case 'environment':
      return "change the variables where they are set (in the client's settings for this server, a shell or a service)";
  }
}
