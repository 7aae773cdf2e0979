import { byText, propertiesOf } from '../../api/lenient.ts';
import type { GuestConfig } from './read-guest-config.ts';

/** A host device or directory that a guest uses. */
export interface ClaimedDevice {
  /** The configuration key, such as `hostpci0`. */
  readonly key: string;
  /** As in the configuration: `mapping=gpu-a`, `host=10c4:ea60`, `/dev/ttyUSB0`. */
  readonly device: string;
  /** Name of the device's cluster-wide resource mapping, if any. */
  readonly mapping: string | undefined;
}

const DEVICE_PROPERTY = /^(?:host|mapping|dirid|path)=/;

export function claimedDevices(config: GuestConfig): readonly ClaimedDevice[] {
  const pattern = config.type === 'qemu' ? /^(?:hostpci|usb|virtiofs|parallel|serial)\d+$/ : /^dev\d+$/;
  // Serial sockets and USB redirected through SPICE use no host device.
  const isVirtual = (device: string): boolean => device === 'socket' || /^(?:host=)?spice\b/.test(device);
  const settings = [...config.values].filter(([key, device]) => pattern.test(key) && !isVirtual(device));
  const claims = settings.map(([key, device]) => ({ key, device, mapping: mappingOf(device, key) }));
  return claims.sort((a, b) => byText(a.key, b.key));
}

/** Returns the address of a PCI or USB device that has no mapping. `01:00,pcie=1` and `pcie=1,host=01:00` both give `01:00`. */
export function hostAddressOf({ device }: ClaimedDevice): string {
  return propertiesOf(device, 'host').get('host') ?? '';
}

/** Returns the part of a setting that names the device, without its options. `pcie=1,host=01:00` gives `host=01:00`. */
export function withoutOptions({ device }: ClaimedDevice): string {
  const parts = device.split(',');
  return parts.find((part) => !part.includes('=') || DEVICE_PROPERTY.test(part)) ?? parts[0] ?? '';
}

/** The disks and folders of its node that a guest uses directly, not through a storage. */
export function hostPaths({ disks, rawLines }: GuestConfig): readonly ClaimedDevice[] {
  const volumes = disks.filter(({ volume }) => volume.startsWith('/')).map(({ key, volume }) => ({ key, device: volume }));
  // The first word of a mount entry is the path on the node, unless it names a virtual file system such as tmpfs.
  const entries = rawLines.flatMap(({ key, value }) =>
    key === 'lxc.mount.entry' && value.startsWith('/') ? [{ key, device: value.replace(/\s.*/, '') }] : [],
  );
  return [...volumes, ...entries].map((path) => ({ ...path, mapping: undefined }));
}

/**
 * Returns the resource mapping that a device uses. For virtiofs, the mapping id may come first without a key, as in
 * `shares,cache=auto`.
 */
function mappingOf(device: string, key: string): string | undefined {
  const named = /(?:^|,)(?:mapping|dirid)=([^,]+)/.exec(device)?.[1];
  if (named !== undefined || !key.startsWith('virtiofs')) return named;
  return /^[^,=]+(?=,|$)/.exec(device)?.[0];
}
