import type { Params } from '../../api/allow-list.ts';
import type { SettingsSource } from '../../api/connection-help.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import type { HostResponse } from '../../api/product.ts';
import { markVariables } from '../../api/quoting.ts';
import { atLeast, type Release } from '../../api/release.ts';
import type { Requirement } from '../../api/requirement.ts';
import { settingName } from '../../api/settings-advice.ts';
import { PROXMOX_VE } from '../../config/products.ts';
import { shortenError } from '../../logs/error-line.ts';
import { cleanText, oneLine, repairMojibake } from '../../redact/plain-text.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';
import { phrase, suggestCall, variable, type Words } from '../../util/words/phrase.ts';
import { endpointSpec, isRelayed } from './endpoints.ts';
import { daemonDown, daemonDownText, NO_QUORUM, silentNode } from './outages.ts';

/**
 * Converts an error response to an ApiError. The API may describe the error in the reason phrase, the body's `message`, both or
 * neither, and most "not found" errors have status 500.
 */
export function errorFromResponse(
  path: string,
  params: Params,
  response: HostResponse,
  release: Release | undefined,
  source: SettingsSource = PROXMOX_VE,
): ApiError {
  const { message, errors } = errorBody(response.body);
  const apiMessage = tidy(message ?? response.reason);
  const { status } = response;
  const detail = { status, reason: apiMessage };

  if (status === 401) {
    return new ApiError('unauthenticated', `Proxmox VE refused the token${apiMessage === '' ? '' : ` (${apiMessage})`}.`, {
      ...detail,
      hint: `Check ${settingName(source, 'TOKEN_ID')} (user@realm!name) and ${settingName(source, 'TOKEN_SECRET')}, and that the token exists, has not expired and belongs to an enabled user. A node cut off from its cluster refuses every token, too: run pvecm status there.`,
    });
  }
  if (status === 403) {
    if (/user != root@pam/.test(apiMessage))
      return new ApiError('forbidden', 'Only root@pam itself can read this; no token can.', detail);
    const needs = missingPrivilege(apiMessage, path, params, release);
    return new ApiError(
      'forbidden',
      needs === undefined
        ? phrase`Not allowed: ${markVariables(apiMessage || 'permission denied', params)}.`
        : 'This token lacks a required privilege.',
      {
        ...detail,
        needs,
        hint: suggestCall('check_token_access', 'shows what the token can see and how to grant the missing privileges.'),
      },
    );
  }
  if (status >= 595) return relayError(isRelayed(path) ? params['node']?.toString() : undefined, response, params, detail);
  if (status === 501) {
    return new ApiError(
      'unsupported-by-this-release',
      `This release of Proxmox VE${release === undefined ? '' : ` (${release.text})`} has no ${path}.`,
      detail,
    );
  }
  if (status === 400) return badParameter(errors, params, detail);
  if (status === 404) return new ApiError('not-found', markVariables(apiMessage || 'Not found.', params), detail);
  return applicationError(params, detail);
}

/** API error messages that mean "not found". */
const NOT_FOUND = /does not exist|no such |not found|unable to find|doesn't exist|no rule at position|not defined/i;
/** Matches a failure of a storage's own program. Its text may say "not found", although the storage exists. */
const STORAGE_FAILED = /^(?:rbd|zfs) error: /;
const NOT_CONFIGURED = [
  {
    pattern: /ceph.*(not installed|not initialized|not fully)|binary not installed|rados_\w+ failed - No such file/i,
    text: 'Ceph is not set up here',
  },
  { pattern: /ha groups have been migrated to rules/i, text: 'HA groups were migrated to rules' },
  {
    pattern: /(node is not in a cluster|standalone node\b|no cluster|corosync.*(missing|not exist)|not part of a cluster)/i,
    text: 'this node is not part of a cluster',
  },
  { pattern: /sdn.*(not installed|not available)|libpve-network/i, text: 'SDN is not installed' },
] as const;

interface Detail {
  readonly status: number;
  /** The API's own message. */
  readonly reason: string;
}

/** Classifies an error by its message, for the statuses that say nothing, such as 500. */
function applicationError(params: Params, detail: Detail): ApiError {
  const apiMessage = detail.reason;
  const quoted = markVariables(apiMessage, params);
  // The text after `Agent error:` comes from the guest and could be anything, so it is shortened, quoted, and not matched against
  // known errors.
  const agent = /^Agent error: (.*)$/.exec(apiMessage)?.[1];
  if (agent !== undefined) {
    const agentMessage = markVariables(JSON.stringify(oneLine(agent, 100)), params);
    return new ApiError('upstream', phrase`The guest agent returned an error: ${agentMessage}.`, { status: detail.status });
  }
  for (const { pattern, text } of NOT_CONFIGURED) {
    if (pattern.test(apiMessage)) return new ApiError('not-configured', phrase`${text} (${quoted}).`, detail);
  }
  if (/no quorum/i.test(apiMessage))
    return new ApiError('upstream', phrase`The cluster has no quorum (${quoted}).`, { ...detail, outage: NO_QUORUM });
  // Ceph is configured but not responding.
  if (/rados_\w+ failed/.test(apiMessage)) return new ApiError('timeout', phrase`Ceph is not responding (${quoted}).`, detail);
  if (/hostname lookup '.*' failed|address lookup for '.*' did not find/.test(apiMessage)) {
    return new ApiError('wrong-node', phrase`There is no node ${variable('node', params['node'] ?? '')} in this cluster.`, {
      ...detail,
      hint: suggestCall('list_nodes', 'shows the names; they are case-sensitive.'),
    });
  }
  if (/No QEMU guest agent configured/i.test(apiMessage))
    return new ApiError('not-configured', 'The guest agent is not enabled for this guest.', detail);
  if (saysAgentIsNotRunning(apiMessage) || /command 'guest-[\w-]+' failed - got timeout/i.test(apiMessage))
    return new ApiError('timeout', 'The guest agent is not responding.', detail);
  if (/\b(?:VM|CT|guest|container)\b.*not running/i.test(apiMessage))
    return new ApiError('not-configured', phrase`The guest is not running (${quoted}).`, detail);
  if (STORAGE_FAILED.test(apiMessage)) return new ApiError('upstream', quoted, detail);
  if (NOT_FOUND.test(apiMessage)) return new ApiError('not-found', quoted, detail);
  return new ApiError('upstream', apiMessage === '' ? `Proxmox VE returned ${detail.status} without a message.` : quoted, detail);
}

/** For a request to Ceph: whether the node reported that it got no answer from the monitors. */
export function isCephTimeout({ status, reason = '' }: ApiError): boolean {
  return status === 500 && /got timeout|timed out/i.test(reason);
}

/** Whether the API's words say that no agent runs in a VM, as opposed to one that is slow. */
export function saysAgentIsNotRunning(reason: string | undefined): boolean {
  return /guest agent is not running/i.test(reason ?? '');
}

/** Whether the node reported that the agent is not responding. Any other timeout could be the node's fault. */
export function isAgentSilent(thrown: unknown): boolean {
  const { kind, status } = toApiError(thrown);
  return kind === 'timeout' && status === 500;
}

/**
 * Builds the error for when the entry node's proxy got no response to relay. The status is 595 if the proxy could not connect, and
 * higher otherwise.
 *
 * @param node the node that the proxy contacted; undefined for its local daemon
 */
function relayError(
  node: string | undefined,
  { host, withoutDaemon: down }: HostResponse,
  params: Params,
  detail: Detail,
): ApiError {
  const apiMessage = detail.reason;
  const why = apiMessage === '' ? '' : phrase` (${markVariables(apiMessage, params)})`;
  if (down !== undefined)
    return new ApiError('node-unreachable', phrase`${daemonDownText(down)}${why}.`, { ...detail, outage: daemonDown(down) });
  if (node === undefined)
    return new ApiError(
      detail.status === 595 ? 'upstream' : 'timeout',
      phrase`${host} got no answer to this request${why}.`,
      detail,
    );
  const name = variable('node', node);
  const unreachable = (message: Words, hint?: string): ApiError =>
    new ApiError('node-unreachable', message, { ...detail, hint, outage: silentNode(node) });
  if (/certificate|tls_/i.test(apiMessage))
    return unreachable(
      phrase`Node ${name} can't be reached: the nodes do not trust each other's certificates, or the node name is wrong${why}.`,
    );
  if (/\bSSL\b/.test(apiMessage))
    return unreachable(phrase`Node ${name} does not speak TLS on its API port${why}.`, restartProxyHint(node));
  if (/refused/i.test(apiMessage))
    return unreachable(phrase`Node ${name} is refusing connections: its pveproxy is down${why}.`, restartProxyHint(node));
  if (detail.status === 595) return unreachable(phrase`Node ${name} can't be reached from ${host}${why}.`);
  return new ApiError('timeout', phrase`Node ${name} did not respond in time (via ${host})${why}.`, detail);
}

function restartProxyHint(node: string): string {
  return `Run systemctl status pveproxy on ${node}; restarting it closes open consoles. Other nodes can still be read.`;
}

function badParameter(errors: Readonly<Record<string, string>>, params: Params, detail: Detail): ApiError {
  const listed = Object.entries(errors).sort(([a], [b]) => (a < b ? -1 : 1));
  const text = listed.map(([name, why]) => `${name}: ${tidy(why)}`).join('; ');
  if (text === '')
    return new ApiError('bad-parameter', markVariables(detail.reason || 'Proxmox VE rejected a parameter.', params), detail);
  const quoted = markVariables(text, params);
  return listed.every(([, why]) => /no such|not found|does not exist/i.test(why))
    ? new ApiError('not-found', quoted, { ...detail, reason: text })
    : new ApiError('bad-parameter', phrase`Proxmox VE rejected a parameter: ${quoted}`, { ...detail, reason: text });
}

function errorBody(body: string): { message: string | undefined; errors: Record<string, string> } {
  const none = { message: undefined, errors: {} };
  if (!body.startsWith('{')) return none;
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    // If the body is malformed, the status and reason phrase are still usable.
    return none;
  }
  if (typeof parsed !== 'object' || parsed === null) return none;
  const message = 'message' in parsed && typeof parsed.message === 'string' ? parsed.message : undefined;
  const errors: Record<string, string> = {};
  if ('errors' in parsed && typeof parsed.errors === 'object' && parsed.errors !== null) {
    for (const [key, value] of Object.entries(parsed.errors)) errors[key] = String(value);
  }
  return { message, errors };
}

/** Reduces an API error message to one clean line, because it can contain server paths, whole command lines and secrets. */
function tidy(text: string): string {
  const withoutPerlLocation = cleanText(repairMojibake(text)).replace(/ at \/\S+ line \d+\.?.*$/s, '');
  return shortenError(scrubFreeText(withoutPerlLocation).text, 300).replace(/\s*\.?\s*$/, '');
}

/**
 * Returns the missing privilege. Parses the API's message, falling back to the endpoint's
 * declaration.
 */
function missingPrivilege(
  apiMessage: string,
  path: string,
  params: Params,
  release: Release | undefined,
): Requirement | undefined {
  const parsed = /Permission check failed \(([^,]*), ([^)]+)\)/.exec(apiMessage);
  if (parsed !== null) {
    const [, where = '', privileges = ''] = parsed;
    if (where !== '') return requirementOf({ on: where, any: privileges.split('|') });
  }
  const { needs, needsBefore } = endpointSpec(path);
  // `needsBefore` holds what the endpoint required before a certain release.
  const isOlderRelease = needsBefore !== undefined && release !== undefined && !atLeast(release, needsBefore.release);
  const need = isOlderRelease ? needsBefore : needs;
  if (need === 'any-user') return undefined;
  const where = need.on.replace(/\{([^}]+)\}/g, (_, name: string) => String(params[name] ?? `{${name}}`));
  return requirementOf({ ...need, on: where });
}

function requirementOf({
  on,
  any,
  all,
}: {
  readonly on: string;
  readonly any?: readonly string[];
  readonly all?: readonly string[];
}): Requirement {
  const [privilege = '', ...others] = any ?? all ?? [];
  if (others.length === 0) return { privilege, path: on };
  return any === undefined ? { privilege, path: on, and: others } : { privilege, path: on, or: others };
}
