/** Decides whether a token's claims are those that an entry of the callers file asks for. */

/** For each claim, the values of which the token must have one. */
export type WantedClaims = Readonly<Record<string, string | readonly string[]>>;
type Claims = Readonly<Record<string, unknown>>;

/** Claims that are the same for everybody with an account at the provider. */
export const COMMON_CLAIMS: readonly string[] = ['iss', 'aud', 'typ'];
const SCOPE_CLAIMS: readonly string[] = ['scope', 'scp'];

export function hasClaims(claims: Claims, wanted: WantedClaims): boolean {
  return Object.entries(wanted).every(([name, values]) => {
    // An email address counts only if it is verified, because many providers let users enter any.
    if (name === 'email' && claims['email_verified'] !== true) return false;
    const tokenValues = [claimAt(claims, name)].flat();
    const matches = SCOPE_CLAIMS.includes(name) ? hasScopes : hasValue;
    return [values].flat().some((value) => matches(tokenValues, value));
  });
}

function hasValue(tokenValues: readonly unknown[], wanted: string): boolean {
  return tokenValues.includes(wanted);
}

/**
 * Whether the token has all the wanted scopes. Spaces separate scopes, in a token and in an entry. They don't in other
 * claims: `not proxmox` is the name of one group.
 */
function hasScopes(tokenValues: readonly unknown[], wanted: string): boolean {
  const granted = tokenValues.flatMap((scopes) => (typeof scopes === 'string' ? scopes.split(' ') : []));
  return wanted.split(' ').every((scope) => granted.includes(scope));
}

/**
 * Returns a claim's value. A name with dots is a claim of its own (`https://example.com/groups`), or else a path
 * (`realm_access.roles`).
 */
export function claimAt(claims: Claims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name];
  const ownProperty = (value: unknown, key: string): unknown =>
    typeof value === 'object' && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;
  return name.split('.').reduce(ownProperty, claims);
}
