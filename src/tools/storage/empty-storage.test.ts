import { createScene } from 'fake-proxmox/incidents/scene.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { GIB } from '../../../test/support/health-facts.ts';
import { linesOf } from '../../../test/support/read-answer.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { mergeStorages, parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { unmountedWarning } from './empty-storage.ts';

test.each([
  ['/mnt/big', 100, ['probably']],
  ['/big', 100, ['if it has']],
  ['/big', 900, []],
  ['/var/lib/vz', 100, []],
])('whether an empty %s of %i GiB may lack its disk, beside a root of 100 GiB', (path, size, verdicts) => {
  const inventory = parseInventory([
    { type: 'node', node: 'a', status: 'online', disk: 10 * GIB, maxdisk: 100 * GIB },
    { type: 'storage', node: 'a', storage: 's', plugintype: 'dir', status: 'available', disk: 10 * GIB, maxdisk: size * GIB },
  ]);
  const all = mergeStorages(inventory, parseStorageDefinitions([{ storage: 's', type: 'dir', path }]));
  const doubts = all.flatMap((storage) => unmountedWarning(storage, all, inventory.nodes)?.text ?? []);
  expect(doubts).toEqual(verdicts.map((verdict) => expect.stringContaining(verdict)));
});

test.each([
  ['nothing', {}, [], true],
  ['nothing of one kind', { content: 'iso' }, [], false],
  ['an image', {}, [{ volid: 'local:iso/a.iso', content: 'iso', size: 1 }], false],
])('whether the mount is doubted if a listing has %s', async (_, filter, volumes, isDoubted) => {
  const h = await openHarness({ demo: await createLocalCluster({ frozenClock: true }, createScene({})) });
  onTestFinished(() => h.close());
  const serve = (match: RegExp, data: unknown) =>
    h.demo.faults.add({ kind: 'changed', match, change: () => ({ status: 200, body: JSON.stringify({ data }) }) });
  serve(/\/storage$/, [{ storage: 'local', type: 'dir', path: '/mnt/big', content: 'iso' }]);
  serve(/\/content/, volumes);
  const { text } = await h.call('list_storage_content', { storage: 'local', node: 'pve1', ...filter });
  expect(linesOf(text, 'Next').some((line) => line.includes('get_metrics'))).toBe(isDoubted);
});
