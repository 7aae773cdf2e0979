/** What a node logs when something happens. Each row's time counts back from the event, so it is negative for what follows. */

import type { JournalRow } from './journal.ts';
import type { DemoNode } from './types.ts';

/** Like every real boot, it has lines that sound worse than they are. */
export function bootLines({ kernel, cpuModel, crashed }: DemoNode): JournalRow[] {
  const unclean =
    'systemd-journald[412]: File /var/log/journal/system.journal corrupted or uncleanly shut down, renaming and replacing.';
  return [
    [0, `kernel: Linux version ${kernel} (build@proxmox) #1 SMP PREEMPT_DYNAMIC`, 5],
    [0, `kernel: Command line: BOOT_IMAGE=/boot/vmlinuz-${kernel} root=/dev/mapper/pve-root ro quiet`],
    [0, `kernel: smpboot: CPU0: ${cpuModel}`],
    [0, 'kernel: ACPI BIOS Error (bug): Failure creating named object [\\_SB.PCI0.GPP7._PRW], AE_ALREADY_EXISTS', 3],
    [0, 'kernel: PCI: Using host bridge windows from ACPI; if necessary, use "pci=nocrs" and report a bug'],
    [-1, 'kernel: nvme nvme0: Shutdown timeout set to 10 seconds'],
    [-2, 'kernel: EXT4-fs (dm-1): mounted filesystem with ordered data mode. Quota mode: none.'],
    [-2, 'systemd-journald[412]: Journal started'],
    ...(crashed ? [[-2, unclean, 4] as const] : []),
    [-3, "kernel: zfs: module license 'CDDL' taints kernel.", 4],
    [-9, 'kernel: igc 0000:0b:00.0 eno1: NIC Link is Up 2500 Mbps Full Duplex, Flow Control: RX/TX'],
    [-10, 'pmxcfs[1187]: [quorum] crit: quorum_initialize failed: CS_ERR_LIBRARY (failed to connect to corosync)', 2],
    [-11, 'systemd[1]: Started corosync.service - Corosync Cluster Engine.'],
    [-16, 'pmxcfs[1187]: [status] notice: node has quorum', 5],
    [-17, 'pvestatd[1361]: starting server'],
    [-18, 'pvedaemon[1391]: starting server'],
    [-20, 'pveproxy[1402]: starting server'],
    [-22, 'systemd[1]: Reached target multi-user.target - Multi-User System.'],
  ];
}

export function shutdownLines(): JournalRow[] {
  return [
    [50, 'systemd-logind[880]: System is rebooting.', 5],
    [49, 'systemd[1]: Stopping pve-guests.service - PVE guests...'],
    [8, 'systemd[1]: Stopped pve-guests.service - PVE guests.'],
    [1, 'systemd[1]: Reached target reboot.target - System Reboot.'],
    [1, 'systemd[1]: Shutting down.'],
    [0, 'systemd-journald[412]: Journal stopped'],
  ];
}

/** The network card drops off the bus, the node loses quorum, and a minute later HA's watchdog resets it. */
export function crashLines(): JournalRow[] {
  return [
    [66, 'kernel: igc 0000:0b:00.0 eno1: PCIe link lost, device now detached', 3],
    [64, 'corosync[1240]:   [KNET  ] host: host: 2 has no active links', 4],
    [59, 'pmxcfs[1187]: [status] notice: node lost quorum', 5],
    [0, 'watchdog-mux[902]: client watchdog expired - disable watchdog updates'],
  ];
}

/** The host runs out of memory, and its kernel kills a VM. */
export function killLines(vmid: number): JournalRow[] {
  const group = `/qemu.slice/${vmid}.scope`;
  return [
    [0, 'kernel: pvestatd invoked oom-killer: gfp_mask=0x140cca(GFP_HIGHUSER_MOVABLE|__GFP_COMP), order=0, oom_score_adj=0', 4],
    [0, `kernel: oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),global_oom,task_memcg=${group},task=kvm,pid=77310,uid=0`],
    [0, 'kernel: Out of memory: Killed process 77310 (kvm) total-vm:9731200kB, anon-rss:8390144kB, file-rss:2304kB, UID:0', 3],
    [-1, `systemd[1]: ${vmid}.scope: A process of this unit has been killed by the OOM killer.`, 5],
    [-1, `systemd[1]: ${vmid}.scope: Failed with result 'oom-kill'.`, 4],
    [-2, `kernel: vmbr0: port 4(tap${vmid}i0) entered disabled state`],
    [-3, `qmeventd[79022]: Starting cleanup for ${vmid}`],
    [-3, `qmeventd[79022]: Finished cleanup for ${vmid}`],
  ];
}
