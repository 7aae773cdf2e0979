/**
 * Fills the column `ip` of `list_guests`. It shows the addresses that a running guest *reports* (`selfReport`), and those that are
 * *configured* on its network cards:
 *
 *     100, with an agent   192.0.2.10/24 (reported), ...
 *     101, without one     unknown (no agent)
 */

import { isIP } from 'node:net';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import {
  assembleNetwork,
  type GuestNetwork,
  hasOnlyInternalAddresses,
  hasUnknownAddresses,
  ipOf,
  isIsolated,
} from '../../pve/guests/read-guest-network.ts';
import { type Family, isWithin, withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
import { type GuestFacts, type GuestValue, NOT_SET } from './guest-value.ts';
import { unreported } from './inside-values.ts';

/** In a value's items and synonyms, undefined stands for "not set", which `ip=none` finds. */
const NO_ADDRESS = undefined;

/**
 * Returns the value of `ip`. A condition can name one of the guest's addresses, or a subnet. It can rule the guest out only if
 * all its addresses are known.
 *
 * @param family 4 or 6, for only the IPv4 or the IPv6 addresses
 */
export function addressesOf(facts: GuestFacts, family?: Family): GuestValue {
  const { config, selfReport } = facts;
  const network = networkOf(facts);
  const isOfFamily = (address: string): boolean => family === undefined || isIP(ipOf(address)) === family;
  const addresses = network.addresses.filter(({ address }) => isOfFamily(address));
  const ips = addresses.map(({ address }) => withoutPrefixLength(address));
  const automaticMethods = listAutomaticMethods(network.nics, family);

  const hasGuestAnswered = selfReport?.live !== undefined;
  const hasAddresses = network.addresses.length > 0;
  // An *isolated* guest has neither a card nor a host device, and so can't have an address.
  const areAllConfigured = config !== undefined && (hasAddresses ? !hasUnknownAddresses(config) : isIsolated(config));
  // A card with a static IPv4 address may still get an IPv6 address from the network.
  const isFamilyAutomatic = family !== undefined && automaticMethods.length > 0;
  const areAllKnown = hasGuestAnswered || (areAllConfigured && !isFamilyAutomatic);
  return {
    cell: addressCellOfGuest(facts, network),
    // A condition of `where=` compares these.
    items: ips.length === 0 && areAllKnown ? [NO_ADDRESS] : ips,
    // `ip=dhcp` finds a card that uses DHCP, and `ip=none` a guest whose only addresses are on interfaces such as docker0.
    synonyms: [...automaticMethods, ...(hasOnlyInternalAddresses({ ...network, addresses }) ? [NO_ADDRESS] : [])],
    whyUnknown: areAllKnown ? undefined : unreported(facts).whyUnknown,
    // This decides about a text that is none of the items, such as a subnet. Undefined means that it can't tell.
    matches(wanted) {
      if (ips.some((ip) => isWithin(ip, [wanted]))) return true;
      return areAllKnown ? false : undefined;
    },
    inFamily: (wantedFamily) => addressesOf(facts, wantedFamily),
  };
}

/** Returns `dhcp` or `auto` for each card that gets its address from the network. Without a family, IPv4 is meant. */
function listAutomaticMethods(nics: readonly GuestNic[], family: Family | undefined): readonly string[] {
  const settings = nics.map(({ ip, ip6 }) => (family === 6 ? ip6 : ip));
  return settings.filter((setting) => setting === 'dhcp' || setting === 'auto');
}

function addressCellOfGuest(facts: GuestFacts, network: GuestNetwork): readonly string[] {
  const labels = network.addresses.map((address) => labelAddress(address, network));
  if (hasOnlyInternalAddresses(network)) return ['none on its cards (reported)', ...labels];
  return completeCell(labels, network.nics, facts);
}

export function addressCellOfNic(facts: GuestFacts, nic: GuestNic): readonly string[] {
  const network = networkOf(facts);
  const addresses = network.addresses.filter((address) => address.nic === nic.key);
  const labels = addresses.map((address) => labelAddress(address, network));
  return completeCell(labels, [nic], facts);
}

/** Joins the configured cards with the interfaces that the guest reports (`live`). */
function networkOf({ config, selfReport }: GuestFacts): GuestNetwork {
  return assembleNetwork(config?.nics, selfReport?.live);
}

function labelAddress(
  { address, source, nic, interface: interfaceName }: GuestNetwork['addresses'][number],
  { nicsKnown }: GuestNetwork,
): string {
  if (source === 'config') return `${address} (configured)`;
  // The address is on none of the configured cards: `172.17.0.1/16 (reported on docker0)`.
  const isCreatedInGuest = nicsKnown && nic === undefined;
  return isCreatedInGuest ? `${address} (reported on ${interfaceName})` : `${address} (reported)`;
}

/** Adds to the labelled addresses of these cards that they use DHCP, or says why there is no address. */
function completeCell(labels: readonly string[], nics: readonly GuestNic[], facts: GuestFacts): readonly string[] {
  const { config, selfReport } = facts;
  const hasGuestAnswered = selfReport?.live !== undefined;
  if (hasGuestAnswered) return labels.length > 0 ? labels : ['none (reported)'];
  // The guest has reported nothing, so only its configuration is left.
  if (nics.some(({ ip }) => ip === 'dhcp')) return [...labels, 'dhcp (configured)'];
  if (labels.length > 0) return labels;
  return [config !== undefined && isIsolated(config) ? NOT_SET : String(unreported(facts).cell)];
}
