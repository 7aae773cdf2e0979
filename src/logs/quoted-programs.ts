/**
 * Which lines of a journal can be quoted, and how much of them. Journals hold passwords in command lines, log-ins and
 * changed settings, and no pattern recognises a password that is an ordinary word. So a program is quoted only if it is
 * listed here, and in docs/journal.md.
 */

import { quotableBootOptions } from './boot-options.ts';
import { outlineCommand } from './command-outline.ts';
import type { JournalEntry } from './journal-entry.ts';
import { ERRNO, failureSuffixOf } from './line-shape.ts';
import { quotableChanges, quotableReason } from './plain-settings.ts';
import { isPostfix, quotablePartOfPostfix } from './postfix-lines.ts';

/** The programs, by family. A `*` stands for any ending. */
export const QUOTED_PROGRAMS = {
  kernel: ['kernel'],
  systemd: ['systemd', 'systemd-shutdown', 'systemd-journald', 'systemd-logind', 'systemd-modules-load', 'systemd-udevd'],
  proxmox: [
    ...['pvedaemon', 'pveproxy', 'pvestatd', 'pvescheduler', 'pvesr', 'pve-guests', 'pve-firewall', 'proxmox-firewall'],
    ...['pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux', 'pmxcfs', 'qmeventd', 'rrdcached', 'spiceproxy', 'pvefw-logger'],
    ...['qm', 'qmrestore', 'pct', 'vzdump', 'pvesh', 'pvesm', 'pveceph', 'ha-manager', 'pve-notify-worker'],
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

/** Returns a program's family, or undefined if the program is not quoted. */
export function familyOf({ program, pid }: Pick<JournalEntry, 'program' | 'pid'>): ProgramFamily | undefined {
  // Any process can log under these names, and every user has a systemd of their own.
  if (program === 'kernel' && pid !== undefined) return undefined;
  if (program === 'systemd' && pid !== 1) return undefined;
  // ifupdown2 logs under its path.
  if (program === '/usr/sbin/ifup' || program === '/usr/sbin/ifreload') return 'network';
  // `postfix/smtp` is listed as `postfix/*`.
  return FAMILY_BY_NAME.get(program) ?? FAMILY_BY_NAME.get(program.replace(/([/.-]).*/, '$1*'));
}

/** The name of a line's program. A process chooses it freely, so it is cut to one short word. */
export function programNameOf({ program, pid }: Pick<JournalEntry, 'program' | 'pid'>): string {
  if (program === 'kernel' && pid !== undefined) return 'a process named kernel';
  return /[\w./@:+()-]{1,40}/.exec(program)?.[0] ?? 'a program without a name';
}

/**
 * A cut replaces the part of a line that could hold a secret with `…`. It is the two arguments of `String.replace`, and each
 * cut gets the result of the one before. In the examples below, SECRET marks what is cut.
 */
type Cut = readonly [pattern: RegExp, replacement: string | ((match: string, ...groups: string[]) => string)];

/** The cuts for every program. */
const GENERAL_CUTS: readonly Cut[] = [
  // A quoted command keeps its program and its outcome: `command 'tool SECRET' failed: exit code 1`.
  [
    /\b((?:command|cmd|process|executing|running|exec of):? ['"`])([^\s'"`=]*[\s=](?:.*(?=['"`] (?:failed|returned|exited)\b)|.*))/i,
    (_, lead, command) => lead + outlineCommand(command),
  ],
  // The same without quotes: `open3: exec of tool SECRET`.
  [
    /\b((?:command line|cmdline|called as|exec of|popen\(\)|(?:exec|launch|run)\w* (?:command|cmd)(?=:)|(?:executing)(?=:| \/| script ")):? (?:script ")?)(?!['"`])(.*)/i,
    (_, lead, command) => lead + outlineCommand(command),
  ],
  // `execute fence command: tool SECRET`
  [/^((?:execute|launch|run) \w+ (?:command|cmd): )(.*)/i, (_, lead, command) => lead + outlineCommand(command)],
  // A script that a daemon runs logs under the daemon's name. These three cut the shell's trace (`+ SECRET`), its errors
  // (`/opt/hook: line 3: SECRET: command not found`), and the output of a container's hook.
  [/^(\++) .*/, '$1 …'],
  [/^(\/\S+: (?:line )?\d+:) .*(: (?:command )?not found)$/, '$1 …$2'],
  [/^(Script exec (?!\/usr\/share\/lxc\/)\S+) .*/, '$1 …'],
  // A webhook's path is its credential.
  [/\b(https?:\/\/[^\s/]+\/)[^\s'"]*[^\s'":,)]/g, '$1…'],
  // The last three cut user names, because people type their password there: `Login failed for SECRET`.
  [/\b((?:authentication|auth|login) fail\w*)(.*)/i, (_, failure, details) => failure + withoutTypedName(details)],
  [/^(pam_\w+\([^)]*\):)(?! authentication fail).*/, '$1 …'],
  [/\b((?:no such|invalid|unknown|about) user|(?<!successful (?:\w+ )?auth )for user)(?!\/group| name$)\b.+/i, '$1 …'],
];

/** Matches a failed log-in whose name can be shown: only an account that exists can be disabled or have expired. */
const EXISTING_ACCOUNT = /^(?::|; rhost=\S+ user=.* msg=) ?(?:user|token) '[^']*' (?:access expired|is disabled)$/;

/** Cuts the user name out of a failed log-in. `details` is what follows words such as `authentication failure`. */
function withoutTypedName(details: string): string {
  if (EXISTING_ACCOUNT.test(details)) return details;
  const cuts: readonly Cut[] = [
    // `user=SECRET msg=reason`
    [/\b((?:logname|r?user(?:name)?|acct)=)(?:.*(?= msg=)|.*)/, '$1…'],
    // Anything in quotes.
    [/(?<!\w)(['"`]).*\1/, '…'],
    // A name in LDAP or Active Directory: `uid=SECRET`.
    [/\b(uid|cn|sAMAccountName)=.*/i, '$1=…'],
    // ` for SECRET: account is locked`
    [/^(,? (?:for|of|as|by|user)) .*?((?:: [A-Za-z]+(?: [a-z]+)+)?)$/, '$1 …$2'],
  ];
  return cuts.reduce(applyCut, details);
}

const REJECTION_WORD = String.raw`invalid|unknown|unrecogni[sz]ed|unexpected|malformed|illegal|bad|ignor\w+|(?:pars|decod)(?:e|ing)|processing`;
/** Words for input that can hold anything, unlike a name, an id or an address. */
const INPUT_WORD =
  'line|directive|keyword|syntax|entry|headers|attributes|string|literal|data|output|reply|key/value|config|STDIN';
/** Matches `invalid syntax`, `parse config` or `ignore config line`. */
const PARSE_ERROR = String.raw`(?:${REJECTION_WORD})(?! error)(?: [\w'/.-]+){0,3}? (?:${INPUT_WORD})\b`;
/** A few words that say where the input was found, such as ` for iface wlan0`. */
const INPUT_LOCATION = String.raw`[\w ,()'/.-]{0,40}?`;
/** A colon that introduces the input, and not a reason. */
const COLON_BEFORE_INPUT = `:(?! (?:${ERRNO}|(?:unable|failed) to |cannot |could not ))`;
/**
 * The text between a parse error and the input that it repeats, which starts with a quote or a colon. A quoted path isn't
 * input, and nor is the name in `config for storage 'nas'`.
 */
const BEFORE_INPUT = String.raw`(?! for storage ')${INPUT_LOCATION}(?= ['"\x60](?!/)|${COLON_BEFORE_INPUT})|${INPUT_LOCATION}(?=${COLON_BEFORE_INPUT})`;

/**
 * Cuts the setting or input that a program repeats when it can't parse it. Not applied to the kernel, whose drivers use the
 * same words for their figures.
 */
const REPEATED_INPUT_CUTS: readonly Cut[] = [
  // `unable to parse config: SECRET`
  [new RegExp(String.raw`\b(${PARSE_ERROR}(?:${BEFORE_INPUT})).+`, 'i'), '$1 …'],
  // `invalid directive SECRET`
  [/\b(invalid directive|unknown parameter|at line(?= "|: )|skip(?=: )|Parse error(?= \[)|expected near).*/i, '$1 …'],
  // `Config file line 57 has no value: SECRET`
  [/\b(line(?: \d+)? [a-z][a-z -]+(?=: )|mount\S*: bad option(?= '))(?:: | ').*/i, '$1 …'],
  // Perl's and Rust's own messages.
  [/\(before "(?!\(end of string\)).*/, '(before …'],
  [/\b(Argument) ".*" (?=isn't numeric)/, '$1 … '],
  [/\b(invalid type: string) ".*"(?=, expected)/, '$1 …'],
  // `Failed to set environment variable: NAME=SECRET`
  [/\b(environment variable:? [\w.-]+)=.*/, '$1 …'],
];

const CUTS_BY_FAMILY: Partial<Record<ProgramFamily, readonly Cut[]>> = {
  kernel: [
    // An audit record can list a command's arguments. Type 1400, AppArmor's, stays.
    [/^(audit: type=(?!1400 )\d+).*/, '$1 …'],
    [/^(Unknown kernel command line parameters|Malformed early option).*/, '$1 …'],
    // A comma in a share's password makes an option of the rest.
    [/^((?:cifs|smb3|ceph): (?:Unknown parameter|Unknown mount option)).*/i, '$1 …'],
  ],
  systemd: [
    // A transient unit is described by its command line. The first five cuts are the ways in which systemd names one:
    // `Started run-u7.service - SECRET`, `Failed to start /usr/bin/tool SECRET`, `Started job.service - tool SECRET`.
    [/(\brun-\S+) - .*/, '$1'],
    [/^((?:Start|Stopp|Finish|Reload|Failed to (?:start|stop|reload)|Dependency|Timed|Condition)[^/]*\/\S*) (?!- \/).*/, '$1 …'],
    [/(\.(?:service|scope) - [a-z/.]\S*) .*/, '$1 …'],
    [/^((?:Start(?:ing|ed)|Stopp(?:ing|ed)|Finished|Failed to start) (?!target )[a-z][\w-]*) .*/, '$1 …'],
    [/^(\S+ (?:\S+ ){0,3}\S+\.(?:service|scope) - \S+) .*(?:\s-|=).*/, '$1 …'],
    // `Failed at step EXEC spawning /usr/bin/tool SECRET: No such file`
    [/\b(spawning \S+) .*(: [^:]*)$/, '$1 …$2'],
    // A complaint about a unit's file repeats the setting.
    [/^(\/\S+:\d+: [^:"'=]*).+/, '$1 …'],
    [/^(\S+: (?:Invalid|Ignoring|About to|Will spawn|Executable)[^:"'=]*).+/, '$1 …'],
  ],
  proxmox: [
    // `update VM 100: -memory 512 -description SECRET`
    [/\b(update (?:VM|CT) \d+:|starting new backup job:)(.*)/, (_, lead, changes) => lead + quotableChanges(changes)],
    [/\b(unable to parse value of '([\w-]+)')(.*)/, (_, lead, setting, reason) => lead + quotableReason(setting, reason)],
    // A line of the firewall's files ends with its comment.
    [/\b((?:rule|ipset|alias)\b[^#]*) #.*/, '$1 …'],
    [/\b(parameter verification failed(?:\. ?[\w-]+(?=: ))?).+/i, '$1 …'],
  ],
  // Ceph logs the commands that it receives, with their values.
  cluster: [[/\b(cmd ?=|mon_command|handle_command).*/, '$1 …']],
  // QEMU repeats an option that it rejects: `kvm: -append SECRET: Invalid parameter`.
  guests: [[/^(\S+ -[\w-]+) .*?(: |$)/, '$1 …$2']],
  // iscsiadm logs the new value of `node.session.auth.password`.
  storage: [[/(\.auth\.password\w*).*/, '$1 …']],
  network: [
    // ifupdown2 repeats the commands of an interface, what they printed, and the lines that it can't parse.
    [/\b((?:up|down) cmd '(?!(?:\S*\/)?(?:ip|bridge|ethtool|iptables) ).*' failed: returned \d+) .*/, '$1 …'],
    [/\b(cmd '[\w./-]*)[^\w./ -].*(' failed)/, '$1 …$2'],
    [/(^info: executing [\w./-]*|^debug:|\binvalid value).*/, '$1 …'],
    // FRR repeats each line of its configuration, passwords included.
    [/\b(on config line \d+:|vty\[[^#]*#).*/, '$1 …'],
  ],
};

const KERNEL_COMMAND_LINE = /^((?:Kernel c|C)ommand line: )(.*)$/;

/** The part of a listed program's message that can be shown. */
export function quotablePartOf(family: ProgramFamily, message: string): string {
  const commandLine = family === 'kernel' ? KERNEL_COMMAND_LINE.exec(message) : null;
  const [, lead, options] = commandLine ?? [];
  if (options !== undefined) return lead + quotableBootOptions(options);
  const cuts = [...(CUTS_BY_FAMILY[family] ?? []), ...GENERAL_CUTS, ...(family === 'kernel' ? [] : REPEATED_INPUT_CUTS)];
  const quote = cuts.reduce(applyCut, message);
  // If the end was cut, restore a standard reason such as `: Permission denied`.
  return quote.endsWith('…') ? quote + failureSuffixOf(message) : quote;
}

function applyCut(text: string, [pattern, replacement]: Cut): string {
  // The branches look the same, but TypeScript needs one for each overload of `replace`.
  return typeof replacement === 'string' ? text.replace(pattern, replacement) : text.replace(pattern, replacement);
}

/** Like {@link quotablePartOf}, for a line of the journal. Undefined if none of it can be shown. */
export function quoteOfLine(program: string, family: ProgramFamily, line: string): string | undefined {
  return isPostfix(program) ? quotablePartOfPostfix(line) : quotablePartOf(family, line);
}
