import { readFileSync } from 'node:fs';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import { settingsFor } from '../support/harness.ts';
import { authFile, bearer, callTool, openHttp, post, settingsForAll, type TestServer } from '../support/http.ts';
import { cursorOf, onlineNodesIn } from '../support/read-answer.ts';

let demo: DemoCluster;
let server: TestServer;

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 20 });
  server = await openHttp(settingsFor(demoClusterSettings(demo)), {
    noAuth: true,
    callerProxmoxToken: true,
    rateLimit: '100000',
  });
});
afterAll(async () => {
  await server.close();
  await demo.close();
});

function as(role: DemoRole, header = 'x-proxmox-token'): Record<string, string> {
  const { id, secret } = demo.token(role);
  return { [header]: `${id}=${secret}` };
}

describe("a caller's own Proxmox token", () => {
  it('determines what is visible, also while another token is asking', async () => {
    const [auditor, blind] = await Promise.all([
      callTool(server.url, 'list_guests', {}, as('auditor')),
      callTool(server.url, 'list_guests', {}, as('noacl')),
    ]);
    expect(auditor.text).toMatch(/^Found 3\d guests/);
    expect(blind.text).toMatch(/^This token can't see any guests/);
    expect(blind.text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  it("gets cursors that other tokens can't use", async () => {
    const { text } = await callTool(server.url, 'list_guests', { limit: 5 }, as('auditor'));
    const cursor = cursorOf(text);
    expect(cursor).toBeDefined();
    for (const headers of [as('full'), as('noacl'), {}]) {
      const other = await callTool(server.url, 'list_guests', { limit: 5, cursor }, headers);
      // Without the header, the server falls back to its own token. That is the token the cursor was issued for, so the cursor is
      // accepted.
      expect(other.isError, other.text).toBe(Object.keys(headers).length > 0);
    }
  });

  it('is rejected by Proxmox VE if invalid, and the answer reports this', async () => {
    const { id } = demo.token('auditor');
    const wrong = { 'x-proxmox-token': `${id}=00000000-0000-4000-8000-000000000000` };
    const answer = await callTool(server.url, 'list_guests', {}, wrong);
    expect(answer.text).toMatch(/^Error \(unauthenticated\)/);
  });

  it.each(['nonsense', 'root@pam=secret', 'a@pve!b=not-a-uuid', '=', 'a@pve!b'])('must be well-formed: %j', async (value) => {
    const response = await post(server.url, { jsonrpc: '2.0', id: 1, method: 'ping' }, { 'x-proxmox-token': value });
    expect(response.status).toBe(400);
    expect(response.text).not.toContain('secret"');
  });

  it('never appears in logs or answers, even if an argument contains it', async () => {
    const { id, secret } = demo.token('full');
    const { text } = await callTool(server.url, 'search_inventory', { query: `${id}=${secret}` }, as('full'));
    expect(text).not.toContain(secret);
    await callTool(server.url, `tool_${secret}`, { note: secret }, as('full'));
    await server.close();
    const log = readFileSync(server.auditFile, 'utf8');
    expect(log).toContain(id);
    expect(log).toContain('"outcome":"unknown-tool"');
    for (const role of ['full', 'auditor', 'noacl'] as const) expect(log).not.toContain(demo.token(role).secret);
    expect(server.lines.join()).not.toContain(secret);
  });
});

describe('caller-supplied tokens', () => {
  it("are mandatory if the caller's entry requires them", async () => {
    const alice = bearer('alice');
    const strict = await openHttp(settingsFor(demoClusterSettings(demo)), {
      authFile: authFile([{ name: 'alice', sha256: alice.sha256, ownProxmoxToken: true }]),
      callerProxmoxToken: true,
    });
    const without = await callTool(strict.url, 'list_guests', {}, alice.headers);
    expect(without.text).toMatch(/^Error \(unauthenticated\).*\n.*X-Proxmox-Token/);
    expect((await callTool(strict.url, 'list_guests', {}, { ...alice.headers, ...as('auditor') })).isError).toBe(false);
    await strict.close();
  });

  it("apply only to the cluster they are for, with no fallback to the server's tokens", async () => {
    const other = await startDemoCluster({ authDelayMs: 20 });
    const both = await openHttp(
      settingsForAll([demoClusterSettings(demo, 'auditor', 'lab'), demoClusterSettings(other, 'auditor', 'prod')]),
      { noAuth: true, callerProxmoxToken: true },
    );
    expect((await post(both.url, { jsonrpc: '2.0', id: 1, method: 'ping' }, as('auditor'))).status).toBe(400);
    expect((await post(both.url, { jsonrpc: '2.0', id: 1, method: 'ping' }, as('auditor', 'x-proxmox-token-mars'))).status).toBe(
      400,
    );
    const before = other.requests.length;
    const { text } = await callTool(both.url, 'list_nodes', {}, as('auditor', 'x-proxmox-token-lab'));
    expect(text).toMatch(/^1 of 2 clusters answered: lab: /);
    expect(onlineNodesIn(text)).toEqual(['pve1', 'pve2']);
    expect(text).toMatch(/Problem: cluster prod \(unauthenticated\): This request has no Proxmox token/);
    expect(other.requests.length).toBe(before);
    await both.close();
    await other.close();
  });
});
