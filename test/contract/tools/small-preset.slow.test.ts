import { afterAll, expect, it } from 'vitest';
import { loadSettings } from '../../../src/config/load-settings.ts';
import { callTool } from '../../../src/server/call-tool.ts';
import { missingTools } from '../../../src/server/missing-tools.ts';
import { openOffice } from '../../recorded/office.ts';
import { openHarness } from '../../support/harness.ts';

const { toolsets, small, maxAnswerChars } = await loadSettings({ env: {}, flags: { toolsets: 'small' }, clusters: new Map() });
const settings = { toolsets, small, maxAnswerChars };
const demo = await openHarness({ settings, backupServer: {} });
const office = await openOffice('audit');
afterAll(() => Promise.all([demo.close(), office.close()]));

const missing = missingTools(demo.runtime);
const lacking = (text: string) => [...missing.names].filter((name) => text.includes(name));

async function ask({ runtime } = demo, name: string, args: object): Promise<string> {
  const result = await callTool(runtime, name, args, {
    caller: { name: 'x' },
    signal: new AbortController().signal,
    progress: undefined,
  });
  return result?.content[0]?.type === 'text' ? result.content[0].text : expect.unreachable(name);
}

const CALLS: [string, Record<string, unknown>][] = [
  ['get_cluster_overview', {}],
  ['check_health', {}],
  ['check_health', { fields: ['id', 'command', 'why'] }],
  ['check_health', { vmid: 110 }],
  ['check_backup_coverage', {}],
  ['list_guests', {}],
  ['list_guests', { node: 'nowhere' }],
  ['list_guests', { pool: 'none' }],
  ['list_recent_tasks', { state: 'failed' }],
  ['get_task', { upid: 'x' }],
];

it.each(['auditor', 'noacl'] as const)('as %s, every page of every answer is short and names no other tool', async (role) => {
  const harness = demo.as(role);
  const upid = harness.demo.world.tasks.get('pve1')?.find(({ status }) => status === 'job errors')?.upid;
  for (const [name, args] of [...CALLS, ['get_task', { upid }] as const, ['get_backup_server', {}] as const]) {
    let cursor: string | undefined;
    do {
      const text = await ask(harness, name, { ...args, cursor });
      expect(text.length, name).toBeLessThanOrEqual(3_000);
      expect(lacking(text), text).toEqual([]);
      cursor = /cursor="?([\w.-]+)/.exec(text)?.[1];
    } while (cursor !== undefined && name === 'check_health');
  }
});

it('nor do the answers about a recorded cluster', async () => {
  for (const [name, args] of CALLS) {
    const { text } = await office.call(name, args, { missing, maxChars: 40_000 });
    expect(lacking(text), text).toEqual([]);
  }
});
