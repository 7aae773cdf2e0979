/** The processor flags without which QEMU refuses to start a VM. */

import { propertiesOf } from '../../../api/lenient.ts';
import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { isActive } from '../../../pve/inventory/guest-state.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import type { NodeCpu } from '../../../pve/nodes/read-node-cpu.ts';
import { unique } from '../../../util/collections/unique.ts';
import type { Model } from '../model.ts';

/** What each level needs besides the flag that `cpu.ts` tells the higher ones by. All but plain v2 include AES. */
const FLAGS_OF_LEVEL: ReadonlyMap<string, readonly string[]> = new Map([
  ['x86-64-v2', ['sse4_2']],
  ['x86-64-v2-AES', ['sse4_2', 'aes']],
  ['x86-64-v3', ['aes']],
  ['x86-64-v4', ['aes']],
]);

/** The flags that a VM can add, with their names in Linux. KVM can offer the others although Linux doesn't list them. */
const LINUX_NAMES: ReadonlyMap<string, string> = new Map([
  ['+aes', 'aes'],
  ['+md-clear', 'md_clear'],
  ['+pcid', 'pcid'],
  ['+pdpe1gb', 'pdpe1gb'],
]);

/**
 * Returns the flags as Linux names them. Proxmox VE enforces none for the type `host`, or without KVM.
 *
 * Limit: of the flags that a VM adds, only those in `LINUX_NAMES` count. The flags of a custom CPU model don't count at all.
 */
export function requiredFlags({ values }: GuestConfig): readonly string[] {
  const cpu = propertiesOf(values.get('cpu'), 'cputype');
  const type = cpu.get('cputype') ?? '';
  if (type === 'host' || values.get('kvm') === '0') return [];
  const switches = cpu.get('flags')?.split(';') ?? [];
  const ofLevel = (FLAGS_OF_LEVEL.get(type) ?? []).filter((flag) => !switches.includes(`-${flag}`));
  return unique([...ofLevel, ...switches.flatMap((flag) => LINUX_NAMES.get(flag) ?? [])]);
}

/**
 * Whether a processor is known to lack a flag. Every x86 processor has sse2, so a list without it says nothing.
 *
 * Limit: a node whose status lists no flags is therefore taken to have all that a VM needs.
 */
export function lacksFlag(cpu: NodeCpu | undefined, flag: string): boolean {
  return cpu?.flags.has('sse2') === true && !cpu.flags.has(flag);
}

/** Returns the required flags, apart from those that the VM runs without now, as it can if its `args` replace the CPU. */
export function flagsToFind({ facts }: Model, guest: Guest, config: GuestConfig): readonly string[] {
  const required = requiredFlags(config);
  if (required.length === 0 || !isActive(guest)) return required;
  const running = facts.configs?.get(guest.vmid) ?? config;
  const runsWithout = (flag: string) => lacksFlag(facts.cpus?.get(guest.node), flag) && requiredFlags(running).includes(flag);
  return required.filter((flag) => !runsWithout(flag));
}
