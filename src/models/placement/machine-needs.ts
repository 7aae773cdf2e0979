/** Which machine version a VM needs for a start, and which nodes may lack it, judging by their releases. */

import { propertiesOf } from '../../api/lenient.ts';
import { atLeast, parseRelease, type Release } from '../../api/release.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type MachineVersion, parseMachineVersion, whyUnsupported } from '../../pve/hardware/machine-versions.ts';
import type { MachineFacts } from './model.ts';

export interface MachinePin extends MachineVersion {
  /** True if the configuration names no version, and Proxmox VE chooses this one. */
  readonly isImplicit: boolean;
}

const OLD_WINDOWS_PIN: MachinePin = { major: 5, minor: 1, revision: 0, isImplicit: true };

/**
 * Returns the version that a VM starts with on every node; undefined if it takes what the node has. A hibernated VM resumes
 * with the version that it ran with. Windows without a version gets 5.1, unless it was created with QEMU 9.1 or later: it then
 * gets that QEMU's version, or the newest of a node that is older.
 */
export function machinePinOf({ type, values }: GuestConfig): MachinePin | undefined {
  if (type !== 'qemu') return undefined;
  const named = parseMachineVersion(values.get('runningmachine')) ?? parseMachineVersion(values.get('machine'));
  if (named !== undefined) return { ...named, isImplicit: false };
  if (values.get('ostype')?.startsWith('w') !== true) return undefined;
  const createdWith = parseRelease(propertiesOf(values.get('meta')).get('creation-qemu') ?? '');
  return createdWith !== undefined && atLeast(createdWith, '9.1') ? undefined : OLD_WINDOWS_PIN;
}

/**
 * Whether an update within this release may have dropped a version. Proxmox VE 9 keeps those from 6.0 on, and each major
 * release gives up two more years. Windows' implicit 5.1 lasts until QEMU 11.1, which comes after 9.2.
 */
export function mayBeDropped(pin: MachinePin, release: Release): boolean {
  if (pin.isImplicit) return atLeast(release, '9.3');
  const oldestKept = 6 + 2 * (release.major - 9);
  return pin.major < oldestKept;
}

/** Whether a version may be newer than a node's QEMU. Proxmox VE 9 began with 10.0, and each major release is two years on. */
export function mayBeTooNew({ major, minor, revision, isImplicit }: MachinePin, release: Release | undefined): boolean {
  if (isImplicit) return false;
  if (release === undefined) return true;
  const firstMajor = 10 + 2 * (release.major - 9);
  return major === firstMajor ? minor > 0 || revision > 0 : major > firstMajor;
}

/** Whether a node may have an older QEMU than another. Updates within a release bring new ones, so the patch level counts. */
export function mayLagBehind(release: Release | undefined, other: Release | undefined): boolean {
  return release === undefined || other === undefined || !atLeast(release, other.text);
}

/** Like {@link mayLagBehind}, but ignores the patch level, which seldom changes QEMU. */
export function mayLagByRelease(release: Release | undefined, other: Release | undefined): boolean {
  return mayLagBehind(release, other && { ...other, text: `${other.major}.${other.minor}` });
}

/** Whether a VM on the source may run with a version that the target is known to lack. */
export function mayOfferMore(offered: MachineFacts['offered'], source: string, target: string): boolean {
  const onTarget = offered.get(target) ?? [];
  if (onTarget.length === 0) return false;
  return offered.get(source)?.some((version) => whyUnsupported(version, onTarget) === 'too new') ?? true;
}
