import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from 'jose';
import Provider from 'oidc-provider';
import requestContext from 'oidc-provider/lib/helpers/als.js';

/** The provider's accounts, and the groups that it puts into their tokens. */
const GROUPS: Record<string, string[]> = { operator: ['staff', 'proxmox'], visitor: ['staff'] };

export async function newKey(kid: string) {
  const { privateKey } = await generateKeyPair('RS256', { extractable: true });
  return {
    jwk: { ...(await exportJWK(privateKey)), kid },
    sign: (claims: JWTPayload) => new SignJWT(claims).setProtectedHeader({ alg: 'RS256', kid }).sign(privateKey),
  };
}

/** Starts oidc-provider on loopback, set up to issue access tokens as JWTs. */
export async function startProvider(jwk: object) {
  const state = { isDown: false, requests: 0 };
  let handle: ReturnType<Provider['callback']>;
  const server = createServer((request, response) => {
    state.requests += 1;
    if (state.isDown) request.socket.destroy();
    else void handle(request, response);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  // A server that listens on a port has an address object.
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const useKey = (key: object): void => {
    handle = new Provider(issuer, {
      jwks: { keys: [key] },
      cookies: { keys: ['a key for tests only'] },
      scopes: ['openid', 'offline_access', 'mcp'],
      features: {
        registration: { enabled: true },
        resourceIndicators: {
          useGrantedResource: () => true,
          getResourceServerInfo: (_, resource) => ({ audience: resource, scope: 'mcp', accessTokenFormat: 'jwt' }),
        },
      },
      extraTokenClaims: (_, token) => ({ groups: GROUPS['accountId' in token ? token.accountId : ''] }),
      findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub }) }),
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, RefreshToken: 600, Session: 600 },
    }).callback();
  };
  useKey(jwk);
  return {
    issuer,
    state,
    useKey,
    close() {
      server.closeAllConnections();
      server.close();
      // While an AsyncLocalStorage is enabled, Node.js tracks every promise, which would slow all later test files.
      requestContext.disable();
    },
  };
}

/** Does what a person does in the browser: logs in, consents, and returns the parameters with which the provider sends them back. */
export async function logIn(start: URL, account: string): Promise<URLSearchParams> {
  const cookies = new Map<string, string>();
  let url = start;
  let body: URLSearchParams | undefined;
  for (let step = 0; step < 12; step += 1) {
    const headers = { cookie: [...cookies.values()].join('; ') };
    const response = await fetch(url, { redirect: 'manual', headers, ...(body && { method: 'POST', body }) });
    for (const [pair = ''] of response.headers.getSetCookie().map((line) => line.split(';')))
      cookies.set(pair.split('=')[0] ?? '', pair);
    const prompt = /name="prompt" value="(\w+)"/.exec(await response.text())?.[1];
    body = prompt === undefined ? undefined : new URLSearchParams({ prompt, login: account, password: 'any' });
    url = new URL(response.headers.get('location') ?? url, url);
    if (url.origin !== start.origin) return url.searchParams;
  }
  throw new Error(`the login did not end: ${url}`);
}
