import { Client, InMemoryTransport } from '@modelcontextprotocol/client';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { ToolsetName } from '../../../src/config/toolsets.ts';
import { createScrubber } from '../../../src/redact/text/scrub-text.ts';
import { auditLine, type CallRecord } from '../../../src/server/audit-log.ts';
import { createMcpServer } from '../../../src/server/create-server.ts';
import { INSTRUCTIONS } from '../../../src/server/instructions.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { expectInternalError } from '../../support/internal-errors.ts';

describe('resources, prompts, completion', () => {
  let h: Harness;
  let client: Client;
  beforeAll(async () => {
    h = await openHarness();
    client = (await connected({ runtime: async () => h.runtime })).some;
  });
  afterAll(async () => {
    await client.close();
    await h.close();
  });

  test("the cluster, its nodes and guests are listed, and resources contain the tools' answers", async () => {
    const { resources } = await client.listResources();
    const uris = resources.map((r) => r.uri);
    expect(uris).toContain('proxmox://cluster');
    expect(uris).toContain('proxmox://nodes/pve1');
    expect(uris).toContain('proxmox://guests/100');
    const { contents } = await client.readResource({ uri: 'proxmox://guests/100/config' });
    const direct = await h.call('get_guest_config', { vmid: 100 });
    expect(contents[0]).toMatchObject({ mimeType: 'text/plain', text: direct.text });
  });

  test('a made-up cursor or completion reference is refused', async () => {
    const invalid = { code: -32_602 };
    for (const method of ['tools/list', 'prompts/list', 'resources/list', 'resources/templates/list'] as const)
      await expect(client.request({ method, params: { cursor: 'made-up' } }), method).rejects.toMatchObject(invalid);
    const argument = { name: 'node', value: '' };
    await expect(client.complete({ ref: { type: 'ref/prompt', name: 'none' }, argument })).rejects.toMatchObject(invalid);
    await expect(client.complete({ ref: { type: 'ref/resource', uri: 'none://{node}' }, argument })).rejects.toMatchObject(
      invalid,
    );
  });

  test('every guest of a large cluster is listed once, page by page', async () => {
    const large = await openHarness({ guests: 450 });
    const { some } = await connected({ runtime: async () => large.runtime });
    const uris: string[] = [];
    let cursor: string | undefined;
    do {
      const page = await some.request({ method: 'resources/list', params: { cursor } });
      expect(page.resources.length).toBeLessThan(250);
      uris.push(...page.resources.map(({ uri }) => uri));
      cursor = page.nextCursor;
    } while (cursor !== undefined);
    expect(new Set(uris).size).toBe(uris.length);
    expect(uris.filter((uri) => uri.includes('/guests/'))).toHaveLength(450);
    await Promise.all([some.close(), large.close()]);
  });

  test('the audit log escapes control and direction characters', () => {
    const query = 'a\u009b\u202e\u2028\u007f\u{e0041}é';
    const call = { started: 0, finished: 0, caller: { name: 'x' }, tool: 'x', args: { query }, outcome: undefined };
    const line = auditLine(call, createScrubber([]));
    expect(line.match(/[^ -~]/gu)).toEqual(['é']);
    expect(JSON.parse(line).args).toEqual({ query });
  });

  test('node name completion is case-insensitive', async () => {
    const { resourceTemplates } = await client.listResourceTemplates();
    expect(resourceTemplates.map((t) => t.uriTemplate)).toContain('proxmox://nodes/{node}');
    const { completion } = await client.complete({
      ref: { type: 'ref/resource', uri: 'proxmox://nodes/{node}' },
      argument: { name: 'node', value: 'PVE' },
    });
    expect(completion.values).toEqual(['pve1', 'pve2', 'pve3']);
  });

  test('guest names are completed only for callers that can use the guest tools', async () => {
    const complete = async (toolsets: ReadonlySet<ToolsetName>): Promise<readonly string[]> => {
      const { some } = await connected({ runtime: async () => h.runtime, caller: { name: 'some', toolsets } });
      const argument = { name: 'vmid', value: '10' };
      const ref = { type: 'ref/resource', uri: 'proxmox://guests/{vmid}' } as const;
      return (await some.complete({ ref, argument }).finally(() => some.close())).completion.values;
    };
    expect(await complete(new Set(['guests']))).toContain('100');
    expect(await complete(new Set(['nodes', 'storage']))).toEqual([]);
  });

  test.each([
    'proxmox://guests/99999',
    'proxmox://nodes/nope',
    'proxmox://nothing',
    'proxmox://nodes/pve1%2Fqemu%2F100',
    'file:///etc/passwd',
  ])('%s is not found', async (uri) => {
    const before = h.demo.requests.length;
    await expect(client.readResource({ uri })).rejects.toMatchObject({ code: expect.any(Number) });
    expect(h.demo.requests.slice(before).every((r) => !r.path.includes('passwd') && !r.path.includes('nope'))).toBe(true);
  });

  test('T25 prompts and instructions mention only tools that exist', async () => {
    const names = new Set(catalog.map((t) => t.name));
    const { prompts } = await client.listPrompts();
    const texts = [INSTRUCTIONS];
    for (const prompt of prompts) {
      const args = Object.fromEntries((prompt.arguments ?? []).map((a) => [a.name, 'web-01']));
      const { messages } = await client.getPrompt({ name: prompt.name, arguments: args });
      texts.push(messages.map((m) => (m.content.type === 'text' ? m.content.text : '')).join('\n'));
    }
    for (const word of texts.join('\n').matchAll(/\b(?:get|list|check|search|explain|review)_[a-z_]+\b/g))
      expect(names, word[0]).toContain(word[0]);
    expect(INSTRUCTIONS.length).toBeLessThanOrEqual(800);
  });

  test("the prompt about upgrades names Proxmox's own checker", async () => {
    const { messages } = await client.getPrompt({ name: 'check_before_upgrade' });
    expect(messages[0].content.text).toContain('pve8to9');
  });

  test('an unknown prompt or a missing argument is rejected with a reason', async () => {
    await expect(client.getPrompt({ name: 'nope' })).rejects.toThrow(/no prompt/);
    const told = expect.stringMatching(/bad-argument.*needs the argument guest/);
    await expect(client.getPrompt({ name: 'triage_guest' })).rejects.toMatchObject({ code: -32_602, message: told });
  });

  test("an unreadable resource returns the tool's error message", async () => {
    const off = h.demo.faults.add({ kind: 'html', match: '/cluster/resources' });
    h.session.clearCache();
    await expect(client.readResource({ uri: 'proxmox://guests/100' })).rejects.toThrow(/Error \(malformed-answer\)/);
    off();
  });

  test("the server's own secret isn't shown, even if a guest has it as its name", async () => {
    const secret = h.runtime.settings.clusters.get('demo')?.tokenSecret.reveal() ?? '';
    const guest = worldOf(h.demo).guests.get(100);
    if (guest === undefined) throw new Error('no guest 100');
    const { name } = guest;
    Object.assign(guest, { name: `x-${secret}` });
    h.session.clearCache();
    const { resources } = await client.listResources();
    expect(resources.find((r) => r.uri === 'proxmox://guests/100')?.name).toBe('Guest x-[redacted]');
    const complete = async (value: string) =>
      (await client.complete({ ref: { type: 'ref/prompt', name: 'triage_guest' }, argument: { name: 'guest', value } }))
        .completion.values;
    expect(await complete('x-')).toEqual(['x-[redacted]']);
    expect(await complete(`x-${secret.slice(0, 1)}`)).toEqual([]);
    Object.assign(guest, { name });
    h.session.clearCache();
  });

  test('every request to the cluster is logged with its cost', async () => {
    const calls: CallRecord[] = [];
    const { server, some } = await connected({ runtime: async () => h.runtime, audit: (call) => calls.push(call) });
    h.session.clearCache();
    await some.listResources();
    h.session.clearCache();
    const argument = { name: 'guest', value: 'web' };
    await some.complete({ ref: { type: 'ref/prompt', name: 'triage_guest' }, argument });
    const off = h.demo.faults.add({ kind: 'html', match: '/cluster/resources' });
    h.session.clearCache();
    await some.listResources();
    off();
    // The `release` argument has no completions, so no API request is sent.
    await some.complete({ ref: { type: 'ref/prompt', name: 'check_before_upgrade' }, argument: { name: 'release', value: '9' } });
    await some.listPrompts();
    await server.close();
    const lines: unknown[] = calls.map((call) => JSON.parse(auditLine(call, createScrubber([]))));
    const shared = { caller: 'local', clusters: ['demo'], as: [h.session.identity], requests: expect.any(Number) };
    expect(lines).toMatchObject([
      { ...shared, tool: 'resources/list', outcome: 'ok' },
      { ...shared, tool: 'completion/complete', args: { guest: 'web' }, outcome: 'ok' },
      { ...shared, tool: 'resources/list', outcome: 'malformed-answer' },
    ]);
    for (const call of calls) expect(call.outcome?.stats.requests).toBeGreaterThan(0);
  });
});

interface Connected {
  readonly server: ReturnType<typeof createMcpServer>;
  readonly some: Client;
}

async function connected(parts: Parameters<typeof createMcpServer>[0]): Promise<Connected> {
  const [near, far] = InMemoryTransport.createLinkedPair();
  const server = createMcpServer(parts);
  await server.connect(far);
  const some = new Client({ name: 'test', version: '1' });
  await some.connect(near);
  return { server, some };
}

describe('a bug in this program', () => {
  test.each<[string, (client: Client) => Promise<unknown>]>([
    ['tools/list', (some) => some.listTools()],
    ['tools/call', (some) => some.callTool({ name: 'list_guests', arguments: {} })],
    ['resources/list', (some) => some.listResources()],
    ['resources/templates/list', (some) => some.listResourceTemplates()],
    ['resources/read', (some) => some.readResource({ uri: 'proxmox://cluster' })],
    ['prompts/list', (some) => some.listPrompts()],
    ['prompts/get', (some) => some.getPrompt({ name: 'daily_health' })],
    [
      'completion/complete',
      (some) => some.complete({ ref: { type: 'ref/prompt', name: 'x' }, argument: { name: 'guest', value: '' } }),
    ],
  ])('during %s is reported as an internal error, without its message', async (method, ask) => {
    expectInternalError(/EACCES/);
    const log = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    const { server, some } = await connected({ runtime: () => Promise.reject(new Error(`EACCES /srv/${method}`)) });
    const failed: unknown = await ask(some).catch((thrown: unknown) => thrown);
    await server.close();
    expect(failed).toMatchObject({ code: -32_603, message: expect.stringContaining('internal') });
    expect(String(failed)).not.toContain('EACCES');
    expect(log.mock.calls.join('')).toContain(`EACCES /srv/${method}`);
    log.mockRestore();
  });
});
