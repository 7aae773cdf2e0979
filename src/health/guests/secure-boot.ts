import { boolOf, propertiesOf } from '../../api/lenient.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';

/**
 * Whether a VM has Secure Boot keys but not all of Microsoft's certificates of 2023. Those of 2011 expired from June 2026 on. Only
 * `2023k` marks the full set; `2023` and `2023w` lack the key exchange key.
 */
export function hasExpiredSecureBootKeys(config: GuestConfig): boolean {
  return hasSecureBootKeys(config) && efiDiskOf(config).get('ms-cert') !== '2023k';
}

/**
 * Whether a VM has pre-enrolled keys, which turn Secure Boot on. Whether it was turned off again in the firmware's menu
 * can't be read.
 */
export function hasSecureBootKeys(config: GuestConfig): boolean {
  return config.values.get('bios') === 'ovmf' && boolOf(efiDiskOf(config).get('pre-enrolled-keys')) === true;
}

function efiDiskOf({ values }: GuestConfig): ReadonlyMap<string, string> {
  return propertiesOf(values.get('efidisk0'), 'file');
}
