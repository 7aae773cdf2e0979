/** Two requests hang on pve1. A third would take its last API worker, so every command must obey their record. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { createNodeLedger } from '../../../src/api/workers/node-ledger.ts';
import { systemClock } from '../../../src/util/time/clock.ts';
import { DIST, runCli } from '../../support/run-cli.ts';
import { ENTER, hasTerminal, openTerminal } from '../../support/terminal-session.ts';

const demo = await startDemoCluster({ authDelayMs: 0, company: true, coarseHistory: true });
afterAll(() => demo.close());

const PROGRAM = `${DIST}mcp-proxmox.mjs`;
const { id, secret } = demo.token('auditor');
let HOME: string;

beforeEach(() => {
  HOME = mkdtempSync(join(tmpdir(), 'lost-'));
  mkdirSync(join(HOME, '.config'));
  const settings = `PROXMOX_URL=${demo.url}\nPROXMOX_TOKEN_ID=${id}\nPROXMOX_TOKEN_SECRET=${secret}\nPROXMOX_TLS_FINGERPRINT=${demo.fingerprint}\n`;
  writeFileSync(join(HOME, '.config/mcp-proxmox.env'), settings, { mode: 0o600 });
  const stateFolder = join(HOME, '.local/state/mcp-proxmox');
  const ledger = createNodeLedger({ stateFolder, urls: [demo.url], tls: { fingerprints: [] } }, systemClock);
  for (const kind of ['lvm', 'zfs']) {
    const request = { path: `/nodes/{node}/disks/${kind}`, params: { node: 'pve1' }, query: {} };
    ledger.add('pve1', { ...request, key: `/nodes/pve1/disks/${kind}`, what: kind, isBounded: false }).end('failed');
  }
  demo.requests.length = 0;
});

/** Starts a server, and returns the address that it prints. */
async function listen(stream: 'stdout' | 'stderr', ...args: string[]): Promise<string> {
  const child = spawn(process.execPath, [PROGRAM, ...args], { env: { HOME, USERPROFILE: HOME } });
  onTestFinished(async () => void (child.kill() && (await once(child, 'close'))));
  let printed = '';
  child[stream].on('data', (text) => {
    printed += text;
  });
  await expect.poll(() => printed).toMatch(/http:\/\/\S+\s/);
  return /http:\/\/[\w.:/-]+/.exec(printed)[0];
}

async function askOverMcp(transport): Promise<void> {
  const client = new Client({ name: 'test', version: '1' }, { versionNegotiation: { mode: 'auto' } });
  await client.connect(transport);
  await client.callTool({ name: 'check_health', arguments: {} }).finally(() => client.close());
}

/** How each command is made to check the nodes' disks. */
const READS_DISKS = {
  call: () => runCli(['call', 'check_health'], { HOME }),
  'call --config': () => {
    const lab = { urls: [demo.url], tokenId: id, tokenSecret: secret, fingerprints: [demo.fingerprint] };
    writeFileSync(join(HOME, 'lab.json'), JSON.stringify({ clusters: { lab } }), { mode: 0o600 });
    return runCli(['call', 'check_health', '--config', join(HOME, 'lab.json')], { HOME });
  },
  report: () => runCli(['report', '--out', join(HOME, 'report.html')], { HOME }),
  accept: () => runCli(['accept', '--all-warnings', '--reason', 'known', '--yes'], { HOME }),
  serve: () =>
    askOverMcp(new StdioClientTransport({ command: process.execPath, args: [PROGRAM], env: { HOME, USERPROFILE: HOME } })),
  'serve --http': async () =>
    askOverMcp(new StreamableHTTPClientTransport(new URL(await listen('stderr', '--http', '127.0.0.1:0', '--no-auth')))),
  view: async () => {
    const body = JSON.stringify({ tool: 'check_health' });
    await fetch(`${await listen('stdout', 'view', '--no-open')}call`, { method: 'POST', body });
  },
  setup: async () => {
    const terminal = openTerminal([process.execPath, PROGRAM, 'setup'], { HOME }, HOME);
    onTestFinished(terminal.kill);
    for (const question of ['Use the saved connection', 'What next?', 'Connect it?', 'Configure a client?', 'on your phone']) {
      await terminal.expect(question);
      terminal.type(ENTER);
    }
    await terminal.ended;
  },
};
const CHECKS = { check: [['check'], 'mcp-proxmox.mjs'], 'mcp-proxmox-check': [[], 'mcp-proxmox-check.mjs'] };
/** These ask no configured server. */
const LOCAL = ['mcp-proxmox', 'demo', 'tools', 'client-config', 'http-token', 'unblock', 'completion', 'help'];

test('every command is listed here', async () => {
  const help = (await runCli(['--help'])).stdout.split('Commands:\n')[1].split('\n\n')[0];
  const commands = [...help.match(/(?<=^ {2})[\w-]+/gm), ...Object.keys(manifest.bin)];
  const listed = [...Object.keys({ ...READS_DISKS, ...CHECKS }).map((name) => name.split(' ')[0]), ...LOCAL];
  expect(new Set(commands)).toEqual(new Set(listed));
});

test.each(Object.keys(READS_DISKS).filter((name) => hasTerminal || name !== 'setup'))(
  "%s reads the other nodes' disks, but not pve1's",
  async (command) => {
    await READS_DISKS[command]();
    const nodes = demo.requests.flatMap(({ path }) => /\/nodes\/(\w+)\/disks\//.exec(path)?.[1] ?? []);
    expect(new Set(nodes)).toEqual(new Set(['pve2', 'pve3']));
  },
);

test.each(Object.keys(CHECKS))('%s reports them', async (command) => {
  const [args, script] = CHECKS[command];
  const { code, stdout } = await runCli(args, { HOME }, script);
  expect([code, stdout]).toEqual([1, expect.stringContaining('a request to pve1 got no answer')]);
  expect(demo.requests.filter(({ path }) => path.includes('/disks/'))).toEqual([]);
});
