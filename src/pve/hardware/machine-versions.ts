/** QEMU's machine versions, which decide whether a node can start a VM or take it over. */

import { listOf, textOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

export interface MachineVersion {
  readonly major: number;
  readonly minor: number;
  /** The N of `+pveN`, Proxmox's own revision; 0 if there is none. */
  readonly revision: number;
}

/** Parses `pc-q35-9.2+pve1`, also within a `machine` setting. Undefined for `q35` and `pc`, which stand for a node's newest. */
export function parseMachineVersion(machine: string | undefined): MachineVersion | undefined {
  const match = /\b(?:pc|pc-i440fx|pc-q35|virt)-(\d+)\.(\d+)(?:\.\d+)*(?:\+pve(\d+))?/.exec(machine ?? '');
  return match === null ? undefined : { major: Number(match[1]), minor: Number(match[2]), revision: Number(match[3] ?? 0) };
}

export function machineText({ major, minor, revision }: MachineVersion): string {
  return revision === 0 ? `${major}.${minor}` : `${major}.${minor}+pve${revision}`;
}

/**
 * Reads the machine versions that a node's installed QEMU offers. The node reads them from one file, and starts no program.
 *
 * Source: GET /nodes/{node}/capabilities/qemu/machines (any user).
 */
export async function readMachineVersions(call: Call, node: string): Promise<readonly MachineVersion[]> {
  const { data } = await call.get('/nodes/{node}/capabilities/qemu/machines', { node });
  const versions = listOf(data, 'machine types').flatMap((row) => parseMachineVersion(textOf(row['id'])) ?? []);
  return [...new Map(versions.map((version) => [machineText(version), version])).values()];
}

/** Says why a node that offers these versions can't run one. Undefined if it can, or if its list is empty. */
export function whyUnsupported(version: MachineVersion, offered: readonly MachineVersion[]): 'too new' | 'dropped' | undefined {
  if (offered.length === 0) return undefined;
  const compare = ({ major, minor }: MachineVersion): number => major - version.major || minor - version.minor;
  if (offered.every((other) => compare(other) < 0)) return 'too new';
  if (offered.every((other) => compare(other) > 0)) return 'dropped';
  // Releases before 8.4 list no revisions, although they have some.
  if (offered.every(({ revision }) => revision === 0)) return undefined;
  const revisions = offered.filter((other) => compare(other) === 0).map(({ revision }) => revision);
  return revisions.length > 0 && Math.max(...revisions) < version.revision ? 'too new' : undefined;
}
