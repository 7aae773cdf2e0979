/** The demo cluster behind three workers per node, which cancel nothing, and a proxy that gives up after 30 s. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { onTestFinished } from 'vitest';
import { cancelledError } from '../../src/api/errors.ts';
import { TransportError, timeoutError } from '../../src/api/transport-error.ts';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import { createCall } from '../../src/pve/api/call.ts';
import { endpoints } from '../../src/pve/api/endpoints.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { settingsFor } from './harness.ts';
import { toolNamed } from './tool-named.ts';

const NOON = Date.UTC(2026, 10, 30, 12);
const TEMPLATES = Object.keys(endpoints).map((path) => [path, new RegExp(`^${path.replace(/\{.*?\}/g, '[^/]+')}$`)] as const);
const NEVER = new Promise<never>(() => undefined);
const GIVEN_UP = { status: 596, reason: 'Connection timed out', contentType: '', body: '', serverTime: undefined };

export interface Job {
  readonly node: string;
  readonly template: string;
  readonly path: string;
  readonly query: Record<string, string>;
}

export function jobOf(url: string): Job {
  const { pathname, searchParams } = new URL(url);
  const path = pathname.replace('/api2/json', '');
  const [template] = TEMPLATES.find(([, pattern]) => pattern.test(path));
  return { node: /^\/nodes\/([^/]+)/.exec(path)?.[1] ?? 'pve1', template, path, query: Object.fromEntries(searchParams) };
}

export async function openWorkers(options = {}) {
  const stateFolder = mkdtempSync(join(tmpdir(), 'workers-'));
  onTestFinished(() => {
    rmSync(stateFolder, { recursive: true, force: true });
  });
  const demo = await createLocalCluster({ authDelayMs: 0, now: NOON, coarseHistory: true, ...options });
  const running = new Map<Job, () => void>();
  const { clock } = demo;
  const { run } = clock;

  const lab = {
    demo,
    clock,
    stateFolder,
    sent: [] as Job[],
    /** The most workers that were busy on one node at once. */
    peak: 0,
    /** How long a request keeps its worker, in milliseconds. */
    takes: (_job: Job): number => 0,
    /** Replaces the data of a response. An error stands for status 500. */
    change: (_job: Job, data) => data,
    /** What happens to the response on its way to us. */
    network: (_job: Job): 'up' | 'reset' | 'silent' => 'up',
    /** What the proxy answers when it gives up, and after how many milliseconds. */
    givenUp: GIVEN_UP,
    givesUpMs: 30_000,
    /** When pve1's pvestatd last reported, if it has stopped. */
    stalledAt: undefined as number | undefined,
    bootedAt: NOON - 9 * 86_400_000,
    held: (node = 'pve1') => [...running.keys()].filter((job) => job.node === node).length,
    count: (path: RegExp) => lab.sent.filter((job) => path.test(job.path)).length,
    files: () => readdirSync(stateFolder).map((name) => join(stateFolder, name)),
    hang(path: RegExp, ms = Number.POSITIVE_INFINITY) {
      lab.takes = (job) => (job.node === 'pve1' && path.test(job.path) ? ms : 0);
    },
    recover() {
      lab.takes = () => 0;
      lab.stalledAt = undefined;
      for (const end of running.values()) end();
    },
    run,
    pass: (seconds: number) => clock.sleep(1000 * seconds),
    /** Moves the date on, while nothing is under way. */
    skip: (seconds: number) => clock.skip(1000 * seconds),
    start,
    /** Loses a request in a command, which then exits. */
    async lose(path: string, params = {}, query = {}) {
      const { ask, runtime } = start();
      await ask(path, params, query);
      await run(runtime.close());
    },
  };

  function withUptimes({ template, node }: Job, data) {
    const uptimeAt = (at = clock.now()) => Math.floor((at - lab.bootedAt) / 1000);
    if (template === '/nodes/{node}/status' && node === 'pve1') return { ...data, uptime: uptimeAt() };
    if (template !== '/cluster/resources') return data;
    const hasExpired = clock.now() - (lab.stalledAt ?? clock.now()) > 300_000;
    return data.map((row) => {
      if (row.node !== 'pve1') return row;
      if (hasExpired) return { ...row, status: 'unknown', uptime: undefined };
      return row.type === 'node' ? { ...row, uptime: uptimeAt(lab.stalledAt) } : row;
    });
  }

  async function work(job: Job, target: string, authorization: string) {
    const ms = lab.takes(job);
    if (ms > 0) {
      await new Promise<void>((end) => {
        running.set(job, end);
        lab.peak = Math.max(lab.peak, lab.held(job.node));
        if (Number.isFinite(ms)) clock.after(ms, end);
      });
      running.delete(job);
    }
    const response = { ...(await demo.get(target, authorization)), serverTime: clock.now() };
    if (response.status !== 200) return response;
    const body = JSON.parse(response.body);
    const data = lab.change(job, withUptimes(job, body.data));
    if (data instanceof Error) return { ...response, status: 500, reason: data.message, body: '{"data":null}' };
    return { ...response, body: JSON.stringify({ ...body, data }) };
  }

  function get(url: string, authorization: string, { signal, timeoutMs }) {
    const { pathname, search } = new URL(url);
    const job = jobOf(url);
    lab.sent.push(job);
    const timers: (() => void)[] = [];
    return new Promise((resolve, reject) => {
      const network = lab.network(job);
      const deliver = (response) => network === 'up' && resolve(response);
      if (network === 'reset') reject(new TransportError('lost', 'the connection was lost'));
      signal.addEventListener('abort', () => reject(cancelledError()));
      timers.push(
        clock.after(lab.givesUpMs, () => deliver(lab.givenUp)),
        clock.after(timeoutMs, () => reject(timeoutError('timeout', timeoutMs))),
      );
      work(job, pathname + search, authorization).then(deliver, reject);
    }).finally(() => {
      for (const cancel of timers) cancel();
    });
  }

  /** Starts what shares only the state folder with the others, as a process does. */
  function start({ role = 'full', url = 'https://127.0.0.1:8006', ...own } = {}) {
    const cluster = {
      ...demoClusterSettings({ entryNodes: [{ url }], ca: '', ...demo }, role),
      stateFolder,
      timeoutMs: 10_000,
      ...own,
    };
    let isKilled = false;
    const ifAlive = () => (isKilled ? NEVER : undefined);
    const ownClock = {
      ...clock,
      after: (ms: number, action: () => void) => clock.after(ms, () => isKilled || action()),
      sleep: (ms: number) => clock.sleep(ms).then(ifAlive),
    };
    const sender = {
      get: (...request: Parameters<typeof get>) => ifAlive() ?? get(...request).finally(ifAlive),
      close: async () => undefined,
    };
    const runtime = createRuntime(settingsFor(cluster), ownClock, () => sender);
    /** As after SIGKILL, it sends and hears nothing more, and its files stay as they are. */
    function kill(): void {
      isKilled = true;
    }
    const session = runtime.session();
    const call = (tool: string, args = {}) =>
      runTool(toolNamed(tool), args, [session], { form: 'structured', maxChars: 100_000 });
    /** Resolves to `read`, or to the error. */
    const send = (path: string, params = {}, query = {}) =>
      createCall(session)
        .get(`/nodes/{node}/${path}`, { node: 'pve1', ...params }, query)
        .then(
          () => 'read',
          (error) => error,
        );
    return { runtime, session, call, send, kill, ask: (...request: Parameters<typeof send>) => run(send(...request)) };
  }

  return lab;
}
