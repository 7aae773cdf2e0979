/** The HTTP server: listener, timeouts, health endpoints, metrics and graceful shutdown. */

import { unwatchFile, watchFile } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { settingError, unusableSettingError } from '../config/config-error.ts';
import { isLoopback } from '../config/loopback.ts';
import { readFileFromDisk } from '../config/read-file.ts';
import type { Settings } from '../config/settings.ts';
import { type Clock, systemClock } from '../util/time/clock.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { openAuditLog } from './audit-log.ts';
import { type ListenAddress, urlHost } from './http/address.ts';
import type { AuthFile } from './http/auth-file.ts';
import { openAuthFile } from './http/auth-file.ts';
import { isSharedAddress, limitConnections } from './http/connections.ts';
import { createEndpoint } from './http/endpoint.ts';
import { createOAuth } from './http/oauth.ts';
import { type HttpOptions, hostName } from './http/options.ts';
import { createRefusalReport, type Refused } from './http/refusal-report.ts';
import { MAX_HEADER_BYTES, rawResponse, refusalForClientError } from './http/unreadable-request.ts';
import { createMetrics, type Metrics } from './metrics.ts';
import { createRuntime } from './runtime.ts';

const DRAIN_POLL_MS = 50;
/**
 * How often to check for timed-out connections. With Node's default, a connection could stay open for up to 30 s past its timeout.
 */
const CHECK_CONNECTIONS_MS = 2_000;
/** How often the certificate files are checked for changes. */
const TLS_POLL_MS = 60_000;

/** Clients in a browser read the OAuth metadata too, and it holds nothing secret. */
const PUBLIC_JSON_HEADERS = {
  'content-type': 'application/json',
  'access-control-allow-origin': '*',
  'access-control-allow-headers': '*',
};

export interface HttpServer {
  /** The MCP endpoint's URL, e.g. `http://127.0.0.1:8765/mcp`. */
  readonly url: string;
  readonly metricsUrl: string | undefined;
  /** Stops accepting requests, gives running calls a limited time to finish, then closes everything. */
  close(): Promise<void>;
}

export interface ServeHttpParts {
  readonly settings: Settings;
  readonly options: HttpOptions;
  /** Receives messages for the administrator (standard error). */
  readonly printLine: (line: string) => void;
  /** Milliseconds between checks of `--auth-file`. */
  readonly pollMs?: number;
  /** How long running calls get to finish at shutdown. */
  readonly drainMs?: number;
  readonly clock?: Clock;
}

/**
 * Serves MCP over Streamable HTTP without sessions, so any number of instances can run behind a load balancer.
 *
 * @throws ConfigErrors if a file or address can't be used
 */
export async function serveHttp({
  settings,
  options,
  printLine,
  pollMs,
  drainMs = LIMIT_MS.drain,
  clock = systemClock,
}: ServeHttpParts): Promise<HttpServer> {
  const authFile = openConfiguredAuthFile(settings, options, printLine, pollMs);
  const auditLog = await openAuditLog(options.auditLog, settings, printLine);
  const oauth = options.oauth && createOAuth(options.oauth, printLine);
  const metrics = createMetrics();
  const runtime = createRuntime(settings, clock);
  const refusalReport = createRefusalReport(printLine, clock);
  const refused: Refused = (refusal, from) => {
    metrics.refused(refusal.reason);
    refusalReport.refused(refusal, from);
  };
  let isDraining = false;

  const endpoint = createEndpoint({
    runtime,
    options,
    authFile,
    oauth,
    metrics,
    audit: (call) => {
      auditLog.record(call);
      metrics.call(call);
    },
    printLine,
    refused,
  });

  const listener = (request: IncomingMessage, response: ServerResponse): void => {
    response.setHeader('x-content-type-options', 'nosniff');
    response.setHeader('x-accel-buffering', 'no');
    const path = (request.url ?? '').split('?', 1)[0];
    if (path === '/healthz') sendText(request, response, 200, 'ok\n');
    else if (path === '/readyz' && isDraining) sendText(request, response, 503, 'stopping\n');
    else if (path === '/readyz') sendText(request, response, 200, 'ready\n');
    else if (oauth !== undefined && path?.startsWith('/.well-known/oauth-protected-resource'))
      sendText(request, response, 200, oauth.metadata(), PUBLIC_JSON_HEADERS);
    else if (path === '/mcp') handleMcp(request, response);
    else sendText(request, response, 404, 'not found\n');
  };

  function handleMcp(request: IncomingMessage, response: ServerResponse): void {
    endpoint.handle(request, response).catch((thrown: unknown) => {
      // An error here usually means that the client disconnected mid-request.
      if (!response.headersSent && !response.destroyed) sendText(request, response, 500, 'internal error\n');
      if (!request.destroyed) printLine(`http: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
    });
  }

  const { server, stopTls } = createHttpOrTlsServer(options.tls, listener, printLine);
  limitConnections(server, {
    isExempt: (address) => isSharedAddress(address, options.auth),
    refused: (from) => refused({ reason: 'connections' }, from),
  });
  refuseUnreadableRequests(server, refused);

  const address = await listen(server, options.listen, '--http');
  let metricsServer: Server | undefined;
  let metricsAddress: string | undefined;
  if (options.metrics !== undefined) {
    metricsServer = createMetricsServer(metrics);
    metricsAddress = await listen(metricsServer, options.metrics, '--metrics').catch(async (thrown: unknown) => {
      await stop(server);
      throw thrown;
    });
  }

  async function closeAll(): Promise<void> {
    isDraining = true;
    endpoint.drain();
    const closed = stopListening(server);
    const deadline = clock.elapsed() + drainMs;
    while (endpoint.inFlight() > 0 && clock.elapsed() < deadline) await clock.sleep(DRAIN_POLL_MS);
    await endpoint.close();
    server.closeAllConnections();
    await closed;
    if (metricsServer !== undefined) await stop(metricsServer);
    authFile?.close();
    stopTls();
    refusalReport.close();
    await runtime.close();
    await auditLog.close();
  }

  let closing: Promise<void> | undefined;
  return {
    url: `${options.tls === undefined ? 'http' : 'https'}://${address}/mcp`,
    metricsUrl: metricsAddress === undefined ? undefined : `http://${metricsAddress}/metrics`,
    close() {
      closing ??= closeAll();
      return closing;
    },
  };
}

function openConfiguredAuthFile(
  settings: Settings,
  { auth, oauth }: HttpOptions,
  printLine: (line: string) => void,
  pollMs: number | undefined,
): AuthFile | undefined {
  if (auth.kind === 'none' || auth.file === undefined) return undefined;
  return openAuthFile({
    path: auth.file,
    clusters: [...settings.clusters.keys()],
    tokens: auth.kind === 'bearer',
    logins: oauth !== undefined,
    printLine,
    pollMs,
  });
}

function refuseUnreadableRequests(server: Server | TlsServer, refused: Refused): void {
  server.on('clientError', (error, socket) => {
    if (!socket.writable) return;
    const refusal = refusalForClientError(error);
    if (refusal !== undefined) {
      const from = 'remoteAddress' in socket && typeof socket.remoteAddress === 'string' ? socket.remoteAddress : undefined;
      refused(refusal, from);
    }
    socket.end(refusal && rawResponse(refusal));
  });
}

function sendText(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  text: string,
  headers: OutgoingHttpHeaders = {},
): void {
  const hasUnreadBody = !request.complete && request.method !== 'GET' && request.method !== 'HEAD';
  const close = hasUnreadBody ? { connection: 'close' } : {};
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store', ...close, ...headers });
  response.end(request.method === 'HEAD' ? undefined : text);
}

type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/** With TLS, the certificate is reloaded whenever its files change, until `stopTls` is called. */
function createHttpOrTlsServer(
  tls: HttpOptions['tls'],
  listener: Listener,
  printLine: (line: string) => void,
): { server: Server | TlsServer; stopTls: () => void } {
  const limits = {
    maxHeaderSize: MAX_HEADER_BYTES,
    headersTimeout: LIMIT_MS.client.headers,
    requestTimeout: LIMIT_MS.client.request,
    keepAliveTimeout: LIMIT_MS.idleClient,
    connectionsCheckingInterval: CHECK_CONNECTIONS_MS,
  };
  if (tls === undefined) return { server: createServer(limits, listener), stopTls: () => {} };
  const { certFile, keyFile } = tls;
  const readTlsFiles = () => ({
    cert: readFileFromDisk(certFile).text,
    key: readFileFromDisk(keyFile).text,
    minVersion: 'TLSv1.2' as const,
  });
  let server: TlsServer;
  try {
    server = createTlsServer({ ...limits, handshakeTimeout: LIMIT_MS.client.headers, ...readTlsFiles() }, listener);
  } catch (thrown) {
    throw unusableSettingError('--tls-cert', thrown, 'a PEM certificate chain and its key');
  }
  const renew = (): void => {
    try {
      server.setSecureContext(readTlsFiles());
      printLine('--tls-cert: reloaded');
    } catch (thrown) {
      printLine(
        `--tls-cert: the new files can't be used; keeping the old certificate: ${thrown instanceof Error ? thrown.message : String(thrown)}`,
      );
    }
  };
  for (const file of [certFile, keyFile]) watchFile(file, { interval: TLS_POLL_MS, persistent: false }, renew);
  return {
    server,
    stopTls: () => {
      for (const file of [certFile, keyFile]) unwatchFile(file, renew);
    },
  };
}

function createMetricsServer(metrics: Metrics): Server {
  return createServer(
    { maxHeaderSize: MAX_HEADER_BYTES, headersTimeout: LIMIT_MS.client.headers, requestTimeout: LIMIT_MS.client.headers },
    (request, response) => {
      const name = hostName(request.headers.host ?? '')?.replace(/^\[|\]$/g, '');
      if (name === undefined || !isLoopback(name)) sendText(request, response, 403, 'forbidden\n');
      else if (request.method !== 'GET' || request.url !== '/metrics') sendText(request, response, 404, 'not found\n');
      else {
        response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8', 'cache-control': 'no-store' });
        response.end(metrics.render());
      }
    },
  );
}

/** Resolves with `host:port` once the server is listening. */
function listen(server: Server | TlsServer, { host, port }: ListenAddress, flag: string): Promise<string> {
  return new Promise((resolve, reject) => {
    server.once('error', (error) => reject(unusableSettingError(flag, error, 'an unused address on this machine')));
    server.listen(port, host, () => {
      const bound = server.address();
      if (typeof bound !== 'object' || bound === null) return resolve(`${urlHost(host)}:${port}`);
      // `localhost` could resolve to a non-loopback address, so check the address that was actually bound. `--no-auth` and the
      // metrics endpoint are only safe on loopback.
      if (!isLoopback(host) || isLoopback(bound.address)) return resolve(`${urlHost(host)}:${bound.port}`);
      server.close();
      const fault = {
        what: `can be reached from other machines: ${host} is ${bound.address} here`,
        accepts: '127.0.0.1 or [::1]',
      };
      return reject(settingError(flag, fault));
    });
  });
}

function stopListening(server: Server | TlsServer): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

function stop(server: Server | TlsServer): Promise<void> {
  const closed = stopListening(server);
  server.closeAllConnections();
  return closed;
}
