/** What the tools for guests ask for before it is needed. */
import { describe, expect, test, vi } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { parseInventory } from '../../../src/pve/inventory/parse-inventory.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { startDefaultReads } from '../../../src/tools/guests/read-guest-review.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

const ONLINE_NODE = { type: 'node', node: 'n1', status: 'online', maxmem: 1 };

describe.each(['get_guest', 'get_guest_config', 'get_guest_network', 'get_guest_status', 'list_snapshots'])('%s', (tool) => {
  test.each(['timeout', 'upstream'])(
    'ends in an error for several guests, as for one, if the inventory fails: %s',
    async (kind) => {
      const { session } = stubCall((path) => (path === '/cluster/resources' ? new ApiError(kind, 'It failed.') : {}));
      const ask = (vmid) => runTool(toolNamed(tool), { vmid }, session, { form: 'structured', maxChars: 10_000 });
      expect([await ask([100]), await ask([100, 101])]).toMatchObject(Array(2).fill({ isError: true, errorKind: kind }));
    },
  );

  test("answers for several guests that don't exist", async () => {
    const { session } = stubCall((path) => (path === '/cluster/resources' ? [ONLINE_NODE] : {}));
    const result = await runTool(toolNamed(tool), { vmid: [998, 999] }, session, { form: 'structured', maxChars: 10_000 });
    expect(result).toMatchObject({ isError: false, structured: { problems: [{ kind: 'not-found' }] } });
  });
});

test.each([
  [[100], true],
  [[100, 101], false],
])('whether get_guest_network for %j starts the reads of its checks early: %j', async (vmid, isEarly) => {
  const asked = [];
  const { session } = stubCall((path) => new Promise(() => asked.push(path)));
  void runTool(toolNamed('get_guest_network'), { vmid }, session, { form: 'structured', maxChars: 10_000 });
  await vi.waitUntil(() => asked.includes('/cluster/resources'));
  expect(asked.includes('/access/permissions')).toBe(isEarly);
});

test("an invalid argument for several guests doesn't wait for the inventory", async () => {
  const { session } = stubCall(() => new Promise(() => undefined));
  const args = { vmid: [100, 101], snapshot: 'a/b' };
  const result = await runTool(toolNamed('get_guest_config'), args, session, { form: 'structured', maxChars: 10_000 });
  expect(result.errorKind).toBe('bad-argument');
});

test.each([
  ['a guest', {}, false, ['backup', 'journal', 'pending', 'storage']],
  ['one of several', {}, true, ['journal', 'pending']],
  ['a template', { template: 1 }, false, ['pending']],
  ['a guest on an offline node', { node: 'n2' }, false, []],
])('%s', async (_, row, isBrief, expected) => {
  const inventory = parseInventory([
    ONLINE_NODE,
    { type: 'node', node: 'n2', status: 'offline' },
    { type: 'qemu', vmid: 100, node: 'n1', status: 'running', ...row },
  ]);
  const privileges = { 'Sys.Audit': 1, 'Sys.Syslog': 1 };
  const asked = new Set();
  const call = stubCall((path) => {
    if (!/access|version|time/.test(path)) asked.add(path.split('/').at(-1));
    return path === '/access/permissions' ? { '/': privileges, '/nodes': privileges } : [];
  });
  startDefaultReads(call, { guest: inventory.guests[0], inventory }, isBrief);
  await new Promise(setImmediate);
  expect([...asked].sort()).toEqual(expected);
});
