/** Facts about the file systems inside VMs. */

import { ApiError } from '../../../api/errors.ts';
import { fanOut } from '../../../api/fan-out.ts';
import { type Reading, truncationGaps, withGaps } from '../../../api/reading.ts';
import type { Call } from '../../../pve/api/call.ts';
import { agentPrivilege, canQueryAgent, type FileSystem, readFileSystems } from '../../../pve/guests/read-agent.ts';
import { agentEnabled } from '../../../pve/guests/read-guest-config.ts';
import { clusterFact, type Facts, RECENT_S, type ReadContext } from '../read/define-fact.ts';
import type { GuestDetail } from '../read/guest-detail.ts';
import { guestFact } from '../read/read-guests.ts';
import { agents, configsOf, details } from './guests.ts';

/** Maximum number of VMs that are asked what their excluded disks hold. */
const MAX_LEFT_OUT = 12;

export const fileSystemFacts = {
  fileSystems: guestFact('file systems of running VMs', 1, readVmFileSystems, { from: [details, agents], right: agentPrivilege }),
  /** The same by vmid, but only for the few VMs with a disk that backups leave out. */
  leftOutFileSystems: clusterFact('file systems of VMs with excluded disks', MAX_LEFT_OUT, readLeftOutFileSystems, {
    from: [details],
    disturbs: 'guests',
    keep: RECENT_S,
  }),
} as const satisfies Facts;

/** Only the guest agent knows how full the file systems inside a running VM are. */
async function readVmFileSystems(call: Call, { guest, config, agent }: GuestDetail): Promise<Partial<GuestDetail>> {
  // Without the configuration, the agent's state is unknown. The failure to read it has already been reported.
  if (guest.type !== 'qemu' || guest.status !== 'running' || config === undefined) return {};
  if (agent !== 'answers') throw new ApiError('not-configured', 'Guest agent not enabled or not responding');
  return { fileSystems: await readFileSystems(call, guest) };
}

async function readLeftOutFileSystems(context: ReadContext): Promise<Reading<ReadonlyMap<number, readonly FileSystem[]>>> {
  const { call } = context;
  const vms = (await configsOf(context))
    .filter(({ config }) => config.disks.some(({ backup }) => backup === false))
    .filter(({ guest, config }) => canQueryAgent(guest, agentEnabled(config.values.get('agent'))))
    .map(({ guest }) => guest);
  const asked = vms.length === 0 || (await agentPrivilege(call)).held === false ? [] : vms.slice(0, MAX_LEFT_OUT);
  const { results, gaps } = await fanOut(
    call,
    asked,
    ({ node, vmid }) => ({ node, vmid }),
    (guest) => readFileSystems(call, guest),
  );
  const cut = truncationGaps(asked.length < vms.length, `${asked.length} of ${vms.length} VMs were asked for their file systems`);
  return withGaps(new Map(results.map(({ item, data }) => [item.vmid, data])), gaps, cut);
}
