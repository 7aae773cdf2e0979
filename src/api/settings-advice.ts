/** Tells the user how to correct a connection's token or certificate, which depends on where it was configured. */

import type { SettingsOrigin } from '../config/settings.ts';
import { configFileWord, isServingRemotely, setupCommand } from '../util/words/own-command.ts';
import { ApiError } from './errors.ts';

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
