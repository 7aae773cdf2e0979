/** What the server sends for a card, and to whom. */
import type { Client } from '@modelcontextprotocol/client';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { demoClusterSettings } from '../../../src/cli/demo-settings.ts';
import { DEFAULT_TOOLSETS } from '../../../src/config/toolsets.ts';
import { CARDS, FROM_CARD } from '../../../src/view/tools.ts';
import { type Harness, openHarness, settingsFor } from '../../support/harness.ts';
import { openHttp, type TestServer } from '../../support/http.ts';
import { withoutHardDisks } from '../../support/without-hard-disks.ts';
import { httpClient, localClient, SHOWS_CARDS } from './clients.ts';

const METRICS = { name: 'get_metrics', arguments: { name: 'web-01' } };

async function cardUris(client: Client) {
  return (await client.listTools()).tools.flatMap(({ _meta }) => Object(_meta?.['ui']).resourceUri ?? []);
}

describe('a client whose capabilities are known', () => {
  let h: Harness;
  let plain: Client;
  let chat: Client;
  beforeAll(async () => {
    h = await openHarness();
    [plain, chat] = await Promise.all([localClient(h), localClient(h, SHOWS_CARDS)]);
  });
  afterAll(() => Promise.all([plain.close(), chat.close(), h.close()]));

  const metaOf = async (name: string, args = {}) => Object((await chat.callTool({ name, arguments: args }))._meta);

  test('gets no cards unless it shows them, and the same text either way', async () => {
    expect(await cardUris(plain)).toEqual([]);
    await expect(plain.readResource({ uri: 'ui://mcp-proxmox/get_guest' })).rejects.toThrow();
    const [text, both] = await Promise.all([plain.callTool(METRICS), chat.callTool(METRICS)]);
    expect(text).toEqual({ content: both.content });
  });

  test('gets a page for each tool that asks for the clipboard', async () => {
    const uris = await cardUris(chat);
    expect(new Set(uris).size).toBe(CARDS.size);
    for (const uri of uris)
      expect((await chat.readResource({ uri })).contents).toMatchObject([
        { uri, _meta: { ui: { permissions: { clipboardWrite: {} } } } },
      ]);
  });

  test.each([
    ['get_guest', { name: 'web-01' }, 'guest', { subject: { id: '100', node: 'pve1' } }],
    ['get_guest', { vmid: null, name: 'web-01', sections: ['disks'] }, 'guest', { subject: { id: '100', status: 'running' } }],
    ['get_guest', { vmid: [100, 101] }, 'guests', { guests: { vmid: [100, 101] } }],
    ['get_metrics', { name: 'web-01', node: null }, 'metrics', { subject: { kind: 'guest', id: '100' } }],
    ['get_metrics', { storage: 'local-lvm' }, 'metrics', { subject: { kind: 'storage', id: 'local-lvm', node: 'pve1' } }],
    ['check_backup_coverage', { vmid: '100', max_age: '1h' }, 'backups', { asked: { vmid: 100, max_age: '1h' } }],
    ['check_backup_coverage', { vmid: 100, fields: ['name'] }, 'tables', { guests: { name: ['web-01'] } }],
    ['check_health', { area: 'storage' }, 'health', { asked: { area: ['storage'] } }],
  ])('%s %j is for the card %s', async (name, args, card, whole) => {
    expect(await metaOf(name, args)).toMatchObject({ card, whole });
  });

  test.each([false, true])('metrics with points=%s bring both the figures and the points', async (points) => {
    const { whole } = await metaOf('get_metrics', { node: 'pve1', points });
    expect(whole.percentages.series).toContain('cpu');
    expect(whole.points.cpu_pct).toHaveLength(60);
  });

  test('the overview brings the findings and the unchecked of check_health, down to warnings', async () => {
    h.session.clearCache();
    onTestFinished(withoutHardDisks(h.demo));
    const overview = (await metaOf('get_cluster_overview')).whole;
    const health = (await metaOf('check_health', { severity: 'warning' })).whole;
    expect(overview.findings.id).toEqual(health.findings.id);
    expect(overview.verdict).toEqual(health.verdict);
    expect(overview.unseen).toEqual(health.unseen);
  });
});

describe('over HTTP', () => {
  let demo: DemoCluster;
  let server: TestServer;
  let usual: Client;
  beforeAll(async () => {
    demo = await startDemoCluster({ authDelayMs: 20, coarseHistory: true });
    server = await openHttp({ ...settingsFor(demoClusterSettings(demo)), toolsets: DEFAULT_TOOLSETS });
    usual = await httpClient(server.url);
  });
  afterAll(async () => {
    await usual.close();
    await server.close();
    await demo.close();
  });

  test('a client with default settings is offered the cards, in a tool list of at most 29,150 bytes', async () => {
    const [uri, ...others] = await cardUris(usual);
    expect(others).toHaveLength(CARDS.size - 1);
    expect((await usual.readResource({ uri })).contents).toMatchObject([{ mimeType: 'text/html;profile=mcp-app' }]);
    const withoutHints = (await usual.listTools()).tools.map(({ _meta, ...tool }) =>
      _meta?.['ui'] === undefined ? tool : { ...tool, _meta: { ui: _meta['ui'] } },
    );
    expect(Buffer.byteLength(JSON.stringify(withoutHints))).toBeLessThanOrEqual(29_150);
  });

  test("only a card's own calls get the data", async () => {
    const mark = { [FROM_CARD]: true };
    expect(Object.keys(await usual.callTool(METRICS))).toEqual(['content']);
    for (const marked of [{ _meta: mark }, { arguments: { ...METRICS.arguments, ...mark } }])
      expect((await usual.callTool({ ...METRICS, ...marked }))._meta).toMatchObject({ card: 'metrics' });
  });

  test.each([
    [{}, 0, undefined],
    [SHOWS_CARDS, CARDS.size, 'metrics'],
  ])('a client of 2026-07-28 is taken at its word: %j', async (capabilities, cards, card) => {
    const client = await httpClient(server.url, { capabilities, versionNegotiation: { mode: { pin: '2026-07-28' } } });
    expect(await cardUris(client)).toHaveLength(cards);
    expect((await client.callTool(METRICS))._meta?.['card']).toBe(card);
    await client.close();
  });
});
