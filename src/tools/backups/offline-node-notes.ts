import { overSsh } from '../../findings/advice.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { type Inventory, queryableStorages } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';

/**
 * Says how to see the backups of an offline node's guests, if the token can't list them. Only that node's logs would show them,
 * but root on another node can list a shared storage.
 */
export function offlineNodeNotes(verdicts: readonly GuestCoverage[], inventory: Inventory): readonly string[] {
  const targets = verdicts.flatMap(({ isNodeOnline, targets = [] }) => (isNodeOnline ? [] : targets));
  const unlisted = unique(targets.filter(({ state }) => state === 'logs-unread').map(({ storage }) => storage));
  const [onlyGuest] = verdicts.length === 1 ? verdicts : [];
  const filter = onlyGuest === undefined ? [] : ['--vmid', `${onlyGuest.guest.vmid}`];
  const commands = unlisted.flatMap((storage) => {
    const node = queryableStorages(inventory).find((row) => row.storage === storage && row.shared)?.node;
    return node === undefined ? [] : overSsh(node, 'pvesm', 'list', storage, '--content', 'backup', ...filter);
  });
  return commands.length === 0 ? [] : [`To see the backups of an offline node's guests, run: ${commands.join('; ')}`];
}
