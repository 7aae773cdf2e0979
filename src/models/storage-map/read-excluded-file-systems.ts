/** Asks VMs what is mounted on the disks that their backups leave out. */

import { capFor } from '../../api/call.ts';
import { eachGuest } from '../../api/fan-out.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { agentPrivilege, canQueryAgent, type FileSystem, readFileSystems, sparesAgents } from '../../pve/guests/read-agent.ts';
import { agentEnabled } from '../../pve/guests/read-guest-config.ts';
import type { StorageMap } from './storage-map.ts';

/** Maximum number of VMs asked in one call. */
export const MAX_EXCLUDING_VMS = 12;

/**
 * Returns the file systems by vmid, for those of the guests that exclude a disk and have an agent.
 *
 * Source: GET /nodes/{node}/qemu/{vmid}/agent/get-fsinfo.
 */
export async function readExcludedFileSystems(
  call: Call,
  guests: StorageMap['configs'],
): Promise<Reading<ReadonlyMap<number, readonly FileSystem[]>>> {
  const vms = guests
    .filter(({ config }) => config.disks.some(({ backup }) => backup === false))
    .filter(({ guest, config }) => canQueryAgent(guest, agentEnabled(config.values.get('agent'))))
    .map(({ guest }) => guest);
  // No VM is asked if the settings say to leave the agents alone, or if the token is known to lack the privilege.
  const mayAsk = vms.length > 0 && !sparesAgents(call) && (await agentPrivilege(call)).held !== false;
  const vmsToAsk = mayAsk ? vms.slice(0, capFor(call, MAX_EXCLUDING_VMS)) : [];
  const { results, gaps } = await eachGuest(call, vmsToAsk, readFileSystems);
  const why = `${vmsToAsk.length} of ${vms.length} VMs were asked for their file systems`;
  const skippedGaps = capGaps(vmsToAsk.length < vms.length, 'the other VMs', why);
  return withGaps(new Map(results.map(({ item, data }) => [item.vmid, data])), gaps, skippedGaps);
}
