import { boolOf, propertiesOf } from '../../api/lenient.ts';
import { atLeast, type Release } from '../../api/release.ts';
import type { Change } from '../../findings/finding.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { GuestDetail } from '../engine/guest-detail.ts';
import { adviseChange, type ChangeAdvice } from './change-advice.ts';

/** The first release whose updates bring `qm enroll-efi-keys` (qemu-server 8.4.6). */
const FIRST_RELEASE_TO_ENROL = '8.4';

const ENROL_KEYS: Change = {
  steps: ['ssh <node> qm enroll-efi-keys <vmid>'],
  risk: "First install the node's updates, as older versions lack this command or some of the certificates. Then suspend BitLocker, or it asks for its recovery key, and shut the VM down",
};

/**
 * Whether a VM has Secure Boot keys but not all of Microsoft's certificates of 2023. Those of 2011 expired from June 2026 on. Only
 * `2023k` marks the full set; `2023` and `2023w` lack the key exchange key.
 */
export function hasExpiredSecureBootKeys(config: GuestConfig): boolean {
  return hasSecureBootKeys(config) && !hasAllNewKeys(config.values.get('efidisk0'));
}

/** @param release undefined if it wasn't read */
export function enrolKeysAdvice(detail: GuestDetail, release: Release | undefined): ChangeAdvice {
  if (release !== undefined && !atLeast(release, FIRST_RELEASE_TO_ENROL))
    return { remark: `Proxmox VE can enrol the new certificates from ${FIRST_RELEASE_TO_ENROL} on, so upgrade the node first` };
  return adviseChange(detail, { action: 'set', key: 'efidisk0', isDoneBy: hasAllNewKeys }, { change: ENROL_KEYS });
}

function hasAllNewKeys(efiDisk: string | undefined): boolean {
  return propertiesOf(efiDisk, 'file').get('ms-cert') === '2023k';
}

/**
 * Whether a VM has pre-enrolled keys, which turn Secure Boot on. Whether it was turned off again in the firmware's menu
 * can't be read.
 */
export function hasSecureBootKeys(config: GuestConfig): boolean {
  const efiDisk = propertiesOf(config.values.get('efidisk0'), 'file');
  return config.values.get('bios') === 'ovmf' && boolOf(efiDisk.get('pre-enrolled-keys')) === true;
}
