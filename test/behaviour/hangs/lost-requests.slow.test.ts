/** What the built program leaves in the state folder, and what `check` makes of it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { startBareNode } from '../../support/mornings.ts';
import { DIST, runCliInProcess } from '../../support/run-cli.ts';
import { serverEnv } from '../../support/server-process.ts';

liftTimeLimits();

const demo = await startBareNode();
afterAll(() => demo.close());

const POOLS = '/nodes/pve1/disks/zfs';
const MESSAGES = [
  {
    id: 1,
    method: 'initialize',
    params: { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 't', version: '0' } },
  },
  { id: 2, method: 'tools/call', params: { name: 'check_health', arguments: { check: 'D03' } } },
];

function openState() {
  const folder = mkdtempSync(join(tmpdir(), 'state-'));
  onTestFinished(() => {
    demo.faults.clear();
    rmSync(folder, { recursive: true });
  });
  return { folder, env: { ...serverEnv(demo, 'auditor'), STATE_DIRECTORY: folder } };
}

// On Windows, `kill` ends a process at once.
test.skipIf(process.platform === 'win32').each([
  ['the server', 'SIGTERM', []],
  ['call', 'SIGHUP', ['call', 'check_health', 'check=D03']],
  ['report', 'SIGINT', ['report', '--out', 'report.html']],
] as const)('%s waits for its request after %s, and leaves no file', async (_, signal, args) => {
  const { folder, env } = openState();
  demo.faults.add({ kind: 'slow', match: POOLS, delayMs: 500 });
  const before = demo.requests.length;
  const child = spawn(process.execPath, [`${DIST}mcp-proxmox.mjs`, ...args], { env, cwd: folder });
  onTestFinished(() => void child.kill('SIGKILL'));
  for (const message of MESSAGES) child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', ...message })}\n`);
  await vi.waitUntil(() => demo.requests.slice(before).some(({ path }) => path === POOLS), { timeout: 150_000, interval: 5 });
  child.kill(signal);
  expect(await once(child, 'exit')).toEqual([null, signal]);
  expect(readdirSync(folder)).toEqual([]);
});

test.skipIf(process.platform === 'win32')(
  'view waits for its request if its terminal is closed, and leaves no file',
  async () => {
    const { folder, env } = openState();
    demo.faults.add({ kind: 'slow', match: POOLS, delayMs: 500 });
    const before = demo.requests.length;
    const child = spawn(process.execPath, [`${DIST}mcp-proxmox.mjs`, 'view', '--no-open'], { env });
    onTestFinished(() => void child.kill('SIGKILL'));
    const url = String(await once(child.stdout, 'data')).trim();
    const body = JSON.stringify({ tool: 'check_health', args: { check: 'D03' } });
    const reply = Promise.allSettled([fetch(`${url}call`, { method: 'POST', body })]);
    await vi.waitUntil(() => demo.requests.slice(before).some(({ path }) => path === POOLS), { timeout: 150_000, interval: 5 });
    child.kill('SIGHUP');
    await Promise.all([once(child, 'exit'), reply]);
    expect(readdirSync(folder)).toEqual([]);
  },
);

test('after two broken requests, check fails until the command that it names has run', async () => {
  const { folder, env } = openState();
  demo.faults.add({ kind: 'reset', match: POOLS, times: 2 });
  await runCliInProcess(['call', 'check_health', 'check=D03'], env);
  expect(await runCliInProcess(['check'], env)).toMatchObject({ code: 1, stdout: expect.stringMatching(/unblock\s+pve1/) });
  expect(await runCliInProcess(['unblock', 'pve1'], { STATE_DIRECTORY: folder })).toMatchObject({ code: 0 });
  expect([(await runCliInProcess(['check'], env)).code, readdirSync(folder)]).toEqual([0, []]);
});
