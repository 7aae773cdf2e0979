/**
 * The ways of asking: a server over stdio or HTTP, the page of `view`, and the shell. Each starts the program with meter.mjs.
 * A `setup` has the `program`, its `settings`, the `link`, the clock's `epoch` and a `folder` to work in.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const METER = import.meta.resolve('./meter.mjs');
/** The time between calls, after which a server has no connection and has forgotten most responses. */
const APART_MS = 720_000;
/** When each call is made, after its turn has come. */
const STATES = { cold: 0, warm: 30_000 };
const HELLO = { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'bench', version: '1' } };

function launch({ program, settings, link, epoch, folder }, argv, stdio, startAt = 0) {
  const home = mkdtempSync(join(folder, 'home-'));
  const figuresFile = join(home, 'figures.json');
  const BENCH_METER = JSON.stringify({ link, epoch, startAt, figuresFile });
  const env = { PATH: process.env.PATH, TZ: 'UTC', HOME: home, PROXMOX_TOOLSETS: 'all', BENCH_METER, ...settings };
  return { child: spawn(process.execPath, ['--import', METER, program, ...argv], { cwd: home, env, stdio }), figuresFile };
}

/** Launches a server. `takeFigures` sends its meter a message, and returns the reply. */
function launchServer(setup, argv, stdio) {
  const { child } = launch(setup, argv, [...stdio, 'ipc']);
  // This ends the benchmark, which would otherwise wait for an answer for ever.
  child.once('exit', (code, signal) => {
    if (!child.killed) throw new Error(`the server ended with ${code ?? signal}`);
  });
  async function takeFigures(message = {}) {
    child.send(message);
    const [figures] = await once(child, 'message');
    return figures;
  }
  return { child, takeFigures };
}

async function post(url, body) {
  const headers = { 'content-type': 'application/json', accept: 'application/json, text/event-stream' };
  return (await fetch(url, { method: 'POST', body: JSON.stringify(body), headers })).text();
}

async function findFreePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

async function startStdio(setup) {
  const { child, takeFigures } = launchServer(setup, [], ['pipe', 'pipe', 'inherit']);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const send = (message) => child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', ...message })}\n`);
  let id = 0;
  async function request(method, params) {
    id += 1;
    send({ id, method, params });
    return JSON.parse((await lines.next()).value).result;
  }
  await request('initialize', HELLO);
  send({ method: 'notifications/initialized' });
  await request('tools/list');
  async function ask({ tool, args }, until) {
    const { now } = await takeFigures({ until });
    const { content } = await request('tools/call', { name: tool, arguments: args });
    return { ...(await takeFigures()), askedAt: now, answer: content[0].text };
  }
  return { child, ask };
}

async function startHttp(setup) {
  const host = `127.0.0.1:${await findFreePort()}`;
  const argv = ['serve', '--http', host, '--no-auth', '--audit-log', 'audit.log'];
  const { child, takeFigures } = launchServer(setup, argv, ['ignore', 'ignore', 'ignore']);
  const request = (method, params) => post(`http://${host}/mcp`, { jsonrpc: '2.0', id: 1, method, params });
  while (!(await request('initialize', HELLO).catch(() => false))) await sleep(200);
  async function ask({ tool, args }, until) {
    const { now } = await takeFigures({ until });
    const answer = await request('tools/call', { name: tool, arguments: args });
    return { ...(await takeFigures()), askedAt: now, answer };
  }
  return { child, ask };
}

async function startView(setup) {
  const { child, takeFigures } = launchServer(setup, ['view', '--no-open'], ['ignore', 'pipe', 'pipe']);
  const url = await new Promise((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        const [address] = /http:\S+/.exec(chunk) ?? [];
        if (address) resolve(address);
      });
  });
  /** Asks all of a page's questions at once. The clock is paused until they have arrived, which is the only wait in real time. */
  async function ask({ questions }, until, state) {
    const { now } = await takeFigures({ until, pause: true });
    const due = questions.filter(({ isAskedOnce }) => state === 'cold' || !isAskedOnce);
    const replies = Promise.all(due.map((question) => post(`${url}call`, question)));
    await sleep(300);
    const early = await takeFigures();
    const answer = (await replies).join('\n');
    const late = await takeFigures();
    return { ...late, cpuMs: early.cpuMs + late.cpuMs, handshakes: early.handshakes + late.handshakes, askedAt: now, answer };
  }
  return { child, ask };
}

const SERVERS = { stdio: startStdio, http: startHttp, view: startView };

export const WAYS = [...Object.keys(SERVERS), 'shell'];

/** Makes each wanted call twice on one server, and yields the figures. A call keeps its hour when others aren't wanted. */
async function* askServer(way, setup, calls, isWanted) {
  if (!calls.some(isWanted)) return;
  const { child, ask } = await SERVERS[way](setup);
  try {
    for (const [index, call] of calls.entries()) {
      if (!isWanted(call)) continue;
      for (const [state, later] of Object.entries(STATES))
        yield { call, state, ...(await ask(call, (index + 1) * APART_MS + later, state)) };
    }
  } finally {
    child.kill('SIGKILL');
  }
}

/** Makes each call in a new process, and yields the figures. A shell waits until the process has ended. */
async function* askFromShell(setup, calls) {
  for (const call of calls) {
    const argv = call.argv ?? ['call', call.tool, ...Object.entries(call.args).map(([name, value]) => `${name}=${value}`)];
    const { child, figuresFile } = launch(setup, argv, ['ignore', 'pipe', 'ignore'], APART_MS);
    const [answer] = await Promise.all([text(child.stdout), once(child, 'exit')]);
    const figures = JSON.parse(readFileSync(figuresFile, 'utf8'));
    yield { call, state: 'cold', ...figures, askedAt: APART_MS, answeredAt: figures.now, answer };
  }
}

/** Yields the meter's figures for each wanted call, with its `state`, `askedAt` and `answer`. */
export function askEach(way, setup, calls, isWanted) {
  return way === 'shell' ? askFromShell(setup, calls.filter(isWanted)) : askServer(way, setup, calls, isWanted);
}
