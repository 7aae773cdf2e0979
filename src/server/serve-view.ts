/** Serves the web view on localhost. */

import { randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { attempt } from '../api/attempt.ts';
import { type CallOptions, withTimeout } from '../api/call.ts';
import { ENVIRONMENT_CLUSTER, type Settings } from '../config/settings.ts';
import { createCall } from '../pve/api/call.ts';
import { readClusterStatus } from '../pve/inventory/read-cluster-status.ts';
import type { RunOptions } from '../toolkit/run-tool.ts';
import { toolsOf } from '../tools/catalog.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { clusterCommand, ownWord } from '../util/words/own-command.ts';
import { type Answer, answerOf, type Question, type Reply } from '../view/answers.ts';
import { checksOnlySomeGuests } from '../view/deep-check.ts';
import { livePage, type Subject } from '../view/page.ts';
import { scopeRuntime } from './caller.ts';
import { dispatch } from './dispatch.ts';
import { readJson } from './http/body.ts';
import { checkRepeated } from './http/guards.ts';
import type { Runtime } from './runtime.ts';

const HOST = '127.0.0.1';
/** Any port is accepted, because an SSH tunnel may have another on its near end. */
const LOOPBACK_HOST = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/;
const NOT_FOUND =
  'There is no page here. Its address changes at every start, so use the one that the view command printed last.\n';
const MAX_ERROR_CHARS = 1_000;

/** Calls a tool as a client would, but returns the complete structured answer instead of text. */
async function callForView(runtime: Runtime, question: Question, options: CallOptions = {}): Promise<Reply> {
  const { reply } = await callForViewData(runtime, question, options);
  const answer = answerOf(reply);
  if (answer === undefined || !checksOnlySomeGuests(answer)) return reply;
  return { answer: { ...answer, deep_command: deepCheckCommand(runtime.settings) } };
}

/** Names the report, because one deep `check_health` can run out of time at 800 guests. */
function deepCheckCommand({ clusters, otherClusters }: Settings): string {
  const [cluster = ''] = clusters.keys();
  const hasSeveral = (otherClusters?.size ?? 0) > 0;
  return clusterCommand(`report --out all-guests.html${hasSeveral ? ` --cluster ${ownWord(cluster)}` : ''}`);
}

/** Like `callForView`. If `withReportData` is set, it also returns the answer's data for the report. */
export async function callForViewData(
  runtime: Runtime,
  { tool: name, args }: Question,
  options: CallOptions & Pick<RunOptions, 'withReportData'>,
): Promise<{ readonly reply: Reply; readonly reportData?: unknown }> {
  const tool = toolsOf(runtime.settings).find((each) => each.name === name);
  if (tool === undefined) return { reply: { error: `The tool ${name} is disabled or doesn't exist.` } };
  const { viewData, reportData, text, errorKind } = await dispatch(tool, args, scopeRuntime(runtime, { name: 'view' }), {
    form: 'text',
    maxChars: MAX_ERROR_CHARS,
    withViewData: true,
    ...options,
    configured: runtime.settings.clusters.size,
  });
  return { reply: viewData === undefined ? { error: text, kind: errorKind } : { answer: viewData }, reportData };
}

/** What the page and the report are about. */
export function configuredSubject({ clusters, backupServers }: Settings): Subject {
  const [cluster] = clusters.keys();
  if (cluster === undefined) return { name: [...backupServers.keys()].join(', '), about: 'server' };
  // A cluster configured through environment variables has only a placeholder name.
  return { name: cluster === ENVIRONMENT_CLUSTER ? '' : cluster, about: 'cluster' };
}

/**
 * Returns the subject, and asks Proxmox for its name if the settings have none, because most views' answers don't give it. A
 * node that is in no cluster gives its own name.
 */
async function readSubject(runtime: Runtime): Promise<Subject> {
  const subject = configuredSubject(runtime.settings);
  if (subject.name !== '') return subject;
  const call = createCall(runtime.session());
  const read = attempt({}, () => readClusterStatus(call));
  const status = (await withTimeout(call, LIMIT_MS.clusterName).wait(read))?.data;
  return { ...subject, name: (status?.clustered ? status.name : status?.members[0]?.node) ?? '' };
}

export interface ViewServer {
  /** The address of the view, valid until `close`. */
  readonly url: string;
  /**
   * A URL that redirects to `url`. It works only once, because it is passed on the browser's command line, which other local users
   * can read.
   */
  readonly once: string;
  close(): Promise<void>;
}

/**
 * Serves the view on loopback, at a URL containing a random key generated for each run.
 *
 * @param proxmoxUrl where the links to Proxmox VE lead. Without it, there are none.
 */
export async function serveView(runtime: Runtime, port: number, proxmoxUrl?: string): Promise<ViewServer> {
  const secretPath = randomBytes(24).toString('base64url');
  let oneTimePath: string | undefined = randomBytes(24).toString('base64url');

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url, headers } = request;
    // Check the Origin and Host headers to block cross-site requests and DNS rebinding.
    const { host = '', origin: sender = `http://${host}` } = headers;
    const isForeign = !LOOPBACK_HOST.test(host) || sender !== `http://${host}`;
    if (isForeign || checkRepeated(request) !== undefined) return send(response, 403, 'text/plain', 'forbidden\n');
    if (method === 'GET' && oneTimePath !== undefined && url === `/${oneTimePath}`) {
      oneTimePath = undefined;
      return redirect(response, `/${secretPath}/`);
    }
    // The page's calls go to an address that is relative to its own, so it needs the slash.
    if (method === 'GET' && url === `/${secretPath}`) return redirect(response, `/${secretPath}/`);
    if (method === 'GET' && url === `/${secretPath}/`)
      return send(response, 200, 'text/html', livePage(await readSubject(runtime), proxmoxUrl));
    if (method === 'POST' && url === `/${secretPath}/call`) return handleCall(runtime, request, response);
    return send(response, 404, 'text/plain', NOT_FOUND);
  }

  const server = createServer((request, response) => {
    // The handler can fail, for example if the browser disconnects mid-request.
    handle(request, response).catch(() => response.destroy());
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, HOST, resolve);
  });
  const address = server.address();
  const origin = `http://${HOST}:${typeof address === 'object' && address !== null ? address.port : port}`;
  return {
    url: `${origin}/${secretPath}/`,
    once: `${origin}/${oneTimePath}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function handleCall(runtime: Runtime, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const question = parseQuestion((await readJson(request)).json);
  if (question === undefined) return send(response, 400, 'text/plain', 'invalid request\n');
  const disconnection = new AbortController();
  response.once('close', () => disconnection.abort());
  const reply = await callForView(runtime, question, { signal: disconnection.signal });
  return send(response, 200, 'application/json', JSON.stringify(reply));
}

function redirect(response: ServerResponse, location: string): void {
  response.writeHead(303, { location, 'referrer-policy': 'no-referrer', 'cache-control': 'no-store' }).end();
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, {
    'content-type': `${type}; charset=utf-8`,
    'cache-control': 'no-store',
    'referrer-policy': 'no-referrer',
    'x-content-type-options': 'nosniff',
    'x-frame-options': 'DENY',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
  });
  response.end(body);
}

function parseQuestion(json: unknown): Question | undefined {
  if (typeof json !== 'object' || json === null || !('tool' in json) || typeof json.tool !== 'string') return undefined;
  const args: Answer = 'args' in json && typeof json.args === 'object' ? { ...json.args } : {};
  return { tool: json.tool, args };
}
