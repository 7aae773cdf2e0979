import { type ClaimedDevice, hostAddressOf } from '../../pve/guests/claimed-devices.ts';
import { type PciDevice, pciDevicesAt, type UsbDevice } from '../../pve/hardware/read-hardware.ts';
import type { MappingEntry } from '../../pve/nodes/read-mappings.ts';
import { unique } from '../../util/collections/unique.ts';

/** The known devices on a guest's node. */
export interface KnownDevices {
  readonly pci: readonly PciDevice[];
  readonly usb: readonly UsbDevice[];
  readonly mappings: readonly MappingEntry[];
}

/**
 * Looks up a passed-through device by address, vendor/product id or mapping and returns its name, e.g. `NVIDIA Corporation AD102
 * [GeForce RTX 4090]`. Falls back to `not found on pve1`, the mapping's comment, or undefined.
 */
export function deviceName(claim: ClaimedDevice, node: string, known: KnownDevices): string | undefined {
  const { key, mapping } = claim;
  const entries = known.mappings.filter((m) => m.id === mapping && m.node === node);
  const addresses = mapping === undefined ? [hostAddressOf(claim)] : entries.flatMap((entry) => entry.path ?? entry.ids ?? []);
  const names = addresses.flatMap((address) => lookUpName(key, address, known) ?? []);
  if (names.length > 0) return unique(names).join(', ');
  const isRawPciAddress = key.startsWith('hostpci') && mapping === undefined;
  return isRawPciAddress && known.pci.length > 0 ? `not found on ${node}` : entries[0]?.comment;
}

/** @param key the key in the guest's configuration, such as `hostpci0` or `usb1` */
function lookUpName(key: string, address: string, known: KnownDevices): string | undefined {
  if (key.startsWith('hostpci')) {
    const pci = pciDevicesAt(address, known.pci)[0]?.[0];
    return pci && joinKnownParts(pci.vendor, pci.device);
  }
  if (!key.startsWith('usb')) return undefined;
  const usb = known.usb.find(({ port, ids }) => port === address || ids === address);
  return usb && joinKnownParts(usb.vendor, usb.product);
}

function joinKnownParts(...parts: readonly (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined).join(' ');
}
