/** Moves the first guest of a home lab to a network of its own, which works unless a test says otherwise. */
import type { HomeLab } from './home-lab.ts';

export const LOST_PORT = { bridge_ports: 'eno9' };
export const FEW_VLANS = { bridge_vlan_aware: 1, bridge_vids: '30-40' };
const UP = { active: 1, autostart: 1 };

export function connect(lab: HomeLab, bridge: string) {
  const { config } = lab.guests[0];
  config.net0 = config.net0.replace(/bridge=\w+/, `bridge=${bridge}`);
}

/** vmbr1, on eno2. */
export function useBridge(lab: HomeLab, bridge = {}, cardOptions = '') {
  lab.interfaces.push(
    { iface: 'eno2', type: 'eth', active: 1, exists: 1 },
    { iface: 'vmbr1', type: 'bridge', bridge_ports: 'eno2', ...UP, ...bridge },
  );
  connect(lab, `vmbr1${cardOptions}`);
}

export function useBond(lab: HomeLab, members: string) {
  useBridge(lab, { bridge_ports: 'bond0' });
  lab.interfaces.push({ iface: 'bond0', type: 'bond', slaves: members, ...UP });
}

/** The VNet office, which is VLAN 20 of the zone lan on vmbr1. */
export function useVnet(lab: HomeLab, { bridge = {}, zone = {}, vnet = {} } = {}) {
  useBridge(lab, bridge);
  lab.zones.push({ zone: 'lan', type: 'vlan', bridge: 'vmbr1', ...zone });
  lab.vnets.push({ vnet: 'office', type: 'vnet', zone: 'lan', tag: 20, ...vnet });
  connect(lab, 'office');
}
