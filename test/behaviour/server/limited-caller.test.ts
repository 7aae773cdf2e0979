import { afterAll, expect, test } from 'vitest';
import { callTool } from '../../../src/server/call-tool.ts';
import { type Caller, scopeRuntime } from '../../../src/server/caller.ts';
import { readResource } from '../../../src/server/resources.ts';
import { openHarness } from '../../support/harness.ts';

const FAULT = 'hr-database';
const single = await openHarness({
  settings: { health: { ignore: [], thresholds: {}, accepted: async () => ({ acceptances: [], fault: FAULT }) } },
});
const [cluster] = single.runtime.settings.clusters.values();
if (cluster === undefined) throw new Error('the harness has no cluster');
const clusters = new Map(['lab', 'prod'].map((name) => [name, { ...cluster, name }]));
const both = await openHarness({ demo: single.demo, settings: { health: single.runtime.settings.health, clusters } });
afterAll(() => Promise.all([single.close(), both.close()]));

const { signal } = new AbortController();
const ADMIN: Caller = { name: 'admin' };
const LIMITED: Caller = { name: 'desk', clusters: new Set(['lab']) };

test('a tool quotes an error in the accepted file only to a caller with every cluster', async () => {
  const told = async (caller: Caller) =>
    JSON.stringify(
      await callTool(both.runtime, 'check_health', { check: ['G03'], cluster: 'lab' }, { caller, signal, progress: undefined }),
    );
  expect(await told(ADMIN)).toContain(FAULT);
  expect(await told(LIMITED)).not.toContain(FAULT);
});

test('so does a resource', async () => {
  const told = async (caller: Caller) => {
    const scoped = scopeRuntime(both.runtime, caller);
    return JSON.stringify(await readResource(scoped, scoped.session('lab'), 'proxmox://cluster', signal));
  };
  expect(await told(ADMIN)).toContain(FAULT);
  expect(await told(LIMITED)).not.toContain(FAULT);
});
