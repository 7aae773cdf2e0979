/** Says why a login token was refused. The words for the log quote a token's claims only if the provider has signed them. */
import { errors, type JWTPayload } from 'jose';
import { oneLine } from '../../redact/plain-text.ts';
import { claimAt } from './claims.ts';
import { NoKeys } from './provider-keys.ts';

export interface TokenFault {
  readonly kind: 'expired' | 'early' | 'audience' | 'issuer' | 'id-token' | 'invalid' | 'no-keys';
  /** For the administrator's log, never for the client. */
  readonly detail: string;
}

/** Claims that say who somebody is. Of all others the log has only the names, because a provider can put anything into them. */
const SHOWN_CLAIMS = ['sub', 'preferred_username', 'email_verified', 'groups', 'roles', 'realm_access.roles', 'scope', 'scp'];
const MAX_VALUE_CHARS = 400;

/** For tokens whose signature couldn't be verified, so that nothing in them is quoted. */
const DETAIL_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  [errors.JWSInvalid.code]:
    'the token is neither in the callers file nor a signed JWT; have the provider issue access tokens as JWTs, without encryption',
  [errors.JOSEAlgNotAllowed.code]:
    "the token isn't signed with a public-key algorithm (it has HS256 or the like); give the provider a signing key, such as RS256",
  [errors.JWKSNoMatchingKey.code]: "the token's key isn't among the provider's keys; check --oauth-issuer",
  [errors.JWKSMultipleMatchingKeys.code]: "the token doesn't say which of the provider's keys signed it (kid)",
  [errors.JWSSignatureVerificationFailed.code]: "the token's signature is wrong",
};

export function toTokenFault(thrown: unknown, audience: string): TokenFault {
  if (thrown instanceof NoKeys) return { kind: 'no-keys', detail: `the provider's keys can't be read: ${thrown.message}` };
  if (thrown instanceof errors.JWTExpired) return expiredFault(thrown.payload);
  // The library checks the claims after the signature.
  if (thrown instanceof errors.JWTClaimValidationFailed) return claimFault(thrown, audience);
  const detail = thrown instanceof errors.JOSEError ? DETAIL_BY_ERROR_CODE[thrown.code] : undefined;
  return { kind: 'invalid', detail: detail ?? "the token is malformed, or the provider's key can't be used" };
}

function claimFault({ claim, reason, payload }: errors.JWTClaimValidationFailed, audience: string): TokenFault {
  if (claim === 'aud') {
    const advice = 'add that audience at the provider, or set --oauth-audience';
    return {
      kind: 'audience',
      detail: `${nameToken(payload)} has aud ${quoteForLog(payload.aud)}, not ${quoteForLog(audience)}; ${advice}`,
    };
  }
  if (claim === 'nbf' && reason === 'check_failed') {
    const start = timeText(payload.nbf);
    return { kind: 'early', detail: `${nameToken(payload)} is valid only from ${start}; compare this clock with the provider's` };
  }
  return { kind: 'invalid', detail: `${nameToken(payload)} has no valid ${claim}` };
}

export function expiredFault(claims: JWTPayload): TokenFault {
  return { kind: 'expired', detail: `${nameToken(claims)} expired at ${timeText(claims.exp)}` };
}

export function wrongIssuerFault(claims: JWTPayload, issuer: string): TokenFault {
  return { kind: 'issuer', detail: `${nameToken(claims)} has iss ${quoteForLog(claims.iss)}, not ${quoteForLog(issuer)}` };
}

export function idTokenFault(claims: JWTPayload): TokenFault {
  return { kind: 'id-token', detail: `${nameToken(claims)} is an ID token; the client must send the access token` };
}

/** Describes a valid token that matches no entry of the callers file, so that the administrator can add one. */
export function notListedDetail(claims: JWTPayload): string {
  const values = SHOWN_CLAIMS.filter((name) => claimAt(claims, name) !== undefined).map(
    (name) => `${name} ${quoteForLog(claimAt(claims, name))}`,
  );
  const contents = [...values, `aud ${quoteForLog(claims.aud)}`, `the claims ${quoteForLog(Object.keys(claims))}`];
  const detail = `no entry of the callers file matches a token with ${contents.join(', ')}`;
  if (typeof claims.sub !== 'string') return detail;
  return `${detail}; to admit this account, add {"name": "NAME", "claims": {"sub": ${quoteForLog(claims.sub)}}}`;
}

function nameToken({ sub }: JWTPayload): string {
  return sub === undefined ? 'the token' : `the token of sub ${quoteForLog(sub)}`;
}

/**
 * Quotes a value on one line. Users choose some of these values, so none must be able to start a line or send a command to a
 * terminal.
 */
function quoteForLog(value: unknown): string {
  return value === undefined ? 'none' : oneLine(JSON.stringify(value), MAX_VALUE_CHARS);
}

function timeText(seconds: number | undefined): string {
  const time = new Date((seconds ?? Number.NaN) * 1000);
  return Number.isNaN(time.getTime()) ? quoteForLog(seconds) : time.toISOString();
}
