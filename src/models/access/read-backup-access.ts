import { attemptPart, attemptReading } from '../../api/attempt.ts';
import { withTimeoutUnlessReport } from '../../api/call.ts';
import { complete, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { queryableStorages } from '../../pve/inventory/inventory.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { listedGuests, mayRefuseDryRun, readStorageBackups } from '../../pve/storage/read-backups.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/**
 * Whether the cluster refuses to list backups for this token. The refusal came with an update of the storage library in
 * Proxmox VE 9.2, whose version the release doesn't show, so this tries one storage. If a refusal is unlikely, it tries only
 * `local`, which wakes no disk.
 */
export async function readIsListRefused(call: Call): Promise<Reading<boolean | undefined>> {
  const isRefusalLikely = mayRefuseDryRun(await call.release());
  const probe = attemptReading(() => tryOneList(call, isRefusalLikely));
  return attemptPart(withTimeoutUnlessReport(call, LIMIT_MS.optionalPart), 'a list of backups', probe);
}

async function tryOneList(call: Call, isRefusalLikely: boolean): Promise<Reading<boolean | undefined>> {
  const inventory = await readInventory(call);
  const storages = queryableStorages(inventory).filter(({ content }) => content.includes('backup'));
  const local = storages.filter(({ storage }) => storage === 'local');
  const candidates = isRefusalLikely ? [...local, ...storages] : local;
  for (const { node, storage, plugin } of candidates) {
    // Skip a storage whose backups the token has the privileges to list: it can't show the refusal.
    const held = await call.rights.atVisible(`/storage/${storage}`);
    if (held.has('Datastore.Allocate')) continue;
    if (held.has('Datastore.AllocateSpace') && (await call.rights.has('VM.Backup', '/vms'))) continue;
    // Likewise, ask about a guest for which the token lacks them.
    const listableVmids = await listedGuests(call, storage, inventory.guests);
    const guest = inventory.guests.find(({ vmid }) => !listableVmids.has(vmid));
    const canListEveryGuest = guest === undefined && listableVmids.size > 0;
    if (canListEveryGuest) continue;
    const list = await readStorageBackups(call, { node, storage, plugin, vmid: guest?.vmid });
    return list.problems.length > 0 ? { ...list, data: list.isRefused } : complete(list.isRefused === true);
  }
  return complete(false);
}
