/** This server as an OAuth resource server: it checks the tokens of the team's identity provider, and issues none. */
import { buildOAuthProtectedResourceMetadata, getOAuthProtectedResourceMetadataUrl } from '@modelcontextprotocol/server';
import { type JWTPayload, jwtVerify } from 'jose';
import { systemClock } from '../../util/time/clock.ts';
import type { OAuthOptions } from './oauth-options.ts';
import { providerKeys } from './provider-keys.ts';
import { expiredFault, idTokenFault, type TokenFault, toTokenFault, wrongIssuerFault } from './token-faults.ts';

/** Only signatures that a public key checks: with a shared key, whoever can check a token could also make one. */
const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'];
/** How far the provider's clock can be ahead of ours, in seconds. It doesn't lengthen a token's life. */
const CLOCK_LEAD_S = 30;

type CheckedToken =
  { readonly claims: JWTPayload; readonly fault?: undefined } | { readonly claims?: undefined; readonly fault: TokenFault };

export interface OAuth {
  /** The document of RFC 9728, which tells a client where to log in. */
  metadata(): string;
  /** The parameters that lead a client from a 401 to the metadata. */
  readonly challenge: string;
  check(token: string): Promise<CheckedToken>;
}

export function createOAuth({ issuer, resource, audience, scopes }: OAuthOptions, printLine: (line: string) => void): OAuth {
  const provider = providerKeys(issuer, printLine);
  const metadata = buildOAuthProtectedResourceMetadata({
    // Only the issuer is published; clients read the rest from the provider.
    oauthMetadata: { issuer, authorization_endpoint: issuer, token_endpoint: issuer, response_types_supported: [] },
    resourceServerUrl: resource,
    resourceName: 'Proxmox VE (read-only)',
    ...(scopes.length === 0 ? {} : { scopesSupported: [...scopes] }),
    // Our flags already allow plain http only on loopback. The SDK's own check recognises fewer loopback names.
    dangerouslyAllowInsecureIssuerUrl: true,
  });
  const scope = scopes.length === 0 ? '' : `, scope="${scopes.join(' ')}"`;
  return {
    metadata: () =>
      JSON.stringify({ ...metadata, authorization_servers: [provider.issuer()], bearer_methods_supported: ['header'] }),
    challenge: `resource_metadata="${getOAuthProtectedResourceMetadataUrl(resource)}"${scope}`,
    async check(token) {
      try {
        const checks = { audience, algorithms: ALGORITHMS, requiredClaims: ['exp'], clockTolerance: CLOCK_LEAD_S };
        const { payload: claims, protectedHeader } = await jwtVerify(token, provider.keyFor, checks);
        // Checked here, because the issuer's spelling is known only once the keys have been read.
        if (claims.iss !== provider.issuer()) return { fault: wrongIssuerFault(claims, provider.issuer()) };
        if ([claims['typ'], claims['token_use'], protectedHeader.typ].some(namesIdToken)) return { fault: idTokenFault(claims) };
        // Check the expiry again, because `clockTolerance` has relaxed it too.
        return (claims.exp ?? 0) * 1000 > systemClock.now() ? { claims } : { fault: expiredFault(claims) };
      } catch (thrown) {
        return { fault: toTokenFault(thrown, audience) };
      }
    },
  };
}

/**
 * Whether a token's declared type is `ID`, `id_token` or the like. An ID token proves a login to a client, and grants
 * nothing. No other sign counts: many providers put a `nonce` into their access tokens too, and few mark them as `at+jwt`.
 */
function namesIdToken(type: unknown): boolean {
  return typeof type === 'string' && /^id(?:[_-]?token)?(?:\+jwt)?$/i.test(type);
}
