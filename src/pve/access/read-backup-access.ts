import { attemptReading, complete, type Reading } from '../../api/reading.ts';
import { atLeast } from '../../api/release.ts';
import type { Call } from '../api/call.ts';
import { queryableStorages, readInventory } from '../inventory/read-inventory.ts';
import { readStorageBackups } from '../storage/read-backups.ts';

/**
 * Whether the cluster refuses this token its lists of backups. That came with an update of 9.2's storage library, whose version
 * the release doesn't show, so one storage is asked. Earlier releases aren't: they would list it, which can wake a disk.
 */
export async function readIsListRefused(call: Call): Promise<Reading<boolean | undefined>> {
  if (!atLeast(await call.release(), '9.2.12')) return complete(false);
  return attemptReading(async () => {
    const inventory = await readInventory(call);
    const storages = queryableStorages(inventory).filter(({ content }) => content.includes('backup'));
    for (const { node, storage, plugin } of storages) {
      if (await call.rights.has('Datastore.Allocate', `/storage/${storage}`)) continue;
      const hasSpace = await call.rights.has('Datastore.AllocateSpace', `/storage/${storage}`);
      if (hasSpace && (await call.rights.has('VM.Backup', '/vms'))) continue;
      const list = await readStorageBackups(call, { node, storage, plugin, vmid: inventory.guests[0]?.vmid });
      return list.problems.length > 0 ? { ...list, data: list.isRefused } : complete(list.isRefused === true);
    }
    return complete(false);
  });
}
