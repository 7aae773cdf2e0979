/** Requests that Node's parser gives up on. They never become a request object, so the response is written by hand. */
import { STATUS_CODES } from 'node:http';
import { type Refusal, refusalBody } from './refusal.ts';

const MAX_HEADER_KIB = 16;
export const MAX_HEADER_BYTES = MAX_HEADER_KIB * 1024;

/**
 * Returns the refusal for a parser error (`HPE_...`) or a timeout. Undefined if the connection itself failed, so that
 * nothing was refused.
 */
export function refusalForClientError(error: Error): Refusal | undefined {
  const code = 'code' in error ? String(error.code) : '';
  if (code === 'HPE_HEADER_OVERFLOW') {
    const message = `The request's headers are larger than ${MAX_HEADER_KIB} KiB.`;
    return { status: 431, reason: 'headers', message, detail: `the headers, with the token, exceed ${MAX_HEADER_KIB} KiB` };
  }
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return { status: 408, reason: 'slow', message: 'The request took too long to arrive.' };
  if (code.startsWith('HPE_')) return { status: 400, reason: 'malformed', message: 'The request is not valid HTTP.' };
  return undefined;
}

export function rawResponse(refusal: Refusal): string {
  const body = refusalBody(refusal);
  return [
    `HTTP/1.1 ${refusal.status} ${STATUS_CODES[refusal.status]}`,
    'Connection: close',
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    '',
    body,
  ].join('\r\n');
}
