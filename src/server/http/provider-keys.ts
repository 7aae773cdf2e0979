/** The signing keys of the team's identity provider: cached, renewed when they rotate, and kept while the provider is down. */
import { createLocalJWKSet, errors, type JWTVerifyGetKey } from 'jose';
import { z } from 'zod';
import { firstError } from '../../api/transport-error.ts';
import { abortAfter, systemClock } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { parseWebUrl } from './oauth-options.ts';

/** A key that the provider has withdrawn is trusted for at most this long, if the provider can be reached. */
const MAX_KEY_AGE_MS = 600_000;
/** Anyone can send a token with an unknown key, so that must not cost the provider a request each time. */
const MIN_READ_INTERVAL_MS = 5_000;

/** No token can be checked, because the keys have never been read. */
export class NoKeys extends Error {}

const metadataSchema = z.object({ issuer: z.string(), jwks_uri: z.string() });
const keysSchema = z.object({ keys: z.array(z.looseObject({ kty: z.string() })) });

export interface ProviderKeys {
  readonly keyFor: JWTVerifyGetKey;
  /** The issuer as the provider spells it, with or without a final slash; as configured until the provider has answered. */
  issuer(): string;
}

/** Starts reading the keys at once, so that a wrong issuer shows in the log before the first caller comes. */
export function providerKeys(configuredIssuer: string, printLine: (line: string) => void): ProviderKeys {
  let issuer = configuredIssuer;
  let keys: JWTVerifyGetKey | undefined;
  let lastSuccessAt = 0;
  let lastAttemptAt = Number.NEGATIVE_INFINITY;
  let lastFailure: string | undefined;
  let pendingRead: Promise<void> | undefined;

  async function read(): Promise<void> {
    try {
      const metadata = await readMetadata(configuredIssuer);
      keys = createLocalJWKSet(keysSchema.parse(await getJson(metadata.jwks_uri)));
      issuer = metadata.issuer;
      lastSuccessAt = systemClock.now();
      lastFailure = undefined;
    } catch (thrown) {
      const why = describeFailure(thrown);
      const effect = keys === undefined ? 'no login works until they can' : 'the cached keys stay in use';
      if (why !== lastFailure) printLine(`warning: --oauth-issuer: the keys can't be read (${why}); ${effect}`);
      lastFailure = why;
    }
    lastAttemptAt = systemClock.now();
    pendingRead = undefined;
  }

  /** Starts a read, unless one is running or has just ended. Returns the running read, if any. */
  function renew(): Promise<void> | undefined {
    if (systemClock.now() - lastAttemptAt >= MIN_READ_INTERVAL_MS) pendingRead ??= read();
    return pendingRead;
  }

  const keyFor: JWTVerifyGetKey = async (header, token) => {
    const renewing = systemClock.now() - lastSuccessAt >= MAX_KEY_AGE_MS ? renew() : undefined;
    // While the provider is down, use the cached keys without waiting for it.
    const isProviderDown = lastFailure !== undefined;
    if (keys === undefined || !isProviderDown) await renewing;
    if (keys === undefined) throw new NoKeys(lastFailure);
    try {
      return await keys(header, token);
    } catch (thrown) {
      if (!(thrown instanceof errors.JWKSNoMatchingKey)) throw thrown;
      // The provider may have rotated its keys. A successful renewal replaces `keys`, so try once more.
      await renew();
      return keys(header, token);
    }
  };

  void renew();
  return {
    keyFor,
    issuer() {
      // Retry here too, because a client that is given the wrong spelling of the issuer may never come back with a token.
      if (keys === undefined) void renew();
      return issuer;
    },
  };
}

function withoutFinalSlash(text: string): string {
  return text.replace(/\/$/, '');
}

/** Looks in both places where providers publish their metadata: OpenID Connect's, then that of RFC 8414. */
async function readMetadata(issuer: string): Promise<z.infer<typeof metadataSchema>> {
  const { origin, pathname } = new URL(issuer);
  const path = withoutFinalSlash(pathname);
  const json = await getJson(`${origin}${path}/.well-known/openid-configuration`).catch((firstError: unknown) =>
    getJson(`${origin}/.well-known/oauth-authorization-server${path}`).catch(() => Promise.reject(firstError)),
  );
  const metadata = metadataSchema.parse(json);
  if (withoutFinalSlash(metadata.issuer) !== withoutFinalSlash(issuer))
    throw new Error(`the provider calls itself ${JSON.stringify(metadata.issuer.slice(0, 200))}`);
  if (parseWebUrl(metadata.jwks_uri.replace(/\?.*/s, '')).fault !== undefined) throw new Error("the keys' address is not https");
  return metadata;
}

/** The only request that the server sends to anything but Proxmox. It carries no credentials. */
async function getJson(url: string): Promise<unknown> {
  const response = await fetch(url, { redirect: 'error', signal: abortAfter(systemClock, LIMIT_MS.identityProvider) });
  if (response.ok) return response.json();
  await response.body?.cancel();
  throw new Error(`status ${response.status} from ${url}`);
}

function describeFailure(thrown: unknown): string {
  if (thrown instanceof z.ZodError || thrown instanceof SyntaxError) return 'the response is not what an identity provider sends';
  const cause = thrown instanceof Error && thrown.cause instanceof Error ? firstError(thrown.cause) : thrown;
  return cause instanceof Error ? cause.message : String(cause);
}
