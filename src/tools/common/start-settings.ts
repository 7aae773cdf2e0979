/** The settings that a start can fail on, although its log needn't name them. */

import { claimedDevices } from '../../pve/guests/claimed-devices.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { unique } from '../../util/collections/unique.ts';

const START_KEYS = {
  lxc: ['hookscript', 'unprivileged', 'features', 'ostype'],
  qemu: ['hookscript', 'args', 'cpu', 'machine', 'memory', 'hugepages', 'affinity', 'vga', 'vmstate'],
} as const;

/**
 * Returns the settings as `key: value`. The node's paths and devices come first, because they can change while the guest
 * doesn't.
 */
export function startSettings(config: GuestConfig): readonly string[] {
  const { type, values, disks, rawLines } = config;
  const hostDisks = disks.filter(({ volume }) => volume.startsWith('/') || volume === 'cdrom');
  const mountPoints = disks.filter(({ kind }) => kind === 'mount');
  const formatSettings = (keys: readonly string[]): readonly string[] =>
    unique(keys)
      .filter((key) => values.has(key))
      .map((key) => `${key}: ${values.get(key)}`);
  const isHook = ({ key }: { readonly key: string }): boolean => key.startsWith('lxc.hook');
  const hooksFirst = [...rawLines.filter(isHook), ...rawLines.filter((line) => !isHook(line))];
  return [
    ...formatSettings([...hostDisks, ...claimedDevices(config), ...mountPoints].map(({ key }) => key)),
    ...formatSettings(START_KEYS[type]),
    ...hooksFirst.map(({ key, value }) => `${key}: ${value}`),
  ];
}
