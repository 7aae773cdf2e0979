import type { IncomingMessage } from 'node:http';
import { MAX_MESSAGE_BYTES, parseMessage, TOO_LARGE } from '../message.ts';
import type { Refusal } from './refusal.ts';

/**
 * Maximum number of chunks in a body. A megabyte usually arrives in fewer than a thousand; if it were sent byte by byte, buffering
 * it would use a hundred times as much memory.
 */
const MAX_CHUNKS = 4_096;

export type Body =
  { readonly json: unknown; readonly refusal?: undefined } | { readonly json?: undefined; readonly refusal: Refusal };

const BODY_TOO_LARGE: Refusal = { status: 413, reason: 'body', ...TOO_LARGE };

/** Reads a JSON body of at most {@link MAX_MESSAGE_BYTES}. Rejects if the client disconnects before sending all of it. */
export async function readJson(request: IncomingMessage): Promise<Body> {
  if (Number(request.headers['content-length'] ?? 0) > MAX_MESSAGE_BYTES) return { refusal: BODY_TOO_LARGE };
  const bytes = await readBytes(request);
  if (bytes === undefined) return { refusal: BODY_TOO_LARGE };
  const parsed = parseMessage(bytes.toString('utf8'));
  return parsed.fault === undefined ? parsed : { refusal: { status: 400, reason: 'json', ...parsed.fault } };
}

/**
 * Resolves to undefined if the body is too large. Reads the body with event listeners, because leaving a `for await` loop
 * early would close the connection before the error response is sent.
 */
function readBytes(request: IncomingMessage): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    request.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= MAX_MESSAGE_BYTES && chunks.length < MAX_CHUNKS) chunks.push(chunk);
      else {
        request.pause();
        resolve(undefined);
      }
    });
    request.on('end', () => resolve(Buffer.concat(chunks)));
    request.on('error', reject);
    request.on('close', () => reject(new Error('the client disconnected')));
  });
}

/** Counts the messages in a body and detects whether it opens a long-lived stream. */
export function inspectMessages(json: unknown): { readonly count: number; readonly listens: boolean } {
  const messages = Array.isArray(json) ? json : [json];
  const listens = messages.some((message: unknown) => methodOf(message) === 'subscriptions/listen');
  return { count: Math.max(1, messages.length), listens };
}

function methodOf(message: unknown): unknown {
  return typeof message === 'object' && message !== null && 'method' in message ? message.method : undefined;
}
