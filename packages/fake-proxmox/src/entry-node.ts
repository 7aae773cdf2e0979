/** The HTTPS server of one node: connections, request bodies, delays. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { applyConnectionFault } from './fault-effects.ts';
import { createRequestCounter } from './keep-alive.ts';
import { openNodeListener } from './node-listener.ts';
import type { BrokenParts } from './outages/outages.ts';
import { brokenPart } from './outages/visibility.ts';
import { plainReply, type Reply } from './reply.ts';
import { type ParamValue, type ParamValues, parseForm, parseTarget } from './request-target.ts';
import type { Outcome, Responder } from './respond.ts';
import { sendReply } from './send.ts';
import type { Authority, Leaf } from './tls.ts';

export interface EntryOptions {
  readonly node: string;
  readonly responder: Responder;
  readonly authority: Authority;
  /** Port on 127.0.0.1; 0 picks a free one. */
  readonly port: number;
  /** Connections are closed after this long without data. */
  readonly idleTimeoutMs: number;
}

/** A node that clients can connect to directly. */
export interface EntryNode {
  readonly node: string;
  /** In the form `https://127.0.0.1:port`. */
  readonly url: string;
  /** SHA-256 fingerprint of the node's initial certificate, `AA:BB:...`. */
  readonly fingerprint: string;
  close(): Promise<void>;
}

const MAX_HEADER_LINES = 64;
const MAX_HEADER_BYTES = 8 * 1024;
const MAX_BODY_BYTES = 512 * 1024;
/** Node.js counts the request line towards this limit, and the real API accepts very long request lines. */
const MAX_HEAD_BYTES = 256 * 1024;

/** Starts the server and resolves once it is listening. */
export async function startEntryNode({ node, responder, authority, port, idleTimeoutMs }: EntryOptions): Promise<EntryNode> {
  const connections = createRequestCounter();
  /** The current failure mode of the node's pveproxy, if any. */
  let proxy: BrokenParts['pveproxy'];
  const timers = new Set<NodeJS.Timeout>();

  function later(ms: number, action: () => void): void {
    if (ms <= 0) {
      action();
      return;
    }
    const timer = setTimeout(() => {
      timers.delete(timer);
      action();
    }, ms);
    timers.add(timer);
  }

  function answerWith(answer: Outcome, request: IncomingMessage, response: ServerResponse): void {
    const { reply } = answer;
    if (reply === undefined) {
      applyConnectionFault(answer.fault, response);
      return;
    }
    const lastOnConnection = connections.count(request.socket) || reply.status >= 400 || reply.streamed === true;
    if (lastOnConnection) connections.giveUp(request.socket);
    const send = (): void => sendReply(request, response, reply, { lastOnConnection, date: new Date(responder.now()) });
    later(answer.delayMs, () => door.pass(send));
  }

  function receive(request: IncomingMessage, response: ServerResponse): void {
    if (!connections.open(request.socket)) return;
    if (hasTooManyHeaders(request)) {
      // If there are too many headers, the real server stops reading but keeps the connection open until the idle timeout.
      later(idleTimeoutMs, () => request.socket.destroy());
      return;
    }
    const method = request.method ?? '';
    const { path, query } = parseTarget(request.url ?? '/');
    const parsed = { node, method, path, values: query, headers: request.headers };
    if (proxy === 'dying') {
      responder.drop(parsed);
      door.set('stopped');
      return;
    }
    const finish = (answer: Outcome): void => answerWith(answer, request, response);
    const refuse = (reply: Reply): void => finish(responder.refuse(parsed, reply));
    if (request.headers['transfer-encoding'] !== undefined) {
      request.resume();
      refuse(plainReply(501, 'chunked transfer encoding not supported'));
    } else if (Number(request.headers['content-length'] ?? 0) === 0) {
      finish(responder.respond(parsed));
    } else if (method === 'GET') {
      request.resume();
      refuse(plainReply(501, `Unexpected content for method '${method}'`));
    } else {
      readBody(request, (body) => {
        const form = body === undefined ? undefined : parseBody(request.headers['content-type'], body);
        if (form === undefined) refuse(plainReply(body === undefined ? 413 : 500, 'unable to read the request body'));
        else finish(responder.respond({ ...parsed, values: new Map([...query, ...form]) }));
      });
    }
  }

  const first = await authority.issue(node);
  const server = createHttpsServer(
    {
      key: first.key,
      cert: first.cert,
      minVersion: 'TLSv1.2',
      // The real server doesn't support ALPN.
      ALPNProtocols: [],
      maxHeaderSize: MAX_HEAD_BYTES,
      keepAliveTimeout: idleTimeoutMs,
      headersTimeout: idleTimeoutMs,
      connectionsCheckingInterval: Math.min(1000, idleTimeoutMs),
    },
    (request, response) => door.pass(() => receive(request, response)),
  );
  // Drops connections that send nothing or send garbage, without responding.
  server.on('clientError', (_error, socket) => socket.destroy());
  // Node.js starts checking for idle connections on this event. It is emitted manually because this server never calls `listen`:
  // its connections come from `openNodeListener`.
  server.emit('listening');

  // New connections wait until the current certificate is in place.
  let certified = Promise.resolve();
  const door = await openNodeListener(port, (socket) => void certified.then(() => server.emit('connection', socket)));

  let isRenewed = false;
  let second: Leaf | undefined;
  async function present(renewed: boolean): Promise<void> {
    if (renewed) second ??= await authority.issue(node);
    server.setSecureContext(renewed && second !== undefined ? second : first);
    server.closeIdleConnections();
  }

  responder.faults.onOutage(() => {
    const outages = responder.faults.outages();
    const how = brokenPart(outages, node, 'pveproxy')?.how;
    if (how !== proxy) {
      proxy = how;
      door.set(how === 'dying' ? undefined : how);
    }
    const renewed = brokenPart(outages, node, 'certificate') !== undefined;
    if (renewed !== isRenewed) {
      isRenewed = renewed;
      certified = certified.then(() => present(renewed));
    }
  });

  let closed: Promise<void> | undefined;
  return {
    node,
    url: `https://127.0.0.1:${door.port}`,
    fingerprint: first.fingerprint,
    close() {
      for (const timer of timers) clearTimeout(timer);
      timers.clear();
      server.close();
      closed ??= door.close();
      return closed;
    },
  };
}

function hasTooManyHeaders({ rawHeaders }: IncomingMessage): boolean {
  if (rawHeaders.length / 2 >= MAX_HEADER_LINES) return true;
  let bytes = 0;
  // Adds two bytes for the `: ` after each name and two for the CRLF after each value.
  for (const part of rawHeaders) bytes += part.length + 2;
  return bytes >= MAX_HEADER_BYTES;
}

/** Passes the body to `done`, or undefined if it exceeds the API's size limit. */
function readBody(request: IncomingMessage, done: (body: string | undefined) => void): void {
  const chunks: Buffer[] = [];
  let size = 0;
  request.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size <= MAX_BODY_BYTES) chunks.push(chunk);
  });
  request.on('end', () => done(size > MAX_BODY_BYTES ? undefined : Buffer.concat(chunks).toString('utf8')));
}

/** Parses the parameters from a form or JSON body; undefined if the JSON is invalid or not an object. */
function parseBody(contentType: string | undefined, body: string): ParamValues | undefined {
  if (contentType?.startsWith('application/json') !== true) return parseForm(body);
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
  return new Map<string, ParamValue>(Object.entries(parsed).map(([name, value]) => [name, String(value)]));
}
