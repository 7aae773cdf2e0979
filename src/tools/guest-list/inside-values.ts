/**
 * Fills the columns of `list_guests` that show what is inside a guest: `ip`, `os`, `kernel`, `hostname` and `agent`. What a
 * running guest *reports* (`selfReport`) comes first. Otherwise its configuration may give a part of the answer:
 *
 *     guest                  ip                              os
 *     100, with an agent     192.0.2.10/24 (reported), ...   Debian GNU/Linux 13 (trixie) (reported)
 *     101, without one       unknown (no agent)              Linux (configured)
 *
 * Each value has the `cell` that is shown, and the `items` that a condition of `where=` compares. `whyUnknown` is set if there
 * may be more to it. `matches` decides about a text that is none of the items, and returns undefined if it can't tell.
 */

import { isIP } from 'node:net';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { certainNameOf, confirms, guestOs, rulesOut } from '../../pve/guests/guest-os.ts';
import { agentEnabled, type GuestConfig } from '../../pve/guests/read-guest-config.ts';
import {
  assembleNetwork,
  hasOnlyInternalAddresses,
  hasUnknownAddresses,
  ipOf,
  isIsolated,
} from '../../pve/guests/read-guest-network.ts';
import { type Family, isWithin, withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
import { type GuestFacts, type GuestValue, known, NOT_SET, UNKNOWN, UNSET, unknown, unread } from './guest-value.ts';

/** The value of a guest that didn't report it: `unknown (stopped)`, or just `unknown` if no reason is known. */
function unreported(facts: GuestFacts): GuestValue {
  const why = facts.selfReport?.why;
  if (why === undefined) return unread(facts);
  const hasUnreadConfig = facts.config === undefined;
  return { ...(hasUnreadConfig ? unread(facts) : unknown(why)), cell: `${UNKNOWN} (${why})` };
}

/**
 * Lists a guest's addresses, each marked as reported or configured.
 *
 * @param nic only the addresses of this network card
 */
export function addressCellOf(facts: GuestFacts, nic?: GuestNic): readonly string[] {
  const { config, selfReport } = facts;
  const network = assembleNetwork(config?.nics, selfReport?.live);
  const { addresses, nics, nicsKnown } = network;
  const labelledAddresses = addresses
    .filter((address) => nic === undefined || address.nic === nic.key)
    .map(({ address, source, nic: key, interface: name }) => {
      if (source === 'config') return `${address} (configured)`;
      // The address is on none of the configured cards: `172.17.0.1/16 (reported on docker0)`.
      const isCreatedInGuest = nicsKnown && key === undefined;
      return isCreatedInGuest ? `${address} (reported on ${name})` : `${address} (reported)`;
    });
  if (nic === undefined && hasOnlyInternalAddresses(network)) return ['none on its cards (reported)', ...labelledAddresses];
  const hasGuestAnswered = selfReport?.live !== undefined;
  if (hasGuestAnswered) return labelledAddresses.length > 0 ? labelledAddresses : ['none (reported)'];
  // The guest has reported nothing, so only its configuration is left.
  const usesDhcp = (nic === undefined ? nics : [nic]).some(({ ip }) => ip === 'dhcp');
  if (usesDhcp) return [...labelledAddresses, 'dhcp (configured)'];
  if (labelledAddresses.length > 0) return labelledAddresses;
  // An *isolated* guest has neither a card nor a host device, and so can't have an address.
  return [config !== undefined && isIsolated(config) ? NOT_SET : String(unreported(facts).cell)];
}

/**
 * Returns the value of `ip`. A condition can name one of the guest's addresses, or a subnet. It can rule the guest out only if
 * all its addresses are known.
 *
 * @param family 4 or 6, for only the IPv4 or the IPv6 addresses
 */
export function addressesOf(facts: GuestFacts, family?: Family): GuestValue {
  const { config, selfReport } = facts;
  const network = assembleNetwork(config?.nics, selfReport?.live);
  const isOfFamily = (address: string): boolean => family === undefined || isIP(ipOf(address)) === family;
  const addresses = network.addresses.filter(({ address }) => isOfFamily(address));
  const ips = addresses.map(({ address }) => withoutPrefixLength(address));
  const automaticMethods = listAutomaticMethods(network.nics, family);

  const hasGuestAnswered = selfReport?.live !== undefined;
  const hasAddresses = network.addresses.length > 0;
  const areAllConfigured = config !== undefined && (hasAddresses ? !hasUnknownAddresses(config) : isIsolated(config));
  // A card with a static IPv4 address may still get an IPv6 address from the network.
  const isFamilyAutomatic = family !== undefined && automaticMethods.length > 0;
  const areAllKnown = hasGuestAnswered || (areAllConfigured && !isFamilyAutomatic);
  return {
    cell: addressCellOf(facts),
    items: ips.length === 0 && areAllKnown ? UNSET.items : ips,
    // `ip=dhcp` finds a card that uses DHCP, and `ip=none` a guest whose only addresses are on interfaces such as docker0.
    synonyms: [...automaticMethods, ...(hasOnlyInternalAddresses({ ...network, addresses }) ? UNSET.items : [])],
    whyUnknown: areAllKnown ? undefined : unreported(facts).whyUnknown,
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

/**
 * Returns the value of `os`. A configured OS type says little: `Linux` rules out `os~windows`, but leaves `os~centos` open.
 *
 * Limit: `os=unknown` therefore also finds the guests whose OS type is only configured.
 */
export function osOf(config: GuestConfig, facts: GuestFacts): GuestValue {
  const os = guestOs(config, facts.selfReport?.os);
  const whyUnknown = config.type === 'lxc' ? 'containers report none' : unreported(facts).whyUnknown;
  if (os === undefined) return { cell: NOT_SET, items: [], whyUnknown };
  const cell = `${os.name} (${os.source})`;
  if (os.source === 'reported') return { cell, items: [os.name], matches: (wanted) => confirms(os, wanted) };
  return {
    cell,
    items: [os.name],
    certainItems: [certainNameOf(os)],
    whyUnknown,
    matches(wanted) {
      // The cell is also the name of the guest's group in `by=os`.
      if (confirms(os, wanted) || wanted === cell.toLowerCase()) return true;
      return rulesOut(os, wanted) ? false : undefined;
    },
  };
}

function agentValue(facts: GuestFacts, reported: string | undefined): GuestValue {
  return reported === undefined ? unreported(facts) : known(reported);
}

export function kernelOf(_: GuestConfig, facts: GuestFacts): GuestValue {
  return agentValue(facts, facts.selfReport?.os?.kernel);
}

export function hostNameOf(config: GuestConfig, facts: GuestFacts): GuestValue {
  return config.type === 'lxc' ? known(config.values.get('hostname')) : agentValue(facts, facts.selfReport?.hostName);
}

/** Returns the value of `agent`. `isOn` is what `agent=yes` and `agent=no` compare. */
export function agentOf({ values }: GuestConfig, facts: GuestFacts): GuestValue {
  const { guest, selfReport } = facts;
  if (!values.has('agent')) return { ...UNSET, isOn: false };
  if (!agentEnabled(values.get('agent'))) return { ...known('disabled'), isOn: false };
  if (selfReport?.responds !== undefined) return { ...known(selfReport.responds ? 'responding' : 'not responding'), isOn: true };
  // The agent is enabled, but nothing shows whether it responds: `enabled (stopped)`.
  const enabled = { cell: `enabled (${selfReport?.why ?? 'state unknown'})`, items: ['enabled'], isOn: true };
  const mayRespond = guest.status === 'running' || guest.status === 'unknown';
  if (!mayRespond) return enabled;
  return {
    ...enabled,
    whyUnknown: unreported(facts).whyUnknown,
    matches: (wanted) => (wanted.includes('respond') ? undefined : false),
  };
}
