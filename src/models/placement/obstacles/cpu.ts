/**
 * Decides whether the processor of another node, the *target*, can run a VM. Take a VM with the CPU type `host`, and a target
 * with another model of processor. Live migration is then risky, while offline migration and recovery work. The reason reads
 * `different CPU (Intel Xeon E-2288G)`.
 *
 * A rule applies if its `when` returns a reason, and hinders only the moves that it names. A *recovery* is a start on another
 * node after the guest's own has failed.
 *
 * The tests get the VM's parsed configuration (`parsed`), all that was read of the cluster (`parsed.model`) and the target
 * (`host`).
 */

import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { LEVEL_FLAGS, type NodeCpu } from '../../../pve/nodes/read-node-cpu.ts';
import { describeIfAny, type Rule } from '../verdict.ts';
import { lacksFlag, requiredFlags } from './cpu-flags.ts';
import { cpuTypeOf, type GuestOnTarget, type ParsedGuest } from './parsed-guest.ts';

/** Types that need no more than their `requiredFlags`. */
const BASELINE_TYPE = /^(?:(?:kvm|qemu)(?:32|64)|x86-64-v2(?:-AES)?)$/;
const AMD_TYPE = /^(?:EPYC|Opteron|athlon|phenom)/;

/** Whether the CPU type gives a VM all that its node's processor can do. */
export function passesHostCpu(type: string): boolean {
  return type === 'host' || type === 'max';
}

/** Whether the nodes' processors must be read to judge this guest. Most VMs start on any, but can't move live between all. */
export function dependsOnCpu(config: GuestConfig, isMoving: boolean): boolean {
  return config.type === 'qemu' && (isMoving || needsSpecificCpu({ config }) || requiredFlags(config).length > 0);
}

/** Whether a VM's CPU type names a model or a level that only some processors run. */
export function needsSpecificCpu({ config }: Pick<ParsedGuest, 'config'>): boolean {
  const type = cpuTypeOf(config);
  return config.type === 'qemu' && !passesHostCpu(type) && !BASELINE_TYPE.test(type);
}

// For every VM: what a live migration needs.
export const CPU_RULES: readonly Rule<GuestOnTarget>[] = [
  {
    topic: 'CPU type',
    when: (onTarget) => (fitsHostCpu(onTarget) === false ? `different CPU (${targetModel(onTarget)})` : undefined),
    liveMigration: 'risky',
  },
  {
    topic: 'CPU type',
    when: (onTarget) => (fitsHostCpu(onTarget) === undefined ? unknownFitText(onTarget) : undefined),
    liveMigration: 'unknown',
  },
  { topic: 'CPU type', note: intelAmdChange },
];

/** For VMs whose CPU type names a model or a level, such as `EPYC` or `x86-64-v3`. */
export const CPU_TYPE_RULES: readonly Rule<GuestOnTarget>[] = [
  {
    topic: 'CPU type',
    when: (onTarget) => (fitsNamedType(onTarget) === false ? cannotRunText(onTarget) : undefined),
    anyMove: 'no',
  },
  {
    topic: 'CPU type',
    when: (onTarget) => (fitsNamedType(onTarget) === undefined ? unknownFitText(onTarget) : undefined),
    anyMove: 'unknown',
  },
];

/** For VMs that need certain flags, such as `aes` for `x86-64-v2-AES`. Firmware can switch one off in any model. */
export const CPU_FLAG_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'CPU type', when: missingFlags, anyMove: 'no' },
  { topic: 'CPU type', when: unreadFlags, anyMove: 'unknown' },
];

function missingFlags(onTarget: GuestOnTarget): string | undefined {
  const { target } = cpusOf(onTarget);
  const missing = onTarget.parsed.cpuFlags.filter((flag) => lacksFlag(target, flag));
  return describeIfAny(
    missing,
    () => `the processor of ${onTarget.host.node} lacks ${missing.join(' and ')}, which the VM's CPU needs`,
  );
}

function unreadFlags(onTarget: GuestOnTarget): string | undefined {
  return cpusOf(onTarget).target === undefined ? unknownFitText(onTarget) : undefined;
}

/** The processors of the guest's node and of the target; undefined if they weren't read. */
interface CpuPair {
  readonly source: NodeCpu | undefined;
  readonly target: NodeCpu | undefined;
}

function cpusOf({ parsed: { model, guest }, host }: GuestOnTarget): CpuPair {
  return { source: model.facts.cpus?.get(guest.node), target: model.facts.cpus?.get(host.node) };
}

/** Whether a VM that uses its host's CPU finds the same model on the target; undefined if unknown. Any other VM fits. */
function fitsHostCpu(onTarget: GuestOnTarget): boolean | undefined {
  if (!passesHostCpu(onTarget.parsed.cpuType)) return true;
  const { source, target } = cpusOf(onTarget);
  if (source?.model === undefined || target?.model === undefined) return undefined;
  return source.model === target.model;
}

function changesVendor({ source, target }: CpuPair): boolean {
  const vendors = [source, target].flatMap((cpu) => /Intel|AMD/.exec(cpu?.model ?? '')?.[0] ?? []);
  return new Set(vendors).size > 1;
}

/** Whether the target can run the VM's CPU type; undefined if unknown. */
function fitsNamedType(onTarget: GuestOnTarget): boolean | undefined {
  const type = onTarget.parsed.cpuType;
  const { source, target } = cpusOf(onTarget);
  if (target?.model === undefined) return undefined;
  // The target has the same model as the VM's own node, and the type isn't a pending change that has yet to be tried.
  const isProvenOnThisModel = source?.model === target.model && !onTarget.parsed.isNewCpuType;
  if (isProvenOnThisModel) return true;
  // A level, such as `x86-64-v3`, shows in one flag, such as `avx2`. If no flags are known, it can't be judged.
  const levelFlag = LEVEL_FLAGS.get(type);
  if (levelFlag !== undefined) return target.flags.size === 0 ? undefined : target.flags.has(levelFlag);
  if (AMD_TYPE.test(type) && /Intel/.test(target.model)) return false;
  if (source === undefined || source.flags.size === 0) return undefined;
  // A type that runs on the guest's node also runs on any processor with all of that node's features.
  return [...source.flags].every((flag) => target.flags.has(flag)) ? true : undefined;
}

function intelAmdChange(onTarget: GuestOnTarget): string | undefined {
  const { config, cpuType } = onTarget.parsed;
  const applies = config.type === 'qemu' && !passesHostCpu(cpuType) && changesVendor(cpusOf(onTarget));
  return applies ? "Proxmox VE doesn't guarantee live migration between Intel and AMD" : undefined;
}

/** For example, `not known whether pve2 can run CPU type EPYC`. */
function unknownFitText({ parsed, host }: GuestOnTarget): string {
  const what = passesHostCpu(parsed.cpuType) ? 'has the same CPU' : `can run CPU type ${parsed.cpuType}`;
  return `not known whether ${host.node} ${what}`;
}

function cannotRunText(onTarget: GuestOnTarget): string {
  return `the ${targetModel(onTarget)} of ${onTarget.host.node} can't run CPU type ${onTarget.parsed.cpuType}`;
}

/** The target's processor without trademarks and clock speed, such as `Intel Xeon E-2288G`. */
function targetModel(onTarget: GuestOnTarget): string {
  return (cpusOf(onTarget).target?.model ?? '')
    .replace(/\((?:R|TM)\)|\bCPU\b|@.*$|\b\d+-Core Processor\b/gi, '')
    .replace(/\s+/g, ' ')
    .trim();
}
