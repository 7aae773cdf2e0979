import { capitalise } from '../util/words/capitalise.ts';
import type { ConnectionHelp } from './connection-help.ts';
import { ApiError } from './errors.ts';
import type { Product } from './product.ts';
import { settingName } from './settings-advice.ts';
import type { Phase, TransportError } from './transport-error.ts';

interface UrlFailure {
  readonly url: URL;
  readonly error: TransportError;
}

/**
 * Builds the error for when the API responded at none of the configured URLs. The message lists each URL's failure. If these
 * differ, the first of the cases below that applies decides the verdict and the hint.
 */
export function unreachableError({ name, help }: Product, failures: readonly UrlFailure[]): ApiError {
  const details = `(${failures.map(({ url, error }) => `${url.host}: ${error.message}`).join('; ')})`;
  const findFailure = (phase: Phase) => failures.find(({ error }) => error.phase === phase);

  const proxyFailure = findFailure('proxy');
  if (proxyFailure !== undefined) {
    // A rate limit refuses single requests. Calling the API unreachable would make a health check give up its other reads.
    const kind = proxyFailure.error.isRateLimited ? 'upstream' : 'unreachable';
    return new ApiError(kind, `The response came from a proxy or another server, not from ${name} ${details}.`, {
      hint: proxyFailure.error.hint,
    });
  }

  const responseFailure = findFailure('lost') ?? findFailure('timeout');
  if (responseFailure !== undefined)
    return new ApiError('unreachable', `${capitalise(help.whole)} was reached, but did not respond ${details}.`, {
      hint: noResponseHint(responseFailure, help),
      cause: responseFailure.error,
    });

  const tlsHint = findFailure('tls')?.error.hint;
  const hasOnlyTlsFailures = findFailure('connect') === undefined;
  if (hasOnlyTlsFailures)
    return new ApiError('tls', `None of the configured ${help.host}s can be trusted ${details}.`, { hint: tlsHint });

  return new ApiError('unreachable', `None of the configured ${help.host}s can be reached ${details}.`, {
    isUnsent: true,
    hint: tlsHint ?? noConnectionHint(failures, help),
  });
}

function noResponseHint({ url, error }: UrlFailure, help: ConnectionHelp): string {
  const { host, service } = help;
  // A TLS port closes the connection when it receives plain HTTP.
  if (error.phase === 'lost' && url.protocol === 'http:')
    return `Use https:// in ${settingName(help, 'URL')}, unless a proxy serves plain HTTP on this port.`;
  return `Try again in a minute: the ${host}'s API service (${service}) may be restarting. Otherwise check its log, and any proxy in between.`;
}

function noConnectionHint(failures: readonly UrlFailure[], help: ConnectionHelp): string {
  const { port, host } = help;
  const generalHint = `Check ${settingName(help, 'URL')} (https://host:${port}), the network and any firewall between this machine and the ${host}.`;
  const urls = failures.map(({ url }) => url);
  const specificHint = failures.find(({ error }) => error.hint !== undefined)?.error.hint;
  return [generalHint, suggestProxyPort(urls, port), specificHint].filter((sentence) => sentence !== undefined).join(' ');
}

/** Suggests `:443` if a URL that failed has the product's own port, which is what a URL without a port gets. */
export function suggestProxyPort(failedUrls: readonly URL[], productPort: number): string | undefined {
  if (!failedUrls.some(({ port }) => Number(port) === productPort)) return undefined;
  return 'For a reverse proxy, write :443 as the port.';
}
