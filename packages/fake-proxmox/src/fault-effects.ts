/** Applies active faults to a request. */
import type { ServerResponse } from 'node:http';
import { bareReply, errorReply, htmlReply, type Reply } from './reply.ts';
import { writeHead } from './send.ts';
import { DemoHttpError, type DemoRelease, type Fault } from './types.ts';

const JSON_HEADERS = ['Cache-Control', 'max-age=0', 'Connection', 'close', 'Content-Type', 'application/json;charset=UTF-8'];
const DEFAULT_DRIP_MS = 1000;
const DRIP_BYTES = 86_400;

/**
 * Returns the faulty reply to send instead of the normal one from `truth()`. Returns undefined if the fault leaves the reply
 * unchanged (`slow`) or acts on the connection itself (`hang`, `reset`, `drip`, `cut`, `huge`).
 */
export function faultReply(fault: Fault, release: DemoRelease, truth: () => Reply): Reply | undefined {
  switch (fault.kind) {
    case 'html':
      return htmlReply('Sign in', 'Please sign in to continue.');
    case 'broken-json':
      return half(truth());
    case 'changed': {
      const reply = truth();
      return { ...reply, ...fault.change?.(reply) };
    }
    case 'status-595':
      return bareReply(595, 'No route to host');
    case 'status-596':
      return bareReply(596, 'Connection timed out');
    case 'status-500':
      return errorReply(new DemoHttpError(500, 'ipcc_send_rec[1] failed: Connection refused'), 'json', release);
    default:
      return undefined;
  }
}

/** Returns the first half of a successful response body, with status 200 and a matching Content-Length. */
function half(reply: Reply): Reply {
  const whole = reply.status === 200 && reply.body !== undefined ? reply.body : '{"data":[{"id":"node/pve1","type":"node"}]}';
  return { ...reply, status: 200, reason: 'OK', body: whole.slice(0, Math.ceil(whole.length / 2)) };
}

/** The status to log for a connection-level fault (0: no response); undefined for other faults. */
export function statusOnConnection({ kind }: Fault): number | undefined {
  if (kind === 'hang' || kind === 'reset') return 0;
  return kind === 'drip' || kind === 'cut' || kind === 'huge' ? 200 : undefined;
}

/** Applies a connection-level fault. For `hang`, nothing is ever sent. */
export function applyConnectionFault(fault: Fault, response: ServerResponse): void {
  if (fault.kind === 'reset') response.socket?.destroy();
  else if (fault.kind === 'drip') drip(response, fault.delayMs ?? DEFAULT_DRIP_MS);
  else if (fault.kind === 'cut') cutOff(response);
  else if (fault.kind === 'huge') flood(response);
}

/** Sends fewer bytes than Content-Length declares, then drops the connection. */
function cutOff(response: ServerResponse): void {
  writeHead(response, 200, 'OK', [...JSON_HEADERS, 'Content-Length', '1000']);
  response.write('{"data":[{"id":"node/pve1","type":"node"}', () => response.destroy());
}

/**
 * Sends the headers immediately, then one byte per interval. Content-Length is so large that, at one byte per second, the response
 * would take a day to finish.
 */
function drip(response: ServerResponse, intervalMs: number): void {
  writeHead(response, 200, 'OK', [...JSON_HEADERS, 'Content-Length', String(DRIP_BYTES)]);
  response.flushHeaders();
  const timer = setInterval(() => response.write(' '), intervalMs);
  response.on('close', () => clearInterval(timer));
}

/** Streams an endless JSON array as fast as the client reads it. */
function flood(response: ServerResponse): void {
  writeHead(response, 200, 'OK', JSON_HEADERS);
  const block = '{"id":"qemu/100","type":"qemu","status":"running"},'.repeat(1300);
  const pour = () => {
    while (!response.destroyed && response.write(block)) {
      // Writes until the socket's buffer is full.
    }
  };
  response.write('{"data":[');
  response.on('drain', pour);
  pour();
}
