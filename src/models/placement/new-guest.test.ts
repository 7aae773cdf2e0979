import { expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { GIB, modelFrom, type SmallCluster } from '../../../test/support/small-cluster.ts';
import { parseNewGuestSize } from '../../tools/capacity/new-guest-answer.ts';
import type { Host } from './model.ts';
import { rankNodesForGuest } from './new-guest.ts';

const ask = async (cluster: SmallCluster, args: Record<string, unknown>) =>
  (await askSmall(cluster, 'check_capacity', args)).structured;

test('ranks the nodes by whether failover still fits, then by free memory', async () => {
  // Only n2 can take over the large guest of n1, so the new one had better not go there.
  const nodes = {
    n1: { free: 20 },
    n2: { free: 70 },
    n3: { free: 30 },
    n4: { free: 8 },
    n5: { free: 25, lrm: 'maintenance mode' },
  };
  expect(await ask({ nodes, guests: { 100: { memory: 60 } } }, { memory: '16G' })).toMatchObject({
    candidates: [
      { node: 'n3', fits: 'yes', failover: 'fits', memory_left_bytes: 14 * GIB },
      { node: 'n1', fits: 'yes', failover: 'fits' },
      { node: 'n2', fits: 'yes', failover: 'does-not-fit' },
      { node: 'n5', fits: 'no', lacks: ['in maintenance'] },
      { node: 'n4', fits: 'no', lacks: ['memory'] },
    ],
  });
});

test('a disk needs a storage that the node reaches and that has room', async () => {
  const nodes = { n1: {}, n2: { unreachable: ['nas'] } };
  expect(await ask({ nodes }, { disk: '200G', storage: 'nas' })).toMatchObject({
    candidates: [
      { node: 'n1', fits: 'yes', storage: 'nas' },
      { node: 'n2', fits: 'no', lacks: ['disk space'] },
    ],
    candidate_storages: [{ storage: 'nas', fits: true, free_after_bytes: 300 * GIB }],
  });
  expect(await ask({ nodes }, { disk: '2T', node: 'n1' })).toMatchObject({ candidates: [{ node: 'n1', fits: 'no' }] });
});

test.each<[string, Partial<Host>, { memory?: number; disk?: number }, string]>([
  ['its free memory is unknown', { freeMemory: undefined }, { memory: GIB }, 'unknown'],
  ['it has no storage for disks', {}, { disk: GIB }, 'no'],
  ['it lists no storage at all', { storages: new Map() }, { disk: GIB }, 'unknown'],
  ['it sends no metrics', { reports: false }, { disk: GIB }, 'unknown'],
])('whether a guest fits on a node if %s', (_name, changes, { memory, disk }, fits) => {
  const model = modelFrom({ nodes: { n1: {} } });
  const hosts = model.online.map((host) => ({ ...host, ...changes }));
  expect(rankNodesForGuest(model, hosts, { memory, disk }, [])).toMatchObject([{ fits }]);
});

test.each(['16G', '16g', '16 GB', '16GiB', '16384M'])('%s is a size', (memory) => {
  expect(parseNewGuestSize({ memory })).toEqual({ memory: 16 * GIB });
});

test.each(['16', '', '0G', '-1G', 'large', '16X'])('%j is not a size', (disk) => {
  expect(() => parseNewGuestSize({ disk })).toThrow(expect.objectContaining({ kind: 'bad-argument' }));
});
