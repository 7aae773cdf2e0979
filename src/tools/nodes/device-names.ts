import type { ClaimedDevice } from '../../pve/guests/claimed-devices.ts';
import { type PciDevice, pciDevicesAt, type UsbDevice } from '../../pve/hardware/read-hardware.ts';
import type { MappingEntry } from '../../pve/nodes/read-mappings.ts';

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
export function deviceName({ key, device, mapping }: ClaimedDevice, node: string, known: KnownDevices): string | undefined {
  const entries = known.mappings.filter((m) => m.id === mapping && m.node === node);
  const named = mapping === undefined ? [device.split(',')[0] ?? ''] : entries.flatMap((m) => m.path ?? m.ids ?? []);
  const found = key.startsWith('hostpci')
    ? named.flatMap((path) => pciDevicesAt(path, known.pci)[0]?.[0] ?? []).map((d) => [d.vendor, d.device])
    : key.startsWith('usb')
      ? named
          .flatMap((host) => known.usb.find((d) => [d.port, d.ids].includes(host.replace(/^host=/, ''))) ?? [])
          .map((d) => [d.vendor, d.product])
      : [];
  const names = found.map((parts) => parts.filter((part) => part !== undefined).join(' '));
  if (names.length > 0) return [...new Set(names)].join(', ');
  // Report "not found" only if the guest uses a raw PCI address and the node's PCI devices are known.
  return key.startsWith('hostpci') && mapping === undefined && known.pci.length > 0
    ? `not found on ${node}`
    : entries[0]?.comment;
}
