/** Names a guest's operating system. */

import type { OsInfo } from './read-agent.ts';
import type { GuestConfig } from './read-guest-config.ts';

export interface GuestOs {
  /** Such as `Windows Server 2022 Standard`, or `Windows 11/2022/2025` if only the OS type is known. */
  readonly name: string;
  /** `reported` by the guest's agent, or `configured` as its OS type, which nothing checks against what is installed. */
  readonly source: 'reported' | 'configured';
}

/** Names for the values of `ostype`. A VM's value can stand for several releases, and a container's names its distribution. */
const NAMES: ReadonlyMap<string, string> = new Map([
  ['wxp', 'Windows XP'],
  ['w2k', 'Windows 2000'],
  ['w2k3', 'Windows 2003'],
  ['w2k8', 'Windows 2008'],
  ['wvista', 'Windows Vista'],
  ['win7', 'Windows 7/2008 R2'],
  ['win8', 'Windows 8/2012'],
  ['win10', 'Windows 10/2016/2019'],
  ['win11', 'Windows 11/2022/2025'],
  ['l24', 'Linux 2.4'],
  ['l26', 'Linux'],
  ['solaris', 'Solaris'],
  ['alpine', 'Alpine Linux'],
  ['archlinux', 'Arch Linux'],
  ['centos', 'CentOS/Rocky/AlmaLinux'],
  ['debian', 'Debian Linux'],
  ['devuan', 'Devuan Linux'],
  ['fedora', 'Fedora Linux'],
  ['gentoo', 'Gentoo Linux'],
  ['nixos', 'NixOS Linux'],
  ['opensuse', 'openSUSE Linux'],
  ['ubuntu', 'Ubuntu Linux'],
  ['unmanaged', 'Linux'],
]);

/**
 * Returns the OS that the agent reports, or else the configured OS type, or undefined. A type without a name in the table,
 * such as `other`, is returned as it is.
 */
export function guestOs(config: GuestConfig | undefined, reported?: OsInfo): GuestOs | undefined {
  if (reported?.name !== undefined) return { name: reported.name, source: 'reported' };
  const type = config?.values.get('ostype');
  return type === undefined ? undefined : { name: NAMES.get(type) ?? type, source: 'configured' };
}
