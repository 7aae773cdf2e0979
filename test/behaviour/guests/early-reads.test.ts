/** What get_guest asks for before it is needed. */
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { parseInventory } from '../../../src/pve/inventory/parse-inventory.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { startDefaultReads } from '../../../src/tools/guests/read-guest-review.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

test('several guests end in an error if the inventory times out, although other requests would be answered', async () => {
  const { session } = stubCall((path) => (path === '/cluster/resources' ? new ApiError('timeout', 'No response.') : {}));
  const result = await runTool(toolNamed('get_guest'), { vmid: [100, 101] }, session, { form: 'structured', maxChars: 10_000 });
  expect(result.isError).toBe(true);
});

test.each([
  ['a guest', {}, false, ['backup', 'journal', 'pending', 'storage']],
  ['one of several', {}, true, ['journal', 'pending']],
  ['a template', { template: 1 }, false, ['pending']],
  ['a guest on an offline node', { node: 'n2' }, false, []],
])('%s', async (_, row, isBrief, expected) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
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
