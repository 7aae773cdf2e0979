/**
 * Which lines of a journal can be quoted, and how much of them. Journals hold passwords in command lines, log-ins and changed
 * settings, and no mask knows a password that is a word. So a program is quoted only if it is listed here, and in docs/journal.md.
 */

import type { JournalEntry } from './journal-entry.ts';
import { quotablePartOfPostfix } from './postfix-lines.ts';

/** A `*` stands for any ending. */
export const QUOTED_PROGRAMS = {
  kernel: ['kernel'],
  systemd: ['systemd', 'systemd-shutdown', 'systemd-journald', 'systemd-logind', 'systemd-modules-load', 'systemd-udevd'],
  proxmox: [
    ...['pvedaemon', 'pveproxy', 'pvestatd', 'pvescheduler', 'pvesr', 'pve-guests', 'pve-firewall', 'proxmox-firewall'],
    ...['pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux', 'pmxcfs', 'qmeventd', 'qm', 'pct', 'pvesh', 'vzdump', 'rrdcached'],
  ],
  cluster: ['corosync', 'corosync-qdevice', 'corosync-qnetd', 'ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds'],
  guests: ['QEMU', 'kvm', 'lxc-start', 'lxcfs'],
  storage: [
    'zed',
    'zpool',
    'zfs',
    'smartd',
    'lvm',
    'dmeventd',
    'mdadm',
    'multipathd',
    'iscsid',
    'iscsiadm',
    'mount',
    'mount.*',
    'rpc.*',
    'systemd-fsck',
  ],
  network: ['networking', 'ifup', 'ifreload', 'dhclient', 'ovs-vswitchd', 'zebra', 'bgpd', 'ospfd', 'fabricd'],
  mail: ['postfix/*', 'proxmox-mail-forward'],
  time: ['chronyd', 'ntpd', 'systemd-timesyncd'],
  power: ['upsmon', 'upsd', 'nut-*', 'usbhid-ups', 'apcupsd', 'pwrstatd', 'ipmievd'],
} as const;

export type ProgramFamily = keyof typeof QUOTED_PROGRAMS;

const FAMILY_BY_NAME = new Map(
  // `Object.entries` forgets the type of the keys.
  Object.entries(QUOTED_PROGRAMS).flatMap(([family, names]) => names.map((name) => [name as string, family as ProgramFamily])),
);

/** Undefined for a program that is not quoted. */
export function familyOf({ program, pid }: Pick<JournalEntry, 'program' | 'pid'>): ProgramFamily | undefined {
  // Any process can log under these names, and every user has a systemd of their own.
  if (program === 'kernel' && pid !== undefined) return undefined;
  if (program === 'systemd' && pid !== 1) return undefined;
  // ifupdown2 logs under its path.
  if (program === '/usr/sbin/ifup' || program === '/usr/sbin/ifreload') return 'network';
  return FAMILY_BY_NAME.get(program) ?? FAMILY_BY_NAME.get(program.replace(/([/.-]).*/, '$1*'));
}

/** The name of a line's program. A process chooses it freely, so it is cut to one short word. */
export function programNameOf({ program, pid }: Pick<JournalEntry, 'program' | 'pid'>): string {
  if (program === 'kernel' && pid !== undefined) return 'a process named kernel';
  return /[\w./@:+()-]{1,40}/.exec(program)?.[0] ?? 'a program without a name';
}

type Cut = readonly [pattern: RegExp, replacement: string];

const IN_ANY_PROGRAM: readonly Cut[] = [
  // A command keeps its program, and what is said of it after the last quote.
  [/\b(command|cmd|process|executing|running|exec of)(:? ['"`][^\s'"`=]*)[\s=].*(['"`] (?:failed|returned)\b)/i, '$1$2 …$3'],
  [/\b(command|cmd|process|executing|running|exec of)(:? ['"`][^\s'"`=]*)[\s=](?!…).*/i, '$1$2 …'],
  [/\b(exec of [^\s'"`]+|Executing script "[^\s"]*) .*/, '$1 …'],
  // A script that a daemon runs logs under the daemon's name: the shell's trace and complaints, and what it printed.
  [/^(\++) .*/, '$1 …'],
  [/^(\/\S+: (?:line )?\d+:) .*(: (?:command )?not found)$/, '$1 …$2'],
  [/^(Script exec (?!\/usr\/share\/lxc\/)\S+) .*/, '$1 …'],
  // A complaint about a file of settings repeats the line.
  [/\b(invalid directive|unknown parameter|at line(?= "))\b.*/i, '$1 …'],
  [/\b(command line|cmdline|called as|(?:executing)(?=:| \/))(:? )(?!['"`]).*/i, '$1$2…'],
  // A webhook's path is its credential.
  [/\b(https?:\/\/[^\s/]+\/)[^\s'"]*[^\s'":,)]/g, '$1…'],
  // People type their password where the user name belongs.
  [/\b((?:authentication|auth|login) fail\w*(?:; rhost=\S+)?).*/i, '$1 …'],
  [/^(pam_\w+\([^)]*\):)(?! auth).*/, '$1 …'],
  [/\b(no such user|invalid user|unknown user|for user|about user)\b.*/i, '$1 …'],
];

const BY_FAMILY: Partial<Record<ProgramFamily, readonly Cut[]>> = {
  kernel: [
    [/^(audit: type=(?!1400 )\d+).*/, '$1 …'],
    [/^(Unknown kernel command line parameters|Malformed early option).*/, '$1 …'],
  ],
  systemd: [
    // A transient unit is described by its command line.
    [/(\brun-\S+) - .*/, '$1'],
    [/^((?:Start|Stopp|Finish|Reload|Failed to (?:start|stop|reload)|Dependency|Timed|Condition)[^/]*\/\S*) (?!- \/).*/, '$1 …'],
    [/(\.(?:service|scope) - [a-z/.]\S*) .*/, '$1 …'],
    [/^((?:Start(?:ing|ed)|Stopp(?:ing|ed)|Finished|Failed to start) (?!target )[a-z][\w-]*) .*/, '$1 …'],
    [/^(\S+ (?:\S+ ){0,3}\S+\.(?:service|scope) - \S+) .*(?:\s-|=).*/, '$1 …'],
    [/\b(spawning \S+) .*(: [^:]*)$/, '$1 …$2'],
    // A complaint about a unit's file repeats the setting.
    [/^(\/\S+:\d+: [^:"'=]*).+/, '$1 …'],
    [/^(\S+: (?:Invalid|Ignoring|About to|Will spawn|Executable)[^:"'=]*).+/, '$1 …'],
  ],
  proxmox: [
    // Later names of settings can't be told from words in a value.
    [/\b(update (?:VM|CT) \d+:(?: -+[\w-]+)?).*/, '$1 …'],
    [/\b(starting new backup job).*/, '$1 …'],
    [/\b(unable to parse (?:value of '[\w-]+'|config|line)|ignore config line|[Pp]arameter verification failed).*/, '$1 …'],
  ],
  cluster: [[/\b(cmd ?=|mon_command|handle_command).*/, '$1 …']],
  guests: [[/^(\S+ -[\w-]+) .*?(: |$)/, '$1 …$2']],
  storage: [[/(\.auth\.password\w*).*/, '$1 …']],
  network: [
    // ifupdown2 repeats the commands of an interface, what they printed, and the lines that it can't parse.
    [/\b((?:up|down) cmd '(?!(?:\S*\/)?(?:ip|bridge|ethtool|iptables) ).*' failed: returned \d+) .*/, '$1 …'],
    [/\b(cmd '[\w./-]*)[^\w./-].*(' failed)/, '$1 …$2'],
    [/(^info: executing [\w./-]*|^debug:|\binvalid (?:syntax|value)|\bprocessing line).*/, '$1 …'],
    // FRR repeats each line of its configuration, passwords included.
    [/\b(on config line \d+:|vty\[[^#]*#).*/, '$1 …'],
  ],
};

/** The part of a listed program's message that can be shown. */
export function quotablePartOf(family: ProgramFamily, message: string): string {
  const cuts = [...(BY_FAMILY[family] ?? []), ...IN_ANY_PROGRAM];
  return cuts.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
}

/** Like {@link quotablePartOf}, for a line of the journal. Undefined if none of it can be shown. */
export function quoteOfLine(program: string, family: ProgramFamily, line: string): string | undefined {
  return program.startsWith('postfix/') ? quotablePartOfPostfix(line) : quotablePartOf(family, line);
}
