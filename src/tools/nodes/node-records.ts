/** The records, rows and notes of get_node_status's sections. */

import { counted, formatDuration, inSentence, isoTime, shareOf } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { ClockFault } from '../../health/nodes/clock-fault.ts';
import { guestCounts } from '../../pve/inventory/guest-state.ts';
import type { Inventory, Node } from '../../pve/inventory/read-inventory.ts';
import { type Service, serviceVerdict } from '../../pve/inventory/read-services.ts';
import type { NodeClock, NodeStatus, Pressure, Subscription } from '../../pve/nodes/read-node-status.ts';
import { kernelPending, type NodeVersions } from '../../pve/nodes/read-node-versions.ts';

/** The node's live status or, if that is unavailable, the status it last reported to the cluster. */
export function statusRecord(live: NodeStatus | undefined, known: Node, inventory: Inventory, seen: Gaps) {
  const counts = guestCounts(inventory, seen).get(known.node);
  const { status, cpu, mem, maxMem, disk, maxDisk, uptime } = known;
  if (live === undefined)
    return {
      status,
      cpu,
      mem: shareOf(mem, maxMem),
      mem_used: mem,
      memory: maxMem,
      root_used: disk,
      root: maxDisk,
      uptime,
      ...counts,
    };
  return {
    ...live,
    status,
    cpu,
    load: live.load.length === 0 ? undefined : live.load.map(String),
    cpu_model: live.cpuModel,
    mem: shareOf(live.memory.used, live.memory.total),
    mem_used: live.memory.used,
    memory: live.memory.total,
    swap_used: live.swap.used,
    swap: live.swap.total,
    root_used: live.root.used,
    root: live.root.total,
    pve_manager: live.manager,
    secure_boot: live.secureBoot,
    ...counts,
  };
}

export function serviceRows(services: readonly Service[]) {
  return services
    .filter((s) => serviceVerdict(s) === 'failed' || serviceVerdict(s) === 'stopped')
    .map((s) => ({ ...s, unit_state: s.unit }));
}

export function serviceClauses(services: readonly Service[]): readonly string[] {
  const running = services.filter((one) => serviceVerdict(one) === 'running').length;
  const down = serviceRows(services).map(({ service }) => service);
  const absent = services.filter((one) => serviceVerdict(one) === 'absent').map(({ service }) => service);
  const ofDown = down.length === 0 ? 'and none is stopped or has failed' : `but not ${inSentence(down, 'or', 4)}`;
  return [
    `it runs ${counted(running, 'service')}, ${ofDown}`,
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

export function versionRecord(v: NodeVersions) {
  return {
    pve_manager: v.manager,
    running_kernel: v.runningKernel,
    newest_kernel: v.newestKernel,
    reboot_pending: kernelPending(v.runningKernel, v.newestKernel),
  };
}

export function packageRows(v: NodeVersions) {
  return v.packages
    .filter((p) => p.installed !== undefined)
    .map((p) => ({ package: p.name, installed: p.installed, available: p.candidate === p.installed ? undefined : p.candidate }));
}

export function versionClauses({ manager = '(version unknown)', runningKernel, newestKernel }: NodeVersions): readonly string[] {
  const running = `it runs Proxmox VE ${manager}${runningKernel === undefined ? '' : ` with kernel ${runningKernel}`}`;
  if (kernelPending(runningKernel, newestKernel) !== true) return [running];
  return [running, `kernel ${newestKernel} is installed and needs a reboot, unless the kernel is pinned`];
}

export function subscriptionRecord(s: Subscription) {
  return { ...s, status: s.status === 'notfound' ? 'none' : s.status };
}

export function pressureRecord(p: Pressure) {
  return {
    sample: p.time,
    cpu_some: p.cpuSome,
    memory_some: p.memorySome,
    memory_full: p.memoryFull,
    io_some: p.ioSome,
    io_full: p.ioFull,
  };
}
