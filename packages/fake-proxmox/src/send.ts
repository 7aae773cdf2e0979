import type { IncomingMessage, ServerResponse } from 'node:http';
import { deflateSync, gzipSync } from 'node:zlib';
import type { Reply } from './reply.ts';

/** Bodies up to this size aren't compressed, except streams. */
const COMPRESS_ABOVE_BYTES = 1024;

export interface SendOptions {
  /** True if the connection must close after this response. */
  readonly lastOnConnection: boolean;
  /** The cluster's clock, for `Date` and `Expires`. */
  readonly date: Date;
}

/**
 * Sends a reply with the same headers as the real API, in the same order. Bodies are never chunked, and compressed only if the
 * client accepts it. Streams are always compressed and have no Content-Length.
 */
export function sendReply(request: IncomingMessage, response: ServerResponse, reply: Reply, options: SendOptions): void {
  const plain = reply.body === undefined ? undefined : Buffer.from(reply.body, 'utf8');
  const streamed = reply.streamed === true && plain !== undefined;
  const { body, encoding } = streamed
    ? { body: gzipSync(plain), encoding: 'gzip' }
    : compress(plain, String(request.headers['accept-encoding'] ?? ''));
  const close = options.lastOnConnection || !response.shouldKeepAlive;
  const date = options.date.toUTCString();
  const headers: string[] = ['Cache-Control', 'max-age=0'];
  // A forwarded response also has the upstream daemon's `Connection` header, which doesn't apply to the client's connection.
  if (reply.relayed !== undefined && !close) headers.push('Connection', reply.relayed);
  headers.push('Connection', close ? 'close' : 'Keep-Alive', 'Date', date, 'Pragma', 'no-cache', 'Server', 'pve-api-daemon/3.0');
  if (encoding !== undefined) headers.push('Content-Encoding', encoding);
  if (body !== undefined && !streamed) headers.push('Content-Length', String(body.length));
  if (reply.contentType !== undefined) headers.push('Content-Type', reply.contentType);
  headers.push('Expires', date);
  if (reply.location !== undefined) headers.push('Location', reply.location);
  writeHead(response, reply.status, reply.reason, headers);
  if (!close) keepOpen(response);
  response.end(body);
}

/**
 * Keeps the connection open, as the real API does, even if one `Connection` header says `close`. Node.js has no public API for
 * this, but versions 20, 22 and 24 check `_last` after the response.
 */
function keepOpen(response: ServerResponse): void {
  Object.assign(response, { _last: false });
}

/** Writes the status line and the headers exactly as given. Without a Content-Length, the body ends when the connection closes. */
export function writeHead(response: ServerResponse, status: number, reason: string, headers: string[]): void {
  response.sendDate = false;
  response.useChunkedEncodingByDefault = false;
  // Node.js writes the status line as Latin-1, so pass it the UTF-8 bytes as a Latin-1 string.
  response.writeHead(status, Buffer.from(shownReason(reason), 'utf8').toString('latin1'), headers);
}

/** Replaces control characters in a reason phrase with spaces. */
export function shownReason(reason: string): string {
  return reason.replace(/[\u0000-\u001f\u007f]/g, ' ').trim();
}

function compress(body: Buffer | undefined, accepted: string): { body: Buffer | undefined; encoding: string | undefined } {
  if (body === undefined || body.length <= COMPRESS_ABOVE_BYTES) return { body, encoding: undefined };
  if (/\bgzip\b/.test(accepted)) return { body: gzipSync(body), encoding: 'gzip' };
  if (/\bdeflate\b/.test(accepted)) return { body: deflateSync(body), encoding: 'deflate' };
  return { body, encoding: undefined };
}
