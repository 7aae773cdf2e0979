/**
 * Whether a node's QEMU has a VM's machine version. Nodes of the same version are taken to have the same QEMU.
 *
 * Limit: a node of a lower patch level is also taken to have the same QEMU, if its machine versions can't be read.
 */

import { type MachineVersion, machineText, whyUnsupported } from '../../../pve/hardware/machine-versions.ts';
import { isActive } from '../../../pve/inventory/guest-state.ts';
import { mayBeDropped, mayBeTooNew, mayLagBehind, mayLagByRelease, mayOfferMore } from '../machine-needs.ts';
import type { Rule } from '../verdict.ts';
import type { GuestOnTarget } from './parsed-guest.ts';

export const PINNED_MACHINE_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'machine version', when: unsupportedPin, anyMove: 'no' },
  { topic: 'machine version', when: uncheckedPin, anyMove: 'unknown' },
];

/** A live migration keeps the version that a VM was started with, while a cold start takes what the node has. */
export const RUNNING_MACHINE_RULES: readonly Rule<GuestOnTarget>[] = [
  { topic: 'machine version', when: unsupportedRunningVersion, liveMigration: 'no' },
  { topic: 'machine version', when: uncheckedRunningVersion, liveMigration: 'unknown' },
];

function unsupportedPin(onTarget: GuestOnTarget): string | undefined {
  const { machinePin: pin } = onTarget.parsed;
  return pin && describeUnsupported(onTarget, pin, pin.isImplicit ? 'as a Windows VM, it gets' : 'it is pinned to');
}

function unsupportedRunningVersion(onTarget: GuestOnTarget): string | undefined {
  const { model, guest } = onTarget.parsed;
  const version = model.facts.machines?.running.get(guest.vmid);
  return version && describeUnsupported(onTarget, version, 'it runs with');
}

function describeUnsupported(
  { parsed, host: { node } }: GuestOnTarget,
  version: MachineVersion,
  opening: string,
): string | undefined {
  const reason = whyUnsupported(version, parsed.model.facts.machines?.offered.get(node) ?? []);
  if (reason === undefined) return undefined;
  const need = `${opening} machine version ${machineText(version)}`;
  return reason === 'too new'
    ? `${need}, but QEMU on ${node} is too old for that: update ${node} first`
    : `${need}, which QEMU on ${node} no longer has: choose a newer one`;
}

function uncheckedPin(onTarget: GuestOnTarget): string | undefined {
  const { parsed, host } = onTarget;
  const { machinePin: pin, model } = parsed;
  if (pin === undefined || !isListUnread(onTarget)) return undefined;
  const release = model.facts.releases?.get(host.node);
  const mayNeedUpdate = mayBeTooNew(pin, release) && lagsBehindSource(onTarget, mayLagByRelease);
  return mayNeedUpdate || mayBeDropped(pin, release ?? model.facts.release)
    ? `can't see whether QEMU on ${host.node} has machine version ${machineText(pin)}`
    : undefined;
}

function uncheckedRunningVersion(onTarget: GuestOnTarget): string | undefined {
  const { parsed, host } = onTarget;
  const { model, guest, machinePin } = parsed;
  const { machines } = model.facts;
  if (machines === undefined || !isActive(guest) || machinePin?.isImplicit === false) return undefined;
  if (isListUnread(onTarget) && lagsBehindSource(onTarget, mayLagByRelease))
    return `${host.node} may have an older QEMU, and its machine versions couldn't be read`;
  const isVersionUnread = machines.running.has(guest.vmid) && machines.running.get(guest.vmid) === undefined;
  const mayLackIt = lagsBehindSource(onTarget, mayLagBehind) && mayOfferMore(machines.offered, guest.node, host.node);
  return isVersionUnread && mayLackIt
    ? `${host.node} may have an older QEMU, and the VM's machine version couldn't be read`
    : undefined;
}

function isListUnread({ parsed, host }: GuestOnTarget): boolean {
  return parsed.model.facts.machines?.offered.has(host.node) === false;
}

function lagsBehindSource({ parsed: { model, guest }, host }: GuestOnTarget, mayLag: typeof mayLagBehind): boolean {
  const { releases } = model.facts;
  return host.node !== guest.node && mayLag(releases?.get(host.node), releases?.get(guest.node));
}
