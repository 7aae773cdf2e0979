/**
 * Answers `list_guests list=nics`, which has a row for each network card.
 *
 * A *scan* reads the guests' configurations in order, until time runs out or `maxGuests` is reached. A card's guest is its
 * *owner*, and `fields=` can add the owner's columns, such as `os`. *Gaps* say what couldn't be read.
 */

import type { Answer } from '../../answer/answer.ts';
import { list, namedBy, table, text } from '../../answer/spec.ts';
import { counted } from '../../answer/units.ts';
import { mergeGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { type FieldRules, type Fields, resolveFields } from '../common/fields.ts';
import { namesWithVerb, opening } from '../common/first-lines.ts';
import { nicColumns, nicRow, rateNotes } from '../guests/config-rows.ts';
import { addressCellOfNic } from './address-values.ts';
import {
  collectGaps,
  foundSentences,
  guestsAfter,
  leadingFieldsOf,
  OWNER_ALIASES,
  pagedByGuest,
  type Selection,
} from './device-lists.ts';
import { vlanOf } from './device-values.ts';
import { moreOwnerColumns, ownerCells, ownerColumns } from './disk-rows.ts';
import type { Need } from './guest-cells.ts';
import { GUEST_FIELDS } from './guest-table.ts';
import type { GuestFacts } from './guest-value.ts';
import { withOwnerCells } from './owner-cells.ts';
import { factsReader } from './read-guest-facts.ts';
import { MAX_GUESTS, MAX_LIVE_QUERIED_GUESTS, scanGuests, withoutProgress } from './scan-guests.ts';
import { unreportedGaps } from './silent-guests.ts';

/** The table below redefines or reorders the columns that are taken out here. */
const { name: _name, ip: _ip, ip6: _ip6, gateway, gateway6, ...cardColumns } = nicColumns;

export const nicTable = namedBy(
  [['vmid', 'name'], 'nic'],
  table({
    ...ownerColumns,
    ...cardColumns,
    interface: text('its name inside a container'),
    ip: list('as configured; if named in fields=, also as reported'),
    gateway,
    gateway6,
    ...moreOwnerColumns,
  }),
);

/** What `fields=` accepts. `aliases` lists each column's other names, separated by spaces. */
export const NIC_FIELDS: FieldRules = {
  table: nicTable,
  owner: GUEST_FIELDS,
  aliases: {
    ...OWNER_ALIASES,
    nic: 'key net iface',
    model: 'nic_model',
    mac: 'mac_address macaddr hwaddr',
    vlan: 'tag vlan_id vlan_tag',
    ip: 'ip6 ipv4 ipv6 address ip_address',
    link: 'link_down',
  },
};

const CONFIGURED_ADDRESSES_NOTE = 'Addresses are as configured. With ip in fields=, running guests are asked for theirs.';

const FIREWALL_FLAG_NOTE =
  "firewall is the card's flag only. Without list=, fields=firewall shows whether each guest's firewall is on.";

export async function listNics(call: Call, selection: Selection, page: PageRequest): Promise<Answer> {
  const { inventory } = selection;
  const fields = resolveFields(NIC_FIELDS, page.fields);
  // Running guests are asked for their addresses only if `fields=` names `ip`.
  const asksForAddresses = fields.names.includes('ip');
  const needs: readonly Need[] = asksForAddresses ? ['config', 'vnets', 'interfaces'] : ['config', 'vnets'];
  const maxGuests = asksForAddresses ? MAX_LIVE_QUERIED_GUESTS : MAX_GUESTS;
  const readFacts = factsReader(withoutProgress(call), inventory, needs);
  const scan = await scanGuests(call, inventory, guestsAfter(selection, page), maxGuests, readFacts);

  const facts = [...scan.data.values()].filter((guestFacts) => guestFacts !== undefined);
  const rows = facts.flatMap((guestFacts) => nicRows(guestFacts, asksForAddresses));
  // In "Read 31 of 35 guests", a guest counts only if its configuration could be read.
  const configScan = { ...scan, data: new Map(facts.map(({ guest, config }) => [guest.vmid, config])) };
  const withOwners = await withOwnerCells(call, inventory, pagedByGuest(rows, scan), fields.ofOwner, page);
  const unplugged = rows.filter(({ link }) => link === 'disconnected').map(({ nic, vmid }) => `${nic} of ${vmid}`);
  return {
    keepsFields: true,
    leadingFields: leadingFieldsOf(fields),
    output: { nics: fields.table },
    ...opening([
      ...foundSentences(counted(rows.length, 'network card'), configScan, selection, page),
      unplugged.length > 0 && `${namesWithVerb(unplugged, 'is', 'are')} disconnected`,
    ]),
    sections: { nics: withOwners.section },
    gapsToHighlight: scan.gaps,
    gaps: mergeGaps(collectGaps(scan, selection), withOwners.gaps, asksForAddresses ? unreportedGaps(facts) : NO_GAPS),
    notes: [...nicNotes(rows, fields), ...withOwners.notes],
  };
}

function nicNotes(rows: ReturnType<typeof nicRows>, { names }: Fields): readonly string[] {
  const hasUsualColumns = names.length === 0;
  const isShown = (name: string): boolean => hasUsualColumns || names.includes(name);
  return [
    ...(hasUsualColumns ? [CONFIGURED_ADDRESSES_NOTE] : []),
    ...(isShown('firewall') && rows.some(({ firewall }) => firewall) ? [FIREWALL_FLAG_NOTE] : []),
    ...(isShown('rate') ? rateNotes(rows) : []),
  ];
}

function nicRows(facts: GuestFacts, asksForAddresses: boolean) {
  return (facts.config?.nics ?? []).map((nic, position) => ({
    ...nicRow(nic),
    ...ownerCells(facts.guest),
    // No column shows this. It orders the cards of one guest.
    position,
    interface: nic.name,
    link: nic.linkDown ? 'disconnected' : 'connected',
    vlan: vlanOf(nic, facts),
    ip: asksForAddresses || nic.ip !== undefined || nic.ip6 !== undefined ? addressCellOfNic(facts, nic) : undefined,
  }));
}
