import { capitalise } from '../util/words/capitalise.ts';
import { ApiError } from './errors.ts';
import type { Product } from './product.ts';
import type { Phase, TransportError } from './transport-error.ts';

/** Builds the error for when the API responded at none of the configured URLs. */
export function unreachableError(
  { name, help }: Product,
  failures: readonly { readonly url: URL; readonly error: TransportError }[],
): ApiError {
  const { prefix, port, host, whole, service } = help;
  const each = `(${failures.map(({ url, error }) => `${url.host}: ${error.message}`).join('; ')})`;
  const failedIn = (phase: Phase) => failures.find(({ error }) => error.phase === phase);
  const proxy = failedIn('proxy');
  if (proxy !== undefined)
    return new ApiError('unreachable', `The response came from a proxy or another server, not from ${name} ${each}.`, {
      hint: proxy.error.hint,
    });
  const lost = failedIn('lost');
  if (lost !== undefined || failedIn('timeout') !== undefined) {
    // A TLS port closes the connection when it receives plain HTTP.
    const hint =
      lost?.url.protocol === 'http:'
        ? `Use https:// in ${prefix}_URL, unless a proxy serves plain HTTP on this port.`
        : `Try again in a minute: the ${host}'s API service (${service}) may be restarting. Otherwise check its log, and any proxy in between.`;
    return new ApiError('unreachable', `${capitalise(whole)} was reached, but did not respond ${each}.`, {
      hint,
      cause: (lost ?? failedIn('timeout'))?.error,
    });
  }
  const hint = failedIn('tls')?.error.hint;
  if (failedIn('connect') === undefined)
    return new ApiError('tls', `None of the configured ${host}s can be trusted ${each}.`, { hint });
  const check = `Check ${prefix}_URL (https://host:${port}), the network and any firewall between this machine and the ${host}.`;
  const portHint = suggestProxyPort(
    failures.map(({ url }) => url),
    port,
  );
  const blocked = failures.find(({ error }) => error.hint !== undefined)?.error.hint;
  return new ApiError('unreachable', `None of the configured ${host}s can be reached ${each}.`, {
    isUnsent: true,
    hint: hint ?? [check, portHint, blocked].filter((sentence) => sentence !== undefined).join(' '),
  });
}

/** Suggests `:443` if a URL that failed has the product's own port, which is what a URL without a port gets. */
export function suggestProxyPort(failedUrls: readonly URL[], productPort: number): string | undefined {
  if (!failedUrls.some(({ port }) => Number(port) === productPort)) return undefined;
  return `A URL without a port means port ${productPort}; for a reverse proxy, write :443.`;
}
