/**
 * Checks of a request's headers and URL, and CORS. Each check returns why the request is refused, or undefined if it
 * passes.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type HttpOptions, hostName, LOCAL_HOSTS } from './options.ts';
import type { Refusal } from './refusal.ts';

/** Headers that must appear at most once, because a proxy and this server might disagree on which value to use. */
const SINGLE_VALUE_HEADERS = ['host', 'origin', 'authorization', 'content-type'] as const;

export function checkRepeated(request: IncomingMessage): Refusal | undefined {
  const repeated = SINGLE_VALUE_HEADERS.find((name) => (request.headersDistinct[name]?.length ?? 0) > 1);
  if (repeated === undefined) return undefined;
  return { status: 400, reason: 'repeated-header', message: `The header ${repeated} must appear only once.` };
}

/** Blocks DNS rebinding by checking the Host header, which would contain the attacker's domain rather than an allowed name. */
export function checkHost(request: IncomingMessage, { hosts }: Pick<HttpOptions, 'hosts'>): Refusal | undefined {
  const name = hostName(request.headers.host ?? '');
  if (name !== undefined && hosts.has(name)) return undefined;
  const detail = 'the Host header is not an allowed name; if clients use that name in their URL, add it with --allowed-host';
  return { status: 403, reason: 'host', message: 'This host name is not allowed (Host header).', detail };
}

/** Browsers send the page's origin. Other clients send no Origin header and are allowed through. */
export function checkOrigin(
  request: IncomingMessage,
  options: Pick<HttpOptions, 'origins' | 'localOrigins'>,
): Refusal | undefined {
  const { origin } = request.headers;
  if (origin === undefined || isAllowedOrigin(origin, options)) return undefined;
  const detail = 'a web page has called this server; if the page is yours, add its origin with --allowed-origin';
  return { status: 403, reason: 'origin', message: 'This origin is not allowed (Origin header).', detail };
}

function isAllowedOrigin(origin: string, { origins, localOrigins }: Pick<HttpOptions, 'origins' | 'localOrigins'>): boolean {
  if (!URL.canParse(origin)) return false;
  const url = new URL(origin);
  return origins.has(url.origin) || (localOrigins && /^https?:$/.test(url.protocol) && LOCAL_HOSTS.includes(url.hostname));
}

/** Rejects any query string, because URLs end up in logs and browser history and must never carry a token. */
export function checkQuery(request: IncomingMessage): Refusal | undefined {
  if (!(request.url ?? '').includes('?')) return undefined;
  return {
    status: 400,
    reason: 'query',
    message: 'Query parameters are not allowed. Send the token in the Authorization header, never in the URL.',
  };
}

export function checkMethod(request: IncomingMessage): Refusal | undefined {
  if (request.method === 'POST') return undefined;
  return { status: 405, reason: 'method', message: 'Method not allowed.', headers: { allow: 'POST, OPTIONS' } };
}

export function checkContentType(request: IncomingMessage): Refusal | undefined {
  if (/^application\/json\s*(?:;|$)/i.test(request.headers['content-type'] ?? '')) return undefined;
  return { status: 415, reason: 'content-type', message: 'Content-Type must be application/json.' };
}

/** Sets the CORS headers that let a page read the response. The origin has already been validated. */
export function allowOrigin(request: IncomingMessage, response: ServerResponse): void {
  const { origin } = request.headers;
  if (origin === undefined) return;
  response.setHeader('access-control-allow-origin', origin);
  response.setHeader('access-control-expose-headers', 'mcp-protocol-version, www-authenticate, retry-after');
  response.setHeader('vary', 'origin');
}

/** Up to 32 header names, e.g. `authorization, content-type`. */
const HEADER_LIST = /^[A-Za-z0-9-]+(?:\s*,\s*[A-Za-z0-9-]+){0,31}$/;

/** Responds to a CORS preflight request. */
export function answerPreflight(request: IncomingMessage, response: ServerResponse): void {
  const requestedHeaders = String(request.headers['access-control-request-headers'] ?? '');
  response.writeHead(204, {
    'access-control-allow-methods': 'POST',
    ...(HEADER_LIST.test(requestedHeaders) ? { 'access-control-allow-headers': requestedHeaders } : {}),
    'access-control-max-age': '600',
  });
  response.end();
}
