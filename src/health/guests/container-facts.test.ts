import { expect, test } from 'vitest';
import { GIB, guest, scopeOf } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { FULLY_CHECKED } from '../engine/define-fact.ts';
import { readHealthFacts } from '../engine/read-facts.ts';

const FACTS = ['rootDiskConfigs', 'containerOutlooks', 'memoryWaits'];

/** Reads the facts for containers that are ever fuller, and all just below the limits. */
async function readFor(
  count: number,
  names = FACTS,
  { disk = 84, mem = 3.5 * GIB, release = '9.2.1', type = 'lxc', readsAll = false } = {},
) {
  const guests = Array.from({ length: count }, (_, index) =>
    guest(100 + index, { type, node: 'n1', disk: disk * GIB + index, maxDisk: 100 * GIB, mem: mem + index }),
  );
  const asked = { pending: [], rrddata: [] };
  const call = stubCall((path, { vmid }) => {
    asked[path.split('/').at(-1)]?.push(vmid);
    return [];
  }, release);
  const { base, ...scope } = scopeOf(['n1']);
  const { facts } = await readHealthFacts({ ...call, readsAll }, new Set(names), {
    ...scope,
    base: { ...base, inventory: { ...base.inventory, guests } },
  });
  return { asked, facts };
}

test('a large, healthy cluster pays ten requests, for its fullest containers', async () => {
  const fullest = [299, 298, 297, 296, 295];
  expect((await readFor(200)).asked).toEqual({ pending: fullest, rrddata: fullest });
});

test('containers that are far from their limits cost nothing', async () => {
  expect((await readFor(8, FACTS, { disk: 80, mem: 2 * GIB })).asked).toEqual({ pending: [], rrddata: [] });
});

test('VMs cost nothing', async () => {
  expect((await readFor(8, FACTS, { type: 'qemu' })).asked).toEqual({ pending: [], rrddata: [] });
});

test('a report reads the configurations of all containers near the limit', async () => {
  const { asked } = await readFor(FULLY_CHECKED + 1, ['rootDiskConfigs'], { readsAll: true });
  expect(asked.pending).toHaveLength(FULLY_CHECKED + 1);
});

test('no pressure is read before Proxmox VE 9', async () => {
  expect((await readFor(8, ['memoryWaits'], { release: '8.4.1' })).asked.rrddata).toEqual([]);
});

test.each([
  ['in a small cluster', FULLY_CHECKED, ['rootDiskConfigs']],
  ['if they are read anyway', FULLY_CHECKED + 1, ['rootDiskConfigs', 'details']],
])('more than five configurations count %s', async (_, count, names) => {
  expect((await readFor(count, names)).facts.rootDiskConfigs.data.size).toBe(count);
});
