import { afterAll, expect, test } from 'vitest';
import type { Args } from '../../test/support/examples.ts';
import { suggestedCalls } from '../../test/support/follow-next.ts';
import { type Harness, type HarnessOptions, openHarness } from '../../test/support/harness.ts';
import { linesOf } from '../../test/support/read-answer.ts';
import type { ClusterSettings } from '../config/settings.ts';
import { DEFAULT_TOOLSETS, SMALL_PRESET } from '../config/toolsets.ts';
import { callTool } from './call-tool.ts';
import { type Caller, scopeRuntime } from './caller.ts';
import { listTools } from './list-tools.ts';
import { isListParameter, missingTools } from './missing-tools.ts';

const everything = await openHarness();
const opened = [everything];
afterAll(() => Promise.all(opened.map((harness) => harness.close())));

async function open(options: HarnessOptions): Promise<Harness> {
  const harness = await openHarness({ demo: everything.demo, ...options });
  opened.push(harness);
  return harness;
}

const [demo] = everything.runtime.settings.clusters.values();
const clusters = (...all: readonly (Partial<ClusterSettings> & { name: string })[]) =>
  new Map(all.flatMap((own) => (demo === undefined ? [] : [[own.name, { ...demo, ...own }] as const])));
const usual = await open({ settings: { toolsets: DEFAULT_TOOLSETS } });
const ADMIN: Caller = { name: 'admin' };
const CEPH = ['check_health', { area: ['ceph'] }] as const;

async function ask({ runtime }: Harness, tool: string, args: Args, caller = ADMIN) {
  const { signal } = new AbortController();
  const [part] = (await callTool(runtime, tool, args, { caller, signal, progress: undefined }))?.content ?? [];
  const text = part?.type === 'text' ? part.text : '';
  const settings = linesOf(text, 'Note').flatMap((note) => {
    const [, name, value] = /(\w+_\w+) .*PROXMOX_TOOLSETS=(\S+)/.exec(note) ?? [];
    return name === undefined ? [] : [[name, value]];
  });
  const calls = suggestedCalls(text).map(({ call }) => call);
  return { settings, calls, tools: calls.map(([name]) => name) };
}

test('a tool that has more is a next step if it is on, and is named with its setting if it is off', async () => {
  const [on, off] = [await ask(everything, ...CEPH), await ask(usual, ...CEPH)];
  expect(on.tools).toContain('get_ceph_status');
  expect(on.settings).toEqual([]);
  expect(off.tools).not.toContain('get_ceph_status');
  expect(off.settings).toEqual([['get_ceph_status', 'default,ceph']]);
});

test.each([
  [[...DEFAULT_TOOLSETS, 'logs'], 'default,logs,ceph'],
  [['cluster', 'nodes'], 'cluster,nodes,ceph'],
] as const)('the setting keeps the toolsets that are on: %s', async (toolsets, value) => {
  expect((await ask(await open({ settings: { toolsets } }), ...CEPH)).settings).toEqual([['get_ceph_status', value]]);
});

test('an answer about something healthy names no setting', async () => {
  expect((await ask(usual, 'list_storage', { content: 'snippets', node: 'pve1' })).settings).toEqual([]);
});

test("a limit that somebody chose isn't questioned", async () => {
  const toolsets = DEFAULT_TOOLSETS;
  const answers = [
    await ask(usual, ...CEPH, { name: 'desk', toolsets: new Set(['cluster']) }),
    await ask(usual, ...CEPH, { name: 'desk', clusters: new Set(['demo']) }),
    await ask(await open({ settings: { toolsets, clusters: clusters({ name: 'lab', toolsets }) } }), ...CEPH),
    await ask(await open({ settings: { toolsets: SMALL_PRESET.toolsets, small: true } }), ...CEPH),
  ];
  expect(answers.map(({ tools, settings }) => [tools[0], settings])).toEqual(answers.map(() => ['check_health', []]));
});

test('with several clusters, the setting is named once, and each step goes to its own cluster', async () => {
  const both = await open({ settings: { toolsets: DEFAULT_TOOLSETS, clusters: clusters({ name: 'lab' }, { name: 'prod' }) } });
  const all = await ask(both, ...CEPH);
  expect(all.settings).toHaveLength(1);
  expect(all.calls.map(([, args]) => args['cluster'])).toEqual(['lab', 'prod']);
  expect((await ask(both, 'get_guest_status', { cluster: 'prod', vmid: 114 })).calls).toEqual([
    ['get_guest', { cluster: 'prod', vmid: '[114]' }],
  ]);
  expect((await ask(both, 'get_guest', { cluster: 'prod', vmid: 99_999 })).calls).toEqual([
    ['list_guests', { cluster: 'prod' }],
    ['check_backup_coverage', { cluster: 'prod', vmid: '99999' }],
  ]);
});

test("a step doesn't name a tool that its cluster forbids", async () => {
  const both = await open({ settings: { clusters: clusters({ name: 'lab', toolsets: ['cluster'] }, { name: 'prod' }) } });
  const { calls } = await ask(both, ...CEPH);
  expect(calls.filter(([tool]) => tool === 'get_ceph_status')).toEqual([['get_ceph_status', { cluster: 'prod' }]]);
});

test('a caller with a Proxmox token of its own is limited too', () => {
  const { settings } = missingTools(scopeRuntime(usual.runtime, { name: 'desk', ownTokensOnly: true }));
  expect(settings?.size).toBe(0);
});

test('a default toolset that was left out is never named', async () => {
  const { settings } = missingTools((await open({ settings: { toolsets: ['cluster'] } })).runtime);
  expect([settings?.has('get_guest'), settings?.has('get_sdn')]).toEqual([false, true]);
});

test('a cluster without Ceph is not told of its tool', async () => {
  const plain = await openHarness({ settings: { toolsets: DEFAULT_TOOLSETS } });
  opened.push(plain);
  const absent = { status: 500, body: JSON.stringify({ data: null, message: 'binary not installed: /usr/bin/ceph-mon' }) };
  plain.demo.faults.add({ kind: 'changed', match: /\/ceph\b/, change: () => absent });
  expect((await ask(plain, ...CEPH)).settings).toEqual([]);
});

test('the parameters that are written as lists are those that the schemas have as lists', async () => {
  const { runtime } = await open({ backupServer: {} });
  const wrong = listTools(runtime).flatMap(({ name, inputSchema }) =>
    Object.entries(inputSchema.properties ?? {})
      .filter(([key, { type }]) => (type === 'array') !== isListParameter(name, key))
      .map(([key]) => `${name} ${key}`),
  );
  expect(wrong).toEqual([]);
});

test("the small preset's descriptions offer no argument that its schemas lack", async () => {
  const { runtime } = await open({ settings: { toolsets: SMALL_PRESET.toolsets, small: true } });
  expect(listTools(runtime).filter(({ description }) => /\b(?:fields|limit|where|by)=/.test(description))).toEqual([]);
});

test.each(['text', 'structured'])('a list in a suggested call has its brackets in %s output, also in a note', async (output) => {
  const { runtime, demo: cluster } = await open({ demo: undefined, settings: { output } });
  const vmid = 100;
  const data = [1, 2, 3, 4, 5, 6].map((at) => ({ name: `before${at}`, snaptime: at }));
  cluster.faults.add({
    kind: 'changed',
    match: /\/100\/snapshot/,
    change: () => ({ status: 200, body: JSON.stringify({ data }) }),
  });
  const answer = async (tool, args) =>
    (await callTool(runtime, tool, args, { caller: ADMIN, signal: new AbortController().signal })).content[0].text;
  expect(await answer('get_guest_status', { vmid: 114 })).toContain('get_guest vmid=[114]');
  expect(await answer('get_guest', { vmid })).toContain(`more snapshots (list_snapshots vmid=[${vmid}])`);
});
