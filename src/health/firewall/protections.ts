/** Says where a firewall is off, so that switching it off resolves none of its findings. */

import { CHECK } from '../../findings/check-ids.ts';
import { type FirewallRule, levelEnabled } from '../../pve/firewall/read-rules.ts';
import { offFor, offForGuests, offIf, type Protection } from '../engine/protection.ts';
import { acceptsByDefault, hasFirewallOn, hasOnlyUnfilteredNics, onSecurityGroup } from './firewall-state.ts';

/** The main switch. While it is off, nothing is filtered at any level. */
export const DATACENTER_FIREWALL: Protection = {
  reportedBy: [CHECK.datacenterFirewallOff, CHECK.firewallNotInUse],
  findExtent: ({ clusterFirewall: { data } }) => data && offIf(!levelEnabled('cluster', data.options)),
};

/** For "Firewall not in use", which ends with the first rule. It can rightly get milder while the firewall stays off. */
export const DATACENTER_RULES: Protection = {
  reportedBy: [CHECK.datacenterFirewallOff],
  findExtent: ({ clusterFirewall: { data } }) =>
    data && offIf(!levelEnabled('cluster', data.options) && data.rules.some(({ enabled }) => enabled)),
};

/** A node's own switch. It also decides whether the datacenter's rules, and the groups that its rules insert, apply there. */
export const NODE_FIREWALL: Protection = {
  reportedBy: [CHECK.nodeFirewallOff],
  findExtent({ nodeFirewalls: { data } }) {
    if (data === undefined) return undefined;
    const nodesWithout = [...data].filter(([, { options }]) => !levelEnabled('node', options));
    const isOffOnAllNodes = nodesWithout.length > 0 && nodesWithout.length === data.size;
    if (isOffOnAllNodes) return offIf(true);
    const groups = nodesWithout.flatMap(([, { rules }]) => listInsertedGroups(rules));
    const names = [...nodesWithout.map(([node]) => node), ...groups.map((group) => onSecurityGroup(group).name)];
    return offFor(names.map((name) => ({ name })));
  },
};

/** A guest's own switch, and those of its NICs. */
const GUEST_SWITCHES: Protection = {
  reportedBy: [CHECK.guestFirewallOff, CHECK.firewallOffOnAllNics],
  findExtent({ guestFirewalls, details }) {
    const unfiltered = [...(guestFirewalls.data?.values() ?? [])].filter(
      (detail) => !hasFirewallOn(detail) || hasOnlyUnfilteredNics(details.data?.get(detail.guest.vmid)?.config),
    );
    return offForGuests(unfiltered.map(({ guest }) => guest));
  },
};

/** All that must be on for a guest's rules to apply. */
export const GUEST_FIREWALL: readonly Protection[] = [DATACENTER_FIREWALL, GUEST_SWITCHES];

/** The datacenter's policy or some rule keeps traffic out. Otherwise every port is open, as with a firewall that is off. */
export const DATACENTER_FILTERING: Protection = {
  reportedBy: [CHECK.datacenterFirewallAllowsAll],
  findExtent({ clusterFirewall: { data: datacenter }, nodeFirewalls: { data: nodes } }) {
    if (datacenter === undefined) return undefined;
    const rules = [datacenter, ...(nodes?.values() ?? [])].flatMap((level) => level.rules);
    return offIf(acceptsByDefault('cluster', datacenter) && !rules.some(mayBlockInbound));
  },
};

/** The same for a guest's policy and rules. */
export const GUEST_FILTERING: Protection = {
  reportedBy: [CHECK.guestFirewallAllowsAll],
  findExtent({ guestFirewalls }) {
    const open = [...(guestFirewalls.data?.values() ?? [])].filter(
      ({ firewall }) => firewall !== undefined && acceptsByDefault('guest', firewall) && !firewall.rules.some(mayBlockInbound),
    );
    return offForGuests(open.map(({ guest }) => guest));
  },
};

/** A rule that inserts a security group may block too. */
function mayBlockInbound({ enabled, type, action }: FirewallRule): boolean {
  return enabled && type !== 'out' && action !== 'ACCEPT';
}

function listInsertedGroups(rules: readonly FirewallRule[]): readonly string[] {
  return rules.filter(({ enabled, type }) => enabled && type === 'group').map(({ action }) => action);
}
