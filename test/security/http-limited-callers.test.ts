import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { callTool, post } from '../support/http.ts';
import { toolNamed } from '../support/tool-named.ts';
import { limited, OTHER, own, serveTwoClusters } from './two-clusters.ts';

const { here, there, server, expectSilent, expectSilentTool, close } = await serveTwoClusters();
afterAll(close);

describe('a caller with access to only one of two clusters', () => {
  it.each(['list_guests', 'get_guest_status'])('learns nothing about the other cluster from %s', (name) =>
    expectSilentTool(toolNamed(name)),
  );

  it.each<[string, object]>([
    ['initialize', { protocolVersion: '2025-11-25', capabilities: {}, clientInfo: { name: 't', version: '1' } }],
    ['tools/list', {}],
    ['resources/list', {}],
    ['resources/templates/list', {}],
    ['resources/read', { uri: 'proxmox://cluster' }],
    ['resources/read', { uri: `proxmox://${OTHER}/guests/100` }],
    ['resources/read', { uri: 'proxmox://guests/100' }],
    ['prompts/list', {}],
    ['prompts/get', { name: 'daily_health', arguments: {} }],
    [
      'completion/complete',
      { ref: { type: 'ref/resource', uri: 'proxmox://guests/{vmid}' }, argument: { name: 'guest', value: '' } },
    ],
    [
      'completion/complete',
      { ref: { type: 'ref/resource', uri: 'proxmox://nodes/{node}' }, argument: { name: 'cluster', value: '' } },
    ],
    ['server/discover', {}],
  ])('learns nothing about the other cluster from %s %j', async (method, params) => {
    const { text } = await post(server.url, { jsonrpc: '2.0', id: 1, method, params }, limited.headers);
    // The error echoes the requested resource's URI.
    expectSilent(text.replaceAll(`proxmox://${OTHER}/guests/100`, ''), `${method} ${text}`);
    expect(there.requests).toEqual([]);
  });

  it("can't send a token for the other cluster or discover its name by guessing", async () => {
    const { id, secret } = there.token('full');
    const ping = { jsonrpc: '2.0', id: 1, method: 'ping' };
    const answers = await Promise.all(
      [OTHER, 'mars'].map((name) =>
        post(server.url, ping, { ...limited.headers, [`x-proxmox-token-${name}`]: `${id}=${secret}` }),
      ),
    );
    expect(answers[0]?.status).toBe(400);
    expect(answers[0]?.text).toBe(answers[1]?.text);
    expect(there.requests).toEqual([]);
  });

  it('gets no data if it omits a required Proxmox token', async () => {
    const before = here.requests.length;
    for (const [method, params] of [
      ['tools/call', { name: 'list_guests', arguments: {} }],
      ['resources/list', {}],
      ['resources/read', { uri: 'proxmox://guests/100' }],
      [
        'completion/complete',
        { ref: { type: 'ref/resource', uri: 'proxmox://guests/{vmid}' }, argument: { name: 'guest', value: '' } },
      ],
    ] as const) {
      const { text } = await post(server.url, { jsonrpc: '2.0', id: 1, method, params }, own.headers);
      expect(text, method).not.toContain('lab-guest');
      expectSilent(text, method);
    }
    expect(here.requests.length).toBe(before);
  });

  it('has its calls logged with the cluster name', async () => {
    await callTool(server.url, 'list_guests', { cluster: OTHER, limit: 2 }, limited.headers);
    const lines = () => readFileSync(server.auditFile, 'utf8').trim().split('\n');
    // The log line is written a moment after the answer is sent.
    await expect
      .poll(() => JSON.parse(lines().at(-1) ?? ''))
      .toMatchObject({
        caller: 'limited',
        tool: 'list_guests',
        clusters: [],
        outcome: 'bad-argument',
      });
  });
});
