import type { IncomingMessage } from 'node:http';
import type { Refusal } from './refusal.ts';

/** Requests are small: the longest arguments of any tool are a few kilobytes. */
export const MAX_BODY_BYTES = 1024 * 1024;
/**
 * Maximum number of chunks in a body. A megabyte usually arrives in fewer than a thousand; if it were sent byte by byte, buffering
 * it would use a hundred times as much memory.
 */
const MAX_PIECES = 4_096;
/** Protocol messages are about a dozen levels deep; thousands of levels would overflow the stack. */
const MAX_DEPTH = 64;

export type Body =
  { readonly json: unknown; readonly refusal?: undefined } | { readonly json?: undefined; readonly refusal: Refusal };

const NOT_JSON: Refusal = { status: 400, reason: 'json', message: 'Parse error: the body is not JSON.', code: -32_700 };
const TOO_DEEP: Refusal = {
  status: 400,
  reason: 'json',
  message: `The body must not be nested more than ${MAX_DEPTH} levels deep.`,
  code: -32_600,
};
const TOO_LARGE: Refusal = { status: 413, reason: 'body', message: `The body must not exceed ${MAX_BODY_BYTES} bytes.` };

/** Reads a JSON body of at most {@link MAX_BODY_BYTES}. Rejects if the client disconnects before sending all of it. */
export async function readJson(request: IncomingMessage): Promise<Body> {
  if (Number(request.headers['content-length'] ?? 0) > MAX_BODY_BYTES) return { refusal: TOO_LARGE };
  const bytes = await readBytes(request);
  if (bytes === undefined) return { refusal: TOO_LARGE };
  const text = bytes.toString('utf8');
  if (isDeeper(text, MAX_DEPTH)) return { refusal: TOO_DEEP };
  try {
    const json: unknown = JSON.parse(text);
    return { json };
  } catch {
    return { refusal: NOT_JSON };
  }
}

/** Whether the brackets in a JSON text are nested more than `levels` deep. */
export function isDeeper(text: string, levels: number): boolean {
  let depth = 0;
  let inString = false;
  for (let i = 0; i < text.length; i += 1) {
    const char = text[i];
    if (char === '"') inString = !inString;
    else if (inString) i += char === '\\' ? 1 : 0;
    else if (char === '[' || char === '{') depth += 1;
    else if (char === ']' || char === '}') depth -= 1;
    if (depth > levels) return true;
  }
  return false;
}

/**
 * Reads the body with event listeners, because leaving a `for await` loop early would close the connection before the error
 * response is sent.
 */
function readBytes(request: IncomingMessage): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    request.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= MAX_BODY_BYTES && chunks.length < MAX_PIECES) chunks.push(chunk);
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
export function messagesIn(json: unknown): { readonly count: number; readonly listens: boolean } {
  const all = Array.isArray(json) ? json : [json];
  const listens = all.some((message: unknown) => methodOf(message) === 'subscriptions/listen');
  return { count: Math.max(1, all.length), listens };
}

function methodOf(message: unknown): unknown {
  return typeof message === 'object' && message !== null && 'method' in message ? message.method : undefined;
}
