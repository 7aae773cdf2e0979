/**
 * Tests the built program against the official client in both protocol versions: handshake, lists, every tool, invalid arguments,
 * unknown tools, cancellation and both output formats.
 */

import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { DEFAULT_TOOLSETS } from '../../../src/config/toolsets.ts';
import { INSTRUCTIONS } from '../../../src/server/instructions.ts';
import { toolsOf } from '../../../src/tools/catalog.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { representatives } from '../../support/combinations.ts';
import { worldOf } from '../../support/demo-world.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../../support/examples.ts';
import { type ConnectedClient, connectClient, ERAS, serverEnv } from '../../support/server-process.ts';

let demo: DemoCluster;
let examples: Examples;
beforeAll(async () => {
  demo = await startDemoCluster({ guests: 8, coarseHistory: true, authDelayMs: 20 });
  examples = examplesFor(worldOf(demo));
});
afterAll(() => demo.close());

const Content = z.array(z.object({ type: z.literal('text'), text: z.string() })).length(1);
const textOf = (result: { content?: unknown }): string => Content.parse(result.content)[0]?.text ?? '';

describe.each(ERAS)('protocol %s', (era) => {
  let connected: ConnectedClient;
  beforeAll(async () => {
    connected = await connectClient(serverEnv(demo), [], era);
  });
  afterAll(() => connected.close());

  it("reports the server's name", () => {
    const { client } = connected;
    expect(client.getNegotiatedProtocolVersion()).toMatch(era === 'legacy' ? /^2025-/ : /^2026-07-28$/);
    expect(client.getServerVersion()?.name).toBe('mcp-proxmox');
    expect(client.getInstructions()).toBe(INSTRUCTIONS);
    expect(client.getServerCapabilities()?.tools).toBeDefined();
  });

  it('T25 lists every tool with its annotations', async () => {
    const { tools } = await connected.client.listTools();
    expect(tools.map(({ name }) => name)).toEqual(clusterTools.map(({ name }) => name));
    for (const { annotations, name, outputSchema } of tools) {
      expect(annotations, name).toMatchObject({
        readOnlyHint: true,
        destructiveHint: false,
        idempotentHint: true,
        openWorldHint: false,
      });
      expect(outputSchema, name).toBeUndefined();
    }
  });

  it.each(coveredTools)('%s returns an answer', async (name, tool) => {
    const [args] = examplesOf(tool, examples);
    const result = await connected.client.callTool({ name, arguments: { ...args } });
    expect(textOf(result).length).toBeGreaterThan(10);
    // Only text is returned by default, because clients would otherwise show the model the structured output instead.
    expect(result.structuredContent).toBeUndefined();
    if (result.isError === true) expect(textOf(result)).toMatch(/^Error \((?:forbidden|not-configured|node-unreachable)\)/);
  });

  it('invalid arguments produce an error that explains what is accepted', async () => {
    const wrong = await connected.client.callTool({ name: 'list_guests', arguments: { limit: 'many', foo: 1 } });
    expect(wrong.isError).toBe(true);
    expect(textOf(wrong)).toMatch(/limit[\s\S]*foo[\s\S]*Accepted: /);
    const missing = await connected.client.callTool({ name: 'get_guest_status', arguments: {} });
    expect(missing.isError).toBe(true);
    expect(textOf(missing)).toMatch(/vmid or name/);
  });

  it('an unknown tool is a protocol error', async () => {
    await expect(connected.client.callTool({ name: 'delete_guest', arguments: {} })).rejects.toMatchObject({ code: -32602 });
  });

  it('a cancelled call stops, and the server keeps running', async () => {
    // The shared server may still have the status in its cache, and would then answer before the call is cancelled.
    const { client, stderr, close } = await connectClient(serverEnv(demo), [], era);
    onTestFinished(close);
    const earlierCount = demo.requests.length;
    const off = demo.faults.add({ kind: 'hang', match: '/nodes/pve1/status' });
    const abort = new AbortController();
    const call = client.callTool({ name: 'get_node_status', arguments: { node: 'pve1' } }, { signal: abort.signal });
    const isHanging = () => demo.requests.slice(earlierCount).some(({ path }) => path.endsWith('/nodes/pve1/status'));
    await expect.poll(isHanging, { timeout: 20_000 }).toBe(true);
    abort.abort('enough');
    await expect(call).rejects.toThrow();
    off();
    const next = await client.callTool({ name: 'list_nodes', arguments: {} });
    expect(next.isError).not.toBe(true);
    expect(stderr()).toBe('');
  });

  it('prints nothing on standard error if all is well', () => {
    expect(connected.stderr()).toBe('');
  });
});

describe('tools/list', () => {
  it('is identical in both protocol versions, and unchanged after tool calls', async () => {
    const lists = await Promise.all(
      ERAS.map(async (era) => {
        const { client, close } = await connectClient(serverEnv(demo, 'noacl', { PROXMOX_TOOLSETS: 'default' }), [], era);
        const before = (await client.listTools()).tools;
        await client.callTool({ name: 'list_nodes', arguments: {} });
        const after = (await client.listTools()).tools;
        await close();
        expect(after).toEqual(before);
        return before;
      }),
    );
    expect(lists[0]).toEqual(lists[1]);
    expect(lists[0]?.map(({ name }) => name)).toEqual(toolsOf({ toolsets: DEFAULT_TOOLSETS }).map(({ name }) => name));
  });
});

describe('structured output', () => {
  let connected: ConnectedClient;
  beforeAll(async () => {
    connected = await connectClient(serverEnv(demo), ['--structured'], '2026-07-28');
    // The client learns the schemas from the list.
    await connected.client.listTools();
  });
  afterAll(() => connected.close());

  it('every tool declares an output schema', async () => {
    const { tools } = await connected.client.listTools();
    for (const { name, outputSchema } of tools) expect(outputSchema, name).toMatchObject({ type: 'object' });
  });

  // The client validates structuredContent against the declared schema and throws on a mismatch.
  it.each(coveredTools)('%s matches its schema, and the text contains the same data', async (name, tool) => {
    for (const args of representatives(examplesOf(tool, examples), 1)) {
      const result = await connected.client.callTool({ name, arguments: { ...args } });
      if (result.isError === true) continue;
      expect(JSON.parse(textOf(result)), JSON.stringify(args)).toEqual(result.structuredContent);
    }
  });
});
