/**
 * T13 (test/field-faults.md): whatever goes wrong, the built program never leaks a secret, either to the client (answers, errors,
 * progress) or on standard error.
 */

import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import pLimit from 'p-limit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { typical } from '../support/combinations.ts';
import { worldOf } from '../support/demo-world.ts';
import { coveredTools, examplesFor, examplesOf } from '../support/examples.ts';
import { encodingsOf } from '../support/secret-encodings.ts';
import { serverEnv, spawnRaw } from '../support/server-process.ts';

let demo: DemoCluster;
beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 20, coarseHistory: true });
});
afterAll(() => demo.close());

const hello = {
  jsonrpc: '2.0',
  id: 'hello',
  method: 'initialize',
  params: { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'raw', version: '0' } },
};

it.each(['text', 'structured'])('T13 the process never outputs a secret in %s mode', async (form) => {
  const { secret } = demo.token('full');
  const server = spawnRaw(serverEnv(demo, 'full', { PROXMOX_MAX_ANSWER_CHARS: '40000' }), ['--output', form]);
  server.send(hello);
  await server.next(({ id }) => id === 'hello');
  const examples = examplesFor(worldOf(demo));
  const calls = coveredTools.flatMap(([name, tool]) => [
    // The sweep looks for secrets in the answers to all examples. This test is about the process's other output.
    ...typical(examplesOf(tool, examples)).map((args) => ({ name, arguments: args })),
    // Deliberately invalid: passes the secret itself as an argument.
    { name, arguments: { node: secret, [secret]: secret } },
  ]);
  let id = 0;
  const limit = pLimit(8);
  const askAll = async (some: typeof calls): Promise<void> => {
    await Promise.all(
      some.map((params) =>
        limit(async () => {
          id += 1;
          const mine = id;
          const request = { ...params, _meta: { progressToken: mine } };
          server.send({ jsonrpc: '2.0', id: mine, method: 'tools/call', params: request });
          await server.next((message) => message['id'] === mine);
        }),
      ),
    );
  };
  await askAll(calls);
  for (const kind of ['status-500', 'html', 'broken-json', 'reset'] as const) {
    const off = demo.faults.add({ kind, match: '/' });
    await askAll(calls.filter((_, index) => index % 5 === 0));
    off();
  }
  const slow = demo.faults.add({ kind: 'slow', match: '/nodes/', delayMs: 700 });
  await askAll([{ name: 'list_recent_tasks', arguments: {} }]);
  slow();
  await server.end();

  const said = `${server.stdout()}\n${server.stderr()}`;
  const leaks = [...demo.canaries, ...encodingsOf(secret)].filter((text) => said.includes(text));
  expect(leaks).toEqual([]);
  expect(said).toContain('[redacted]');
  expect(said.length).toBeGreaterThan(100_000);
});

it("T13 configuration errors don't echo a misplaced secret", async () => {
  const secret = 'deadbeef-0000-4000-8000-00c0ffee0000';
  for (const [name, value] of [
    ['PROXMOX_URL', `https://root:${secret}@host:8006`],
    ['PROXMOX_TOKEN_ID', `root@pam!x=${secret}`],
    ['PROXMOX_TLS_FINGERPRINT', secret],
    ['PROXMOX_TIMEOUT', secret],
  ] as const) {
    const server = spawnRaw({ ...serverEnv(demo), [name]: value });
    const { code } = await server.end();
    expect(code, name).toBe(2);
    expect(server.stderr(), name).toContain(name);
    for (const form of encodingsOf(secret)) expect(server.stderr(), name).not.toContain(form);
  }
});
