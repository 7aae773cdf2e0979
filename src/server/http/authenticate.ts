import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { parseTokenId, parseTokenSecret } from '../../config/token.ts';
import { repairMojibake } from '../../redact/plain-text.ts';
import { Secret } from '../../redact/secret.ts';
import { systemClock } from '../../util/time/clock.ts';
import type { Caller, ProxmoxToken } from '../caller.ts';
import { isPeer } from './address.ts';
import type { AuthFile, RegisteredCaller } from './auth-file.ts';
import type { OAuth } from './oauth.ts';
import type { AuthMode, CallerLimits } from './options.ts';
import type { Refusal } from './refusal.ts';
import { notListedDetail, type TokenFault } from './token-faults.ts';

interface AuthenticatedCaller {
  readonly caller: Caller;
  readonly limits: CallerLimits;
}

export type Authentication =
  { readonly who: AuthenticatedCaller; readonly refusal?: undefined } | { readonly who?: undefined; readonly refusal: Refusal };

/** Tokens created by `http-token` have 48 characters; a much shorter one could be brute-forced from its hash. */
export const MIN_TOKEN_CHARS = 32;
const MAX_TOKEN_CHARS = 512;
/** A caller's name as a proxy can send it, e.g. `alice@example.com`. */
const PROXY_NAME = /^[\w.@+:\\/-]{1,128}$/;

/** Everything that decides who gets in. */
export interface AuthPolicy {
  readonly mode: AuthMode;
  readonly file: AuthFile | undefined;
  readonly oauth: OAuth | undefined;
  readonly limits: CallerLimits;
}

/** Identifies the caller of a request, or returns the reason for refusing it. */
export async function authenticate(request: IncomingMessage, policy: AuthPolicy): Promise<Authentication> {
  const { mode, file, limits } = policy;
  switch (mode.kind) {
    case 'none':
      return { who: { caller: { name: 'anonymous' }, limits } };
    case 'bearer':
      return authenticateByToken(request, policy);
    case 'proxy': {
      // A client that bypasses the proxy could claim to be anyone.
      if (!isPeer(mode.peers, request.socket.remoteAddress))
        return refuseUnidentified(policy, 'Requests must come through the proxy.');
      // Reject a repeated header: if the proxy appends its value instead of replacing the client's, the first value could be
      // forged.
      const [value = '', secondValue] = request.headersDistinct[mode.header] ?? [];
      const name = value.trim();
      if (secondValue !== undefined || !PROXY_NAME.test(name))
        return refuseUnidentified(policy, 'The proxy did not identify the caller.');
      if (file === undefined) return { who: { caller: { name }, limits } };
      const registered = file.byName(name);
      if (registered === undefined)
        return refuseToken(policy, 'invalid', `the callers file has no entry with the name "${name}"`);
      return admitUnlessExpired(registered, policy);
    }
  }
}

/** Accepts a bearer token whose hash is in the callers file, or else a token from the identity provider. */
async function authenticateByToken(request: IncomingMessage, policy: AuthPolicy): Promise<Authentication> {
  const token = /^Bearer +([\x21-\x7e]+) *$/i.exec(request.headers.authorization ?? '')?.[1];
  if (token === undefined) return refuseUnidentified(policy, 'A bearer token is required.');
  const hasValidLength = token.length >= MIN_TOKEN_CHARS && token.length <= MAX_TOKEN_CHARS;
  const entryByHash = hasValidLength ? policy.file?.byHash(createHash('sha256').update(token).digest()) : undefined;
  const secrets = [new Secret(token)];
  if (entryByHash !== undefined)
    return admitUnlessExpired({ ...entryByHash, caller: { ...entryByHash.caller, secrets } }, policy);
  if (policy.oauth === undefined) return refuseToken(policy, 'invalid', "the token's hash is not in the callers file");

  const { claims, fault } = await policy.oauth.check(token);
  if (fault?.kind === 'no-keys') return { refusal: { ...NO_KEYS, detail: fault.detail } };
  if (fault !== undefined) return refuseToken(policy, fault.kind, fault.detail);
  const entryByClaims = policy.file?.byClaims(claims);
  if (entryByClaims === undefined) return { refusal: { ...NOT_LISTED, detail: notListedDetail(claims) } };
  // An expired entry gets a 403 here, and not the usual 401, because a new login wouldn't help.
  if (isExpired(entryByClaims)) return { refusal: { ...NOT_LISTED, detail: expiredDetail(entryByClaims) } };
  const user = typeof claims.sub === 'string' ? claims.sub : undefined;
  return admitUnlessExpired({ ...entryByClaims, caller: { ...entryByClaims.caller, user, secrets } }, policy);
}

const NO_KEYS: Refusal = {
  status: 503,
  reason: 'provider',
  message: "The token can't be checked, because this server can't read the identity provider's keys. Its log says why.",
  headers: { 'retry-after': '10' },
};
/** Not a 401: logging in again wouldn't help. */
const NOT_LISTED: Refusal = { status: 403, reason: 'not-listed', message: 'This account has no access to this server.' };

const FAULT_MESSAGES: Readonly<Record<Exclude<TokenFault['kind'], 'no-keys'>, string>> = {
  invalid: 'Unknown token.',
  expired: 'The token has expired.',
  early: 'The token is not valid yet (nbf).',
  audience: 'The token was issued for another service (aud).',
  issuer: 'The token comes from another provider (iss).',
  'id-token': 'This is an ID token; send the access token.',
};

function isExpired({ expiresAt }: RegisteredCaller): boolean {
  return expiresAt !== undefined && systemClock.now() >= expiresAt;
}

function expiredDetail({ caller }: RegisteredCaller): string {
  return `the entry "${caller.name}" of the callers file has expired`;
}

function admitUnlessExpired(registered: RegisteredCaller, policy: AuthPolicy): Authentication {
  if (isExpired(registered)) return refuseToken(policy, 'expired', expiredDetail(registered));
  const { limits } = policy;
  return {
    who: {
      caller: registered.caller,
      limits: {
        ratePerMinute: registered.ratePerMinute ?? limits.ratePerMinute,
        maxConcurrent: registered.maxConcurrent ?? limits.maxConcurrent,
      },
    },
  };
}

function unauthorized({ oauth }: AuthPolicy, message: string, error: readonly string[] = []): Refusal {
  const challenge = ['Bearer realm="mcp-proxmox"', ...error, ...(oauth === undefined ? [] : [oauth.challenge])];
  return { status: 401, reason: 'unauthenticated', message, headers: { 'www-authenticate': challenge.join(', ') } };
}

function refuseUnidentified(policy: AuthPolicy, message: string): Authentication {
  return { refusal: unauthorized(policy, message) };
}

function refuseToken(policy: AuthPolicy, fault: keyof typeof FAULT_MESSAGES, detail: string): Authentication {
  const error = ['error="invalid_token"', `error_description="${FAULT_MESSAGES[fault]}"`];
  const reason = fault === 'expired' ? 'expired' : 'invalid-token';
  return { refusal: { ...unauthorized(policy, FAULT_MESSAGES[fault], error), reason, detail } };
}

const OWN_TOKEN_HEADER = 'x-proxmox-token';

export type OwnTokens =
  | { readonly tokens: ReadonlyMap<string, ProxmoxToken>; readonly refusal?: undefined }
  | { readonly tokens?: undefined; readonly refusal: Refusal };

/**
 * Removes a caller's own Proxmox tokens from the request and returns them by cluster; from here on, only the sessions that use
 * them can see them. With several clusters, each header names its cluster (`X-Proxmox-Token-lab`).
 *
 * @param clusters the clusters that this caller can use
 * @param configured total number of configured clusters
 * @param enabled whether the server accepts callers' own tokens
 */
export function takeOwnTokens(
  request: IncomingMessage,
  clusters: readonly string[],
  configured: number,
  enabled: boolean,
): OwnTokens {
  const tokens = new Map<string, ProxmoxToken>();
  const refuse = (message: string): OwnTokens => ({ refusal: { status: 400, reason: 'own-token', message } });
  const names = Object.keys(request.headers).filter(
    (name) => name === OWN_TOKEN_HEADER || name.startsWith(`${OWN_TOKEN_HEADER}-`),
  );
  const tokenHeaders = names.map((name) => ({ name, value: request.headers[name] }));
  for (const name of names) delete request.headers[name];
  for (const { name, value } of tokenHeaders) {
    // Reject the request rather than ignore the caller's token, which would run the call with the server's privileges instead.
    if (!enabled) return refuse("This server doesn't accept Proxmox tokens from callers.");
    const suffix = name.slice(OWN_TOKEN_HEADER.length + 1);
    if (suffix === '' && configured > 1) return refuse('There are several clusters: send X-Proxmox-Token-<cluster>.');
    const cluster = suffix === '' ? clusters[0] : suffix;
    if (cluster === undefined || !clusters.includes(cluster))
      return refuse('The request has a Proxmox token for an unknown cluster.');
    const token = typeof value === 'string' ? parseProxmoxToken(value.trim()) : undefined;
    if (token === undefined) return refuse('The Proxmox token must have the form user@realm!name=secret.');
    tokens.set(cluster, token);
  }
  return { tokens };
}

/** Parses `user@realm!name=secret` from a header, whose bytes Node.js took for Latin-1. Undefined if either part is invalid. */
function parseProxmoxToken(text: string): ProxmoxToken | undefined {
  const [, id = '', secret = ''] = /^(.{1,300})=([^=]{1,100})$/.exec(repairMojibake(text)) ?? [];
  const tokenId = parseTokenId(id);
  const tokenSecret = parseTokenSecret(secret);
  if (tokenId.fault !== undefined || tokenSecret.fault !== undefined) return undefined;
  return { id: tokenId.value, secret: new Secret(tokenSecret.value) };
}
