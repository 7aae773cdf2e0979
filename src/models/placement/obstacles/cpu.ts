/** Whether a node's processor can run a VM. */

import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import type { NodeCpu } from '../../../pve/nodes/read-node-cpu.ts';
import type { Rule } from '../verdict.ts';
import { cpuTypeOf, type GuestOnTarget } from './parsed-guest.ts';

/** Types that every processor of the last fifteen years runs. */
const BASELINE_TYPE = /^(?:(?:kvm|qemu)(?:32|64)|x86-64-v2(?:-AES)?)$/;
/** The flag that tells whether a processor reaches a level. */
const LEVEL_FLAGS: Readonly<Record<string, string>> = { 'x86-64-v3': 'avx2', 'x86-64-v4': 'avx512f' };
const AMD_TYPE = /^(?:EPYC|Opteron|athlon|phenom)/;

export function passesHostCpu(type: string): boolean {
  return type === 'host' || type === 'max';
}

/** Whether judging this guest takes the nodes' processors. Most VMs start on any, but can't move live between all. */
export function dependsOnCpu(config: GuestConfig, isMoving: boolean): boolean {
  const type = cpuTypeOf(config);
  return config.type === 'qemu' && (isMoving || !(passesHostCpu(type) || BASELINE_TYPE.test(type)));
}

// Columns: topic, live, offline, recovery, test.
export const CPU_RULES: readonly Rule<GuestOnTarget>[] = [
  ['CPUs', 'no', 'no', 'no', tooFewCpus],
  [
    'CPU type',
    'risky',
    'yes',
    'yes',
    (onTarget) => (fitsHostCpu(onTarget) === false ? `different CPU (${targetModel(onTarget)})` : undefined),
  ],
  [
    'CPU type',
    'unknown',
    'yes',
    'yes',
    (onTarget) => (fitsHostCpu(onTarget) === undefined ? unknownFitText(onTarget) : undefined),
  ],
  ['CPU type', 'yes', 'yes', 'yes', otherVendor],
];

/** For VMs with the type of a certain processor. */
export const CPU_TYPE_RULES: readonly Rule<GuestOnTarget>[] = [
  ['CPU type', 'no', 'no', 'no', (onTarget) => (fitsNamedType(onTarget) === false ? cannotRunText(onTarget) : undefined)],
  [
    'CPU type',
    'unknown',
    'unknown',
    'unknown',
    (onTarget) => (fitsNamedType(onTarget) === undefined ? unknownFitText(onTarget) : undefined),
  ],
];

function tooFewCpus({ parsed: { cpus }, host }: GuestOnTarget): string | undefined {
  return cpus > (host.maxCpu ?? cpus) ? `it has ${cpus} CPUs, but ${host.node} only ${host.maxCpu}` : undefined;
}

function cpusOf({ parsed: { model, guest }, host }: GuestOnTarget) {
  return { own: model.facts.cpus?.get(guest.node), other: model.facts.cpus?.get(host.node) };
}

function fitsHostCpu(onTarget: GuestOnTarget): boolean | undefined {
  if (!passesHostCpu(onTarget.parsed.cpuType)) return true;
  const { own, other } = cpusOf(onTarget);
  return own?.model === undefined || other?.model === undefined ? undefined : own.model === other.model;
}

interface CpuPair {
  readonly own: NodeCpu | undefined;
  readonly other: NodeCpu | undefined;
}

function changesVendor({ own, other }: CpuPair): boolean {
  return new Set([own, other].flatMap((cpu) => /Intel|AMD/.exec(cpu?.model ?? '')?.[0] ?? [])).size > 1;
}

/** A type that runs on the guest's node also runs on any processor with all of that node's features. */
function fitsNamedType(onTarget: GuestOnTarget): boolean | undefined {
  const type = onTarget.parsed.cpuType;
  const { own, other } = cpusOf(onTarget);
  if (other?.model === undefined) return undefined;
  if (own?.model === other.model) return true;
  const level = LEVEL_FLAGS[type];
  if (level !== undefined) return other.flags.size === 0 ? undefined : other.flags.has(level);
  if (AMD_TYPE.test(type) && /Intel/.test(other.model)) return false;
  return own !== undefined && own.flags.size > 0 && [...own.flags].every((flag) => other.flags.has(flag)) ? true : undefined;
}

function otherVendor(onTarget: GuestOnTarget): string | undefined {
  const { config, cpuType } = onTarget.parsed;
  const applies = config.type === 'qemu' && !passesHostCpu(cpuType) && changesVendor(cpusOf(onTarget));
  return applies ? "Proxmox VE doesn't guarantee live migration between Intel and AMD" : undefined;
}

function unknownFitText({ parsed, host }: GuestOnTarget): string {
  const what = passesHostCpu(parsed.cpuType) ? 'has the same CPU' : `can run CPU type ${parsed.cpuType}`;
  return `not known whether ${host.node} ${what}`;
}

function cannotRunText(onTarget: GuestOnTarget): string {
  return `the ${targetModel(onTarget)} of ${onTarget.host.node} can't run CPU type ${onTarget.parsed.cpuType}`;
}

/** The target's processor without trademarks and clock speed, such as `Intel Xeon E-2288G`. */
function targetModel(onTarget: GuestOnTarget): string {
  return (cpusOf(onTarget).other?.model ?? '')
    .replace(/\((?:R|TM)\)|\bCPU\b|@.*$|\b\d+-Core Processor\b/gi, '')
    .replace(/\s+/g, ' ')
    .trim();
}
