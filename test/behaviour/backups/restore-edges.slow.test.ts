/** "Can I restore it?" where a node is offline, a loss is old, or a list names a container's backups. */

import { expect, test } from 'vitest';
import { RestoreWorld } from './restore-world.ts';

const [VM, CT] = [100, 101];

/** All guests have been backed up for three nights. */
function worldFor(view, storage, job = {}, container = {}) {
  const world = new RestoreWorld(view);
  Object.assign(world.guest(CT), container);
  world.addJob('nightly', world[storage], job);
  world.nights(3);
  return world;
}

const rowOf = async (world, vmid) => (await world.tryToAsk('check_backup_coverage', { vmid })).guests[0];

test("get_guest gives no no while an offline node's own storage may hold a backup", async () => {
  const world = worldFor('lists', 'local');
  world.migrate(world.guest(VM));
  world.offline.add('n1');
  const { restore } = await world.tryToAsk('get_guest', { vmid: VM });
  expect([restore.can_restore, (await rowOf(world, VM)).can_restore]).toEqual(['unknown', 'unknown']);
});

test.each([
  ['backup', true],
  ['iso', false],
])("a lost node's answer names a disabled storage only if it is for backups: %s", async (content, isNamed) => {
  const world = worldFor('lists', 'pbs');
  Object.assign(world.pbs, { state: 'disabled', content });
  world.offline.add('n1');
  const { summary } = await world.tryToAsk('get_node_status', { node: 'n1' });
  expect(summary.includes('pbs (disabled)')).toBe(isNamed);
});
