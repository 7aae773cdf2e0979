/**
 * Decides whether the processor of another node, the *target*, can run a VM. Take a VM with the CPU type `host`, and a target
 * with another model of processor. Live migration is then risky, while offline migration and recovery work. The reason reads
 * `different CPU (Intel Xeon E-2288G)`.
 *
 * A rule applies if its `when` returns a reason, and hinders only the moves that it names. A *recovery* is a start on another
 * node after the guest's own has failed.
 *
 * Below, `parsed` is the VM with its parsed configuration, `model` holds all that was read of the cluster, and `host` is the
 * target.
 */

import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { LEVEL_FLAGS, type NodeCpu } from '../../../pve/nodes/read-node-cpu.ts';
import { describeIfAny, type Rule } from '../verdict.ts';
import { lacksFlag, requiredFlags } from './cpu-flags.ts';
import { cpuTypeOf, type GuestOnTarget, type ParsedGuest } from './parsed-guest.ts';

/** Generic CPU types, which run on any processor that has the flags they require. */
const BASELINE_TYPE = /^(?:(?:kvm|qemu)(?:32|64)|x86-64-v2(?:-AES)?)$/;
const AMD_TYPE = /^(?:EPYC|Opteron|athlon|phenom)/;

/** Whether the CPU type gives a VM all that its node's processor can do. */
export function passesHostCpu(type: string): boolean {
  return type === 'host' || type === 'max';
}

/** Whether the nodes' processors must be read to judge this guest. A VM that is to move needs that for its live migration. */
export function dependsOnCpu(config: GuestConfig, isMoving: boolean): boolean {
  return config.type === 'qemu' && (isMoving || needsSpecificCpu({ config }) || requiredFlags(config).length > 0);
}

/** Whether a VM's CPU type names a model or a level that only some processors run. */
export function needsSpecificCpu({ config }: Pick<ParsedGuest, 'config'>): boolean {
  const type = cpuTypeOf(config);
  return config.type === 'qemu' && !passesHostCpu(type) && !BASELINE_TYPE.test(type);
}

/** For every VM: what a live migration needs. */
export const CPU_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'CPU type', when: differentHostCpu, liveMigration: 'risky' },
  { topic: 'CPU type', when: unreadHostCpu, liveMigration: 'unknown' },
  { topic: 'CPU type', note: intelAmdChange },
];

/** For VMs whose CPU type names a model or a level, such as `EPYC` or `x86-64-v3`. */
export const CPU_TYPE_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'CPU type', when: cannotRunType, anyMove: 'no' },
  { topic: 'CPU type', when: mayNotRunType, anyMove: 'unknown' },
];

/** For VMs that need certain flags, such as `aes` for `x86-64-v2-AES`. Firmware can switch one off in any model. */
export const CPU_FLAG_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'CPU type', when: missingFlags, anyMove: 'no' },
  { topic: 'CPU type', when: unreadFlags, anyMove: 'unknown' },
];

/** The processors of the guest's node and of the target; undefined if they weren't read. */
interface CpuPair {
  readonly source: NodeCpu | undefined;
  readonly target: NodeCpu | undefined;
}

function cpusOf({ parsed: { model, guest }, host }: GuestOnTarget): CpuPair {
  return { source: model.facts.cpus?.get(guest.node), target: model.facts.cpus?.get(host.node) };
}

function differentHostCpu(onTarget: GuestOnTarget): string | undefined {
  const applies = passesHostCpu(onTarget.parsed.cpuType) && compareModels(cpusOf(onTarget)) === 'different';
  return applies ? `different CPU (${targetModel(onTarget)})` : undefined;
}

function unreadHostCpu(onTarget: GuestOnTarget): string | undefined {
  const applies = passesHostCpu(onTarget.parsed.cpuType) && compareModels(cpusOf(onTarget)) === 'unknown';
  return applies ? unknownFitText(onTarget) : undefined;
}

function compareModels({ source, target }: CpuPair): 'same' | 'different' | 'unknown' {
  if (source?.model === undefined || target?.model === undefined) return 'unknown';
  return source.model === target.model ? 'same' : 'different';
}

function intelAmdChange(onTarget: GuestOnTarget): string | undefined {
  const { config, cpuType } = onTarget.parsed;
  const applies = config.type === 'qemu' && !passesHostCpu(cpuType) && changesVendor(cpusOf(onTarget));
  return applies ? "Proxmox VE doesn't guarantee live migration between Intel and AMD" : undefined;
}

function changesVendor({ source, target }: CpuPair): boolean {
  const vendors = [source, target].flatMap((cpu) => /Intel|AMD/.exec(cpu?.model ?? '')?.[0] ?? []);
  return new Set(vendors).size > 1;
}

function cannotRunType(onTarget: GuestOnTarget): string | undefined {
  if (targetRunsType(onTarget) !== 'no') return undefined;
  return `the ${targetModel(onTarget)} of ${onTarget.host.node} can't run CPU type ${onTarget.parsed.cpuType}`;
}

function mayNotRunType(onTarget: GuestOnTarget): string | undefined {
  return targetRunsType(onTarget) === 'unknown' ? unknownFitText(onTarget) : undefined;
}

/** Whether the target can run the VM's CPU type, which names a level or a model. */
function targetRunsType(onTarget: GuestOnTarget): 'yes' | 'no' | 'unknown' {
  const { cpuType, isNewCpuType: isTypePending } = onTarget.parsed;
  const { source, target } = cpusOf(onTarget);
  if (target?.model === undefined) return 'unknown';
  // The VM's own node has the same processor, so the type runs there too. A pending type has yet to be tried on either.
  if (source?.model === target.model && !isTypePending) return 'yes';

  // The type is a level, such as `x86-64-v3`. One flag, such as `avx2`, shows whether a processor reaches it.
  const levelFlag = LEVEL_FLAGS.get(cpuType);
  if (levelFlag !== undefined) {
    if (!hasKnownFlags(target)) return 'unknown';
    return target.flags.has(levelFlag) ? 'yes' : 'no';
  }

  // The type is a model, such as `EPYC`, whose flags we don't know. One of AMD's is ruled out on Intel.
  if (AMD_TYPE.test(cpuType) && /Intel/.test(target.model)) return 'no';
  // What runs on the VM's own node also runs on a processor with all of its flags. A missing flag may or may not be needed.
  if (isTypePending || source === undefined || !hasKnownFlags(source)) return 'unknown';
  return [...source.flags].every((flag) => target.flags.has(flag)) ? 'yes' : 'unknown';
}

function hasKnownFlags({ flags }: NodeCpu): boolean {
  return flags.size > 0;
}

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

/** For example, `not known whether pve2 can run CPU type EPYC`. */
function unknownFitText({ parsed, host }: GuestOnTarget): string {
  const what = passesHostCpu(parsed.cpuType) ? 'has the same CPU' : `can run CPU type ${parsed.cpuType}`;
  return `not known whether ${host.node} ${what}`;
}

/** The target's processor without trademarks and clock speed, such as `Intel Xeon E-2288G`. */
function targetModel(onTarget: GuestOnTarget): string {
  return (cpusOf(onTarget).target?.model ?? '')
    .replace(/\((?:R|TM)\)|\bCPU\b|@.*$|\b\d+-Core Processor\b/gi, '')
    .replace(/\s+/g, ' ')
    .trim();
}
