/**
 * Makes the values of columns of `list_guests` that are about a guest's network cards and disks. For VM 100, `vlan` is `20`, and
 * `disks` begins with `scsi0: local-lvm 32 GiB`.
 *
 * A value has the `cell` that is shown, and what a condition of `where=` searches: its `items`, and perhaps `lines`, the full
 * texts behind them. `UNSET` means that the guest hasn't set it, and `unknown` or `unread` that this can't be told.
 */

import { formatBytes, totalSize } from '../../answer/units.ts';
import { coverageOf } from '../../api/reading.ts';
import { type GuestDisk, isIsoImage } from '../../pve/guests/guest-disks.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { unique } from '../../util/collections/unique.ts';
import { type GuestFacts, type GuestValue, known, knownList, NOT_SET, UNKNOWN, UNSET, unknown, unread } from './guest-value.ts';

/** Returns the card's VLAN tag or its VNet's: a VNet tags the traffic of its cards, which then have no tag of their own. */
export function vlanOf({ vlan, bridge }: GuestNic, { vnets }: GuestFacts): number | undefined {
  return vlan ?? vnets?.data.find(({ vnet }) => vnet === bridge)?.vlan;
}

/**
 * Lists each card's VLAN, as in `20` or `not set (trunks 10;20-30)`.
 *
 * Limit: a card that has only trunks has no VLAN of its own, so `vlan=none` finds it.
 */
export function vlansOf({ nics }: GuestConfig, facts: GuestFacts): GuestValue {
  if (nics.length === 0) return UNSET;
  const cell = nics.map((nic) => `${vlanOf(nic, facts) ?? NOT_SET}${nic.trunks ? ` (trunks ${nic.trunks})` : ''}`);
  const vlans = nics.map((nic) => vlanOf(nic, facts));
  const trunks = nics.flatMap((nic) => nic.trunks?.split(';') ?? []);
  const mayLackVnet = facts.vnets !== undefined && coverageOf(facts.vnets) !== 'complete';
  const mayHaveUnknownVlan = mayLackVnet && vlans.includes(undefined);
  if (!mayHaveUnknownVlan) return { cell, items: vlans, trunks };
  // A card has no tag, but may get one from a VNet that couldn't be read.
  const knownVlans = vlans.filter((vlan) => vlan !== undefined);
  return { cell, items: knownVlans, trunks, whyUnknown: "its VNet couldn't be read", mayBeUnset: true };
}

/** A card with two gateways shows only that of IPv4. A condition finds the other too. */
export function gatewaysOf({ nics }: GuestConfig): GuestValue {
  const gateways = knownList(nics.map(({ gateway, gateway6 }) => gateway ?? gateway6));
  return { ...gateways, lines: nics.flatMap(({ gateway6 }) => gateway6 ?? []) };
}

/** Shows the firewall's state in words. A condition goes by `on` or `off`, and is undecided if that couldn't be read. */
export function firewallOf(_: GuestConfig, facts: GuestFacts): GuestValue {
  const { state = UNKNOWN, isOn } = facts.firewall ?? {};
  if (isOn === undefined) return { ...unread(facts), cell: state };
  return { cell: state, items: [isOn ? 'on' : 'off'], isOn };
}

/** Whether a volume is the guest's own, and takes up space. */
export function holdsData(disk: GuestDisk): boolean {
  return !['cdrom', 'cloud-init', 'bind'].includes(disk.kind) && !isIsoImage(disk);
}

/**
 * Lists the disks, as in `scsi0: local-lvm 32 GiB`. A condition also searches bind mounts and cloud-init drives. It skips CD
 * drives, or `disks~virtio` would find virtio-win.iso.
 */
export function disksOf({ disks, values }: GuestConfig): GuestValue {
  const dataDisks = disks.filter(holdsData);
  const otherMounts = disks.filter(({ kind }) => kind === 'bind' || kind === 'cloud-init');
  const lines = [
    ...dataDisks.map(({ key }) => `${key}: ${values.get(key)}`),
    // Without its key, so that `disks~ide` doesn't find a cloud-init drive.
    ...otherMounts.flatMap(({ key }) => values.get(key) ?? []),
  ];
  return { ...knownList(dataDisks.map(diskText)), lines };
}

function diskText({ key, storage, volume, size }: GuestDisk): string {
  return `${key}: ${storage ?? volume}${size === undefined ? '' : ` ${formatBytes(size)}`}`;
}

export function imagesOf({ disks, values }: GuestConfig): GuestValue {
  const images = disks.filter(isIsoImage);
  return { ...knownList(images.map(({ volume }) => volume)), lines: images.flatMap(({ key }) => values.get(key) ?? []) };
}

/**
 * Sums the sizes of the disks in use, so not `unused0` or `vmstate`. If one has no size, the value is unknown and its
 * cell empty, because a partial sum would pass for the total. An EFI or TPM disk without a size counts as 0.
 */
export function diskSizeOf(facts: GuestFacts): GuestValue {
  if (facts.config === undefined) return { ...unread(facts), cell: undefined };
  const inUse = facts.config.disks.filter((disk) => holdsData(disk) && disk.kind !== 'unused' && disk.kind !== 'state');
  const mustHaveSize = inUse.filter(({ kind }) => kind !== 'efi' && kind !== 'tpm');
  const isUnknown = mustHaveSize.some(({ size }) => !size);
  return isUnknown ? { ...unknown('a disk has no size'), cell: undefined } : known(totalSize(inUse));
}

/** The storage types that name the base in a linked clone's volume, or have no linked clones. LVM-thin and btrfs do neither. */
const TYPES_SHOWING_CLONES = /^(?:dir|nfs|cifs|glusterfs|cephfs|zfspool|zfs|rbd|lvm|iscsi|iscsidirect|nvmeof)$/;

/** Returns the template of a linked clone. If no disk names one, the cell may be `unknown (lvmthin doesn't show it)`. */
export function templateOf({ disks }: GuestConfig, { inventory }: GuestFacts): GuestValue {
  const templates = unique(disks.flatMap(({ cloneOf }) => cloneOf ?? []));
  if (templates.length > 0) return { cell: templates.join(', '), items: templates };
  const plugins = disks
    .filter(holdsData)
    .flatMap(({ storage }) => storage ?? [])
    .map((id) => inventory.storages.find(({ storage }) => storage === id)?.plugin ?? `storage ${id}`);
  const inconclusiveType = plugins.find((plugin) => !TYPES_SHOWING_CLONES.test(plugin));
  if (inconclusiveType === undefined) return UNSET;
  const why = `${inconclusiveType} doesn't show it`;
  return unknown(why, `${UNKNOWN} (${why})`);
}
