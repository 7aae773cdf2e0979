/**
 * Whether a target has an address in the datacenter's migration network. Every migration needs one, even of a stopped
 * container, while a recovery doesn't.
 */

import { isWithin } from '../../../pve/inventory/ip-ranges.ts';
import type { Host, Model } from '../model.ts';
import type { Rule } from '../verdict.ts';
import type { GuestOnTarget } from './parsed-guest.ts';

// Columns: topic; whether live migration, offline migration and recovery work if the row applies; test. See `Rule`.
// No row says `no`, because the API doesn't show an address from DHCP, a script or a file in `interfaces.d`.
export const MIGRATION_NETWORK_RULES: readonly Rule<GuestOnTarget>[] = [
  ['migration network', 'unknown', 'unknown', 'yes', mayLackAddress],
  ['migration network', 'yes', 'yes', 'yes', networkOnNoNode],
];

function mayLackAddress({ parsed: { model }, host }: GuestOnTarget): string | undefined {
  const network = model.facts.migrationNetwork;
  if (network === 'unread') return "can't see whether a migration network is set";
  if (network === undefined || showsAddress(model, host, network.cidr)) return undefined;
  const address = `address in the migration network ${network.cidr}`;
  const seesAllInterfaces = host.interfaces !== undefined && model.facts.allBridges === true;
  if (!seesAllInterfaces) return `can't see whether ${host.node} has an ${address}`;
  return anyNodeShowsAddress(model, network.cidr)
    ? `${host.node} shows no ${address}; without one, a migration fails`
    : undefined;
}

/**
 * A network that no node shows is most likely set up where the API doesn't look, as a routed mesh often is.
 *
 * Limit: a mistyped migration network looks the same, so it gets only a remark.
 */
function networkOnNoNode({ parsed: { model } }: GuestOnTarget): string | undefined {
  const network = model.facts.migrationNetwork;
  if (network === undefined || network === 'unread' || anyNodeShowsAddress(model, network.cidr)) return undefined;
  return `the migration network ${network.cidr} wasn't checked, because no node shows an address in it`;
}

function anyNodeShowsAddress(model: Model, cidr: string): boolean {
  return model.online.some((host) => showsAddress(model, host, cidr));
}

/** Counts the node's address in the cluster, and those of its interfaces that are up. An alias has no state of its own. */
function showsAddress({ facts }: Model, host: Host, cidr: string): boolean {
  const interfaces = [...(host.interfaces?.values() ?? [])].filter(({ active, type }) => active || type === 'alias');
  const clusterAddress = facts.membership?.status?.members.find(({ node }) => node === host.node)?.ip ?? [];
  return interfaces
    .flatMap(({ addresses }) => addresses)
    .concat(clusterAddress)
    .some((address) => isWithin(address, [cidr]));
}
