/**
 * Turns a backup server's error response into an `ApiError`. The server sends its message as plain text in the body, and
 * nearly every failure has status 400.
 */

import { lineOf } from '../../answer/shown-text.ts';
import { endpointIn, type Params } from '../../api/allow-list.ts';
import type { SettingsSource } from '../../api/connection-help.ts';
import { ApiError } from '../../api/errors.ts';
import type { HostResponse } from '../../api/product.ts';
import type { Requirement } from '../../api/requirement.ts';
import { settingName } from '../../api/settings-advice.ts';
import { BACKUP_SERVER } from '../../config/products.ts';
import { shortenError } from '../../logs/error-line.ts';
import { scrubEnds } from '../../redact/long-text.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';
import { clusterCommand } from '../../util/words/own-command.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { type BackupServerEndpoint, endpoints } from './endpoints.ts';

/** How much of a body is searched for the start of an HTML page. */
const HTML_SEARCH_CHARS = 500;
const MAX_SCRUBBED_CHARS = 4_000;
const MAX_MESSAGE_CHARS = 300;

export function errorFromResponse(
  { path, params }: { path: string; params: Params },
  { status, body, host }: HostResponse,
  source: SettingsSource = BACKUP_SERVER,
): ApiError {
  const isHtmlPage = /<html|<!doctype/i.test(body.slice(0, HTML_SEARCH_CHARS));
  const message = isHtmlPage ? '' : redactedMessage(body);
  const detail = { status, reason: message };
  if (status === 401) {
    return new ApiError('unauthenticated', 'It refused the token.', {
      hint: "It doesn't say why: check the token's id and secret, and that neither the token nor its user is disabled or expired.",
      status,
    });
  }
  if (status === 403 && isHtmlPage)
    return new ApiError('upstream', `A proxy at ${host} refused the request (HTTP 403).`, { status });
  if (status === 403 || message === 'task access not allowed') {
    return new ApiError('forbidden', 'This token is not permitted to read that.', {
      needs: missingPrivilege(message, path, params),
      hint: `The command ${clusterCommand('check')} names the missing privileges, and how to grant them.`,
      status,
    });
  }
  if (status === 400 && message.startsWith('parameter verification failed'))
    return new ApiError('bad-parameter', message, detail);
  if (status === 400 && /^(?:no such |ENOENT|No such file)/.test(message))
    return new ApiError('not-found', message, { ...detail, hint: suggestCall('get_backup_server', 'shows what exists.') });
  if (status === 400) return new ApiError('upstream', message || 'The backup server gave no reason for the error.', detail);
  if (status === 404 && message.startsWith('Path ')) {
    return new ApiError('unsupported-by-this-release', `This release of Proxmox Backup Server has no ${path}.`, { status });
  }
  const hint = `Check that ${settingName(source, 'URL')} points to a Proxmox Backup Server (port 8007), and that any proxy in between can reach it.`;
  // A proxy in front of a server that is switched off responds with one of these.
  if ([502, 503, 504].includes(status)) {
    return new ApiError('unreachable', `${host} can't reach the backup server (HTTP ${status}).`, { hint, status });
  }
  return new ApiError('upstream', `${host} responded with HTTP ${status}${message === '' ? '.' : `: ${message}`}`, {
    ...detail,
    hint,
  });
}

function redactedMessage(body: string): string {
  const { text } = scrubEnds(body, MAX_SCRUBBED_CHARS, scrubFreeText);
  return shortenError(lineOf(text, MAX_SCRUBBED_CHARS), MAX_MESSAGE_CHARS);
}

/**
 * Returns the privilege that the token lacks. A refusal by a handler names the privileges, any one of which would do. A
 * refusal by a route's own rule gives no detail, so the privilege then comes from our list of endpoints.
 */
function missingPrivilege(message: string, path: string, params: Params): Requirement | undefined {
  const [, privilege, aclPath] = /missing ([A-Za-z]+\.[A-Za-z]+)\S* on (\/\S*)/.exec(message) ?? [];
  if (privilege !== undefined && aclPath !== undefined) return { privilege, path: aclPath };
  const needs = endpointIn<BackupServerEndpoint>(endpoints, path).needs;
  return needs && { privilege: needs[0], path: needs[1].replace('{store}', () => String(params['store'])) };
}
