/** The records, rows and notes of get_node_status's sections. */

import { counted, formatDuration, inSentence, isoTime, shareOf } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { ClockFault } from '../../health/nodes/clock-fault.ts';
import { guestCounts } from '../../pve/inventory/guest-state.ts';
import type { Inventory, Node } from '../../pve/inventory/inventory.ts';
import { type Service, serviceVerdict } from '../../pve/inventory/read-services.ts';
import type { NodeClock, NodeStatus, Pressure, Subscription } from '../../pve/nodes/read-node-status.ts';
import { kernelPending, type NodeVersions } from '../../pve/nodes/read-node-versions.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

/** The node's live status or, if that is unavailable, the status it last reported to the cluster. */
export function statusRecord(live: NodeStatus | undefined, listedNode: Node, inventory: Inventory, guestVisibility: Gaps) {
  const counts = guestCounts(inventory, guestVisibility).get(listedNode.node);
  const { status, cpu, mem, maxMem, disk, maxDisk, uptime } = listedNode;
  const { memory, root } = live ?? { memory: { used: mem, total: maxMem }, root: { used: disk, total: maxDisk } };
  return {
    ...(live ?? { uptime }),
    status,
    cpu,
    load: nonEmpty(live?.load.map(String)),
    cpu_model: live?.cpuModel,
    cpu_level: live?.cpuLevel,
    mem: shareOf(memory.used, memory.total),
    mem_used: memory.used,
    memory: memory.total,
    swap_used: live?.swap.used,
    swap: live?.swap.total,
    root_used: root.used,
    root: root.total,
    pve_manager: live?.manager,
    secure_boot: live?.secureBoot,
    ...counts,
  };
}

export function serviceRows(services: readonly Service[]) {
  return services
    .filter((s) => serviceVerdict(s) === 'failed' || serviceVerdict(s) === 'stopped')
    .map((s) => ({ ...s, unit_state: s.unit }));
}

export function serviceClauses(services: readonly Service[]): readonly string[] {
  const running = services.filter((service) => serviceVerdict(service) === 'running').length;
  const down = serviceRows(services).map(({ service }) => service);
  const absent = services.filter((service) => serviceVerdict(service) === 'absent').map(({ service }) => service);
  const downClause = down.length === 0 ? 'and none is stopped or has failed' : `but not ${inSentence(down, 'or', 4)}`;
  return [
    `it runs ${counted(running, 'service')}, ${downClause}`,
    ...(absent.length === 0 ? [] : [`not installed: ${absent.join(', ')}`]),
  ];
}

export function clockRecord(clock: NodeClock) {
  return {
    ...clock,
    time: clock.time === undefined ? undefined : isoTime(clock.time),
    clock_offset_from_mcp_server: clock.ahead,
    clock_offset_from_api_node: clock.aheadOfEntry,
  };
}

const OTHER_CLOCKS: Readonly<Record<ClockFault['of'], string>> = {
  'entry node': 'the node this MCP server is connected to',
  'this machine': 'the machine this MCP server runs on',
};

export function clockText({ ahead, of }: ClockFault): string {
  return `its clock is ${formatDuration(Math.abs(ahead))} ${ahead > 0 ? 'ahead of' : 'behind'} ${OTHER_CLOCKS[of]}`;
}

export function versionRecord(versions: NodeVersions) {
  return {
    pve_manager: versions.manager,
    running_kernel: versions.runningKernel,
    newest_kernel: versions.newestKernel,
    reboot_pending: kernelPending(versions.runningKernel, versions.newestKernel),
  };
}

export function packageRows(versions: NodeVersions) {
  return versions.packages
    .filter((p) => p.installed !== undefined)
    .map((p) => ({ package: p.name, installed: p.installed, available: p.candidate === p.installed ? undefined : p.candidate }));
}

export function versionClauses({ manager = '(version unknown)', runningKernel, newestKernel }: NodeVersions): readonly string[] {
  const running = `it runs Proxmox VE ${manager}${runningKernel === undefined ? '' : ` with kernel ${runningKernel}`}`;
  if (kernelPending(runningKernel, newestKernel) !== true) return [running];
  return [running, `kernel ${newestKernel} is installed and needs a reboot, unless the kernel is pinned`];
}

export function subscriptionRecord(subscription: Subscription) {
  return { ...subscription, status: subscription.status === 'notfound' ? 'none' : subscription.status };
}

export function pressureRecord(pressure: Pressure) {
  return {
    sample: pressure.time,
    cpu_some: pressure.cpuSome,
    memory_some: pressure.memorySome,
    memory_full: pressure.memoryFull,
    io_some: pressure.ioSome,
    io_full: pressure.ioFull,
  };
}
