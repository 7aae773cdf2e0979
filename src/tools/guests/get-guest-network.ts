import { table, text } from '../../answer/spec.ts';
import { counted } from '../../answer/units.ts';
import { cloudInitNotes } from '../../pve/guests/read-cloud-init.ts';
import { type GuestNetwork, networkNotes, readGuestNetwork } from '../../pve/guests/read-guest-network.ts';
import { requireOnlineNode, resolveGuest } from '../../pve/inventory/resolve.ts';
import { sdnSteps } from '../../pve/inventory/steps.ts';
import { see } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { guestTitle } from '../common/guest-text.ts';
import { guest } from '../common/params.ts';
import { nicColumns, nicRow } from './config-rows.ts';

export const getGuestNetwork = defineTool({
  name: 'get_guest_network',
  title: 'Guest IP addresses',
  toolset: 'guests',
  description:
    'What is the IP address of this VM or container? Shows addresses from the guest agent or the configuration, with MAC, bridge and VLAN.',
  searchHint: 'vm ip address addresses dhcp nic mac bridge vlan hostname agent container',
  params: guest,
  severalGuests: true,
  output: {
    addresses: table({
      address: text(),
      nic: text('configured interface'),
      interface: text('name in the guest'),
      mac: text(),
      source: text('agent, container, config'),
    }),
    nics: table(nicColumns),
  },
  async run(args, call, { isMultiGuest }) {
    const { guest: target, inventory, notes } = await resolveGuest(call, args);
    requireOnlineNode(inventory, target.node);
    const reading = await readGuestNetwork(call, target);
    const { data: network } = reading;
    return {
      headline: `${guestTitle(target)}, ${target.status}: ${describeAddresses(network)}`,
      sections: { addresses: network.addresses, nics: network.nics.length === 0 ? undefined : network.nics.map(nicRow) },
      gaps: reading,
      notes: [...notes, ...cloudInitNotes(target, network.config), ...networkNotes(network, target)],
      next: isMultiGuest
        ? []
        : [
            see(
              'get_guest',
              `vmid=${target.vmid} sections=network,firewall,agent adds its bridges' ports, its firewall and its DNS`,
            ),
            see('get_guest', `vmid=${target.vmid} runs the health checks on it`),
            ...sdnSteps(inventory, target.node, network.nics),
          ],
    };
  },
});

/**
 * Summarises the addresses, e.g. `3 IP addresses reported by the agent, 1 more in its configuration`. Never claims that a guest has no
 * addresses just because it couldn't be queried.
 */
export function describeAddresses(network: GuestNetwork): string {
  const live = network.addresses.filter((a) => a.source !== 'config').length;
  const configured = network.addresses.length - live;
  if (network.liveSource === undefined) {
    if (configured > 0) return counted(configured, 'configured IP address', 'configured IP addresses');
    return network.nicsKnown && network.nics.length === 0 ? 'no network interface configured' : 'no known IP address';
  }
  return `${counted(live, 'IP address', 'IP addresses')} reported by the ${network.liveSource}${configured === 0 ? '' : `, ${configured} more in its configuration`}`;
}
