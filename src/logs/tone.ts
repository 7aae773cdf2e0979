/**
 * Judges how one journal line sounds, from routine to error. The result only ranks the line: unusual-lines.ts decides
 * whether it is shown.
 *
 * The rules come first, and then the lists of known messages. Each list has one message per line, in no particular order.
 */

import { classifyLogLine, plainWordsOf } from './error-line.ts';
import type { JournalEntry } from './journal-entry.ts';
import { isTaskLine } from './line-shape.ts';
import type { ProgramFamily } from './quoted-programs.ts';

/**
 * - `routine`: what people and timers do on a healthy node, however seldom
 * - `detail`: part of a longer report, such as a call trace
 * - `harmless`: not a problem, though it may explain one
 * - `plain`: neither good nor bad, going by its words
 */
export type Tone = 'routine' | 'detail' | 'harmless' | 'plain' | 'warning' | 'error';

/** Syslog priorities: a lower number is more severe. */
const ERROR_PRIORITY = 3;
export const WARNING_PRIORITY = 4;
const INFO_PRIORITY = 6;

/**
 * Looks the line up in the lists of known messages, and otherwise goes by its words and its priority.
 *
 * @param family the kind of program, such as `kernel` or `mail`; undefined for a program that we don't know
 */
export function toneOf(
  { program, priority }: Pick<JournalEntry, 'program' | 'priority'>,
  family: ProgramFamily | undefined,
  message: string,
): Tone {
  const isSevere = priority === undefined ? SAYS_CRITICAL.test(message) : priority <= ERROR_PRIORITY;
  const knownTone = toneOfKnownLine(program, family, message, isSevere);
  if (knownTone !== undefined) return knownTone;

  const judgedText = isDeliberateInfo(family, priority) ? message.replace(ABSENCE_WORDS, '') : message;
  const wordTone = toneOfWords(judgedText);
  const hasProblemPriority = isSevere || priority === WARNING_PRIORITY;
  if (!hasProblemPriority) return wordTone;
  if (wordTone === 'plain' && START_MESSAGE.test(message)) return 'harmless';
  return isSevere || wordTone === 'error' ? 'error' : 'warning';
}

/** Returns the tone of the programs and lines that are listed below, or undefined for any other. */
function toneOfKnownLine(
  program: string,
  family: ProgramFamily | undefined,
  message: string,
  isSevere: boolean,
): Tone | undefined {
  if (family === undefined && !isSevere) {
    if (EVERYDAY_PROGRAM.test(program)) return 'routine';
    if (RUNS_COMMANDS.test(program)) return message.startsWith('pam_') ? 'routine' : 'harmless';
  }
  if (family !== undefined && ROUTINE[family]?.test(message)) {
    // Routine lines are hidden, so keep a severe one visible as harmless. Lines about tasks are shown elsewhere.
    return isSevere && !isTaskLine(message) ? 'harmless' : 'routine';
  }
  if (KILLED_BY_HAND.test(message)) return 'warning';
  if (HARMLESS.test(message) || isHarmlessDenial(message)) return 'harmless';
  return isDetail(family, message) ? 'detail' : undefined;
}

function isDetail(family: ProgramFamily | undefined, message: string): boolean {
  if ((family === 'kernel' || family === 'guests') && DETAIL.test(message)) return true;
  if (family === 'kernel' && CONTINUATION.test(message)) return true;
  // The line after this one says what didn't answer.
  return message === 'got timeout';
}

function toneOfWords(message: string): Tone {
  const kind = classifyLogLine(message);
  const isErrorMessage = kind === 'specific' || kind === 'vague';
  if (isErrorMessage) return 'error';
  if (kind === 'warning' || BAD_STATE.test(message)) return 'warning';
  const words = plainWordsOf(message).toLowerCase();
  if (GOOD_NEWS.test(words)) return 'harmless';
  return WARNING_WORDS.test(words) ? 'warning' : 'plain';
}

/**
 * Whether a line was logged as mere information on purpose. The kernel and systemd choose each line's priority. Other
 * programs' output gets `info` whatever it says.
 */
function isDeliberateInfo(family: ProgramFamily | undefined, priority: number | undefined): boolean {
  return (family === 'kernel' || family === 'systemd') && priority !== undefined && priority >= INFO_PRIORITY;
}

/** Whether a line's words report a problem, whatever its priority. */
export function reportsProblem(message: string): boolean {
  return isProblem(toneOfWords(message));
}

/**
 * Whether a line is a problem only if it keeps coming: a mistyped password, an agent that isn't up yet, a side effect of a
 * restart.
 */
export function isTransient(message: string): boolean {
  return TRANSIENT.test(message);
}

/** A cheap guess, for lines that are too many to judge one by one. */
export function soundsBad(message: string): boolean {
  return /error|fail|unable|cannot|time(?:d )?out|down|lost|reset|disconnect|not respond/i.test(message);
}

export function isProblem(tone: Tone): boolean {
  return tone === 'warning' || tone === 'error';
}

export function isAppArmorDenial(message: string): boolean {
  return APPARMOR_DENIAL.test(message);
}

/**
 * Whether a line is an AppArmor denial that breaks nothing. AppArmor denies something at every start of most containers, and
 * only some denials keep a program from working.
 */
function isHarmlessDenial(message: string): boolean {
  if (!isAppArmorDenial(message) || MOUNTS_SHARE.test(message)) return false;
  if (!CONTAINER_PROFILE.test(message) || FROM_SYSTEMD.test(message)) return true;
  if (NESTING_OPERATION.test(message)) return !FROM_CONTAINER_RUNTIME.test(message);
  return HARMLESS_OPERATION.test(message);
}

/** Matches if any of the patterns does. */
function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'));
}

/** Matches any of these whole words or phrases. */
function anyWord(...words: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${words.join('|')})\\b`);
}

/** Matches a text that begins with any of these whole words or phrases. */
function firstWord(...words: readonly string[]): RegExp {
  return new RegExp(`^(?:${words.join('|')})\\b`);
}

function ignoringCase(pattern: RegExp): RegExp {
  return new RegExp(pattern, 'i');
}

/** A guest's virtual network interface, such as `tap100i0:` or `veth200i0 (unregistering):`. */
const GUEST_INTERFACE = /\b(?:tap|veth|fwbr|fwln|fwpr)\w+(?: \(unregistering)?\)?:?/.source;
/** `EXT4-fs (dm-7):` */
const FILE_SYSTEM = /^(?:EXT4-fs|XFS) \(\w[\w-]*\):/.source;

const ROUTINE_OF_KERNEL = anyOf(
  // A guest's network starts or stops
  new RegExp(`${GUEST_INTERFACE} (?:entered|left|renamed|link becomes)`),
  /: renamed from veth/,
  /^(?:docker0|br-\w+): port/,

  // A guest's disk is attached or mounted
  new RegExp(`${FILE_SYSTEM} (?:mounted|Mounting|[Uu]nmounting)`),
  new RegExp(`${FILE_SYSTEM} (?:Ending clean|write access unavailable|orphan cleanup)`),
  /^(?:loop|rbd)\d+: detected capacity change/,
  /^ ?(?:zd|rbd)\d+: p\d/, // its partitions: `zd16: p1 p2`
  /^overlayfs: /,

  // The Wi-Fi module loads
  /^cfg80211: /,
  /^Loaded X\.509/,
  /regulatory\.db/,

  // Auditing, and limits on the rate of logging
  /^audit: (?!.*"DENIED")/, // any audit record but a denial
  /^kauditd_printk_skb/,
  /callbacks suppressed$/,
);

const ROUTINE_OF_SYSTEMD = anyOf(
  // A unit changes its state
  firstWord('Starting', 'Started', 'Stopping', 'Stopped', 'Finished'),
  firstWord('Activating', 'Activated', 'Deactivating', 'Deactivated'),
  firstWord('Mounting', 'Mounted', 'Unmounting', 'Unmounted'),
  firstWord('Reached', 'Created', 'Removed', 'Listening', 'Closed', 'Found', 'Set up', 'Queued'),
  /: Deactivated successfully/,
  /: Succeeded/,
  /: Consumed /,
  anyWord('skipped'),

  // systemd reloads
  firstWord('Reloading', 'Reloaded', 'Reload requested', 'Reexecuting', 'Detected'),
  /^Reload(?:ing)? finished/,
  /^systemd \d\b/,
  /^\/\S+:\d+: /, // a remark on a unit file: `/etc/systemd/system/a.service:12: `

  // Log-ins
  firstWord('New session', 'Session', 'Watching'),

  // The journal rotates
  /^Data hash table/,
  /suggesting rotation/,
);

const ROUTINE_OF_PROXMOX = anyOf(
  // A user logs in or runs a task: `<ann@pve> successful auth`
  /^<\S*> (?:successful|starting task|end task) /,

  // A daemon manages its workers, and the line doesn't say `failed`
  /^(?:worker|starting|server|restarting server|received signal|send HUP)\b(?!.*failed)/,

  // Guests start and stop
  /^(?:start|starting|shutdown|stop|stopping) (?:VM|CT) \d+: UPID/,
  /^(?:Starting|Stopping) (?:VM|CT) \d+$/,
  /^(?:Starting|Stopping) (?:VM|CT) \d+ \(timeout/,
  /^VM \d+ started with PID/,
  /^(?:Starting|Finished) cleanup/,
  /^Waiting for \d+ seconds/,
  /^all VMs and CTs stopped/,
  /^modified cpu set/,

  // A backup reports its progress, and the line doesn't say `with errors`
  /^INFO: (?!.*with errors)/,

  // Consoles and other clients come and go
  /^starting (?:vnc|lxc) ?(?:term)?proxy/,
  /^launch command/,
  /^read: Connection reset by peer/,
  /vanished client/,

  // Housekeeping
  /received log$/,
  /data verification successful/,
  /^auth key pair/,
  /^Clearing outdated/,
  /^got inotify poll/,
);

const ROUTINE: Partial<Record<ProgramFamily, RegExp>> = {
  kernel: ROUTINE_OF_KERNEL,
  systemd: ROUTINE_OF_SYSTEMD,
  proxmox: ROUTINE_OF_PROXMOX,
  storage: anyOf(
    /SMART Usage Attribute: 19[04] /, // 190 and 194 are temperatures
    /self-test (?:in progress|completed without)/,
    /class=(?:history|config_sync|trim|scrub)/, // ZFS maintenance
  ),
  network: /^(?:error: )?>>> Full logs available/,
  mail: anyOf(
    /: (?:uid=|message-id=|from=<)/, // Postfix queues a mail: `4F2A1: from=<root@example.com>`
    /status=sent/,
    /: removed$/,
    /^notified via/,
  ),
  time: anyOf(/^Selected source/, /^Source \S+ replaced/),
};

/** Programs that log what people do. Their lines are routine, unless they have the priority of an error. */
const EVERYDAY_PROGRAM = ignoringCase(
  anyOf(
    /^(?:sshd.*|login)$/,
    /^(?:systemd|audit|dbus-daemon|fstrim)$/,
    /^(?:pvefw-logger|spiceproxy|pveupdate)$/,
    /^\(.*\)$/, // systemd's helpers, such as `(sd-pam)`
  ),
);

/** Programs that log the commands that they run. */
const RUNS_COMMANDS = /^(?:cron|sudo|su)$/i;

/** Healthy nodes log these now and then, however they sound. */
const HARMLESS = anyOf(
  // Processors and timers
  /interrupt took/,
  /Long readout interval/,
  /hogged CPU/,
  /split.lock/,
  /CPU bug present/,
  /SMP vm created/,
  /set_numa_affinity/,
  /(?:[Ii]gnored|[Uu]nhandled) (?:rd|wr|RD|WR)(?:msr|MSR)/, // a guest probes a CPU register: `ignored rdmsr`

  // A module from outside the kernel, such as ZFS, loads
  /taints kernel/,
  /tainting kernel/,
  /kernel taint/,

  // Disks are detected or removed
  /^GPT:/,
  /GPT is invalid/,
  /No Caching mode/,
  /Assuming drive cache/,
  /Optimal transfer size/,
  /Power-on or device reset/,
  /SATA link down \(SStatus [04] /, // an empty or disabled port
  /Synchronize Cache.*DID_NO_CONNECT/,
  /No UUID available providing old NGUID/,

  // Disks are monitored
  /SMART (?:Usage|Prefailure) Attribute/,
  /number of Error Log entries/,
  /can't monitor/,
  /in smartd database/,
  /using unchecked data buffer/,

  // Volumes and RAID
  /MMP interval/,
  /discard passdown/,
  /^Not activating /,
  /excluded: device is/,
  /Rebuild\w+ event/,

  // Guests and their devices
  /^<\S*> (?:update|add|delete|move|snapshot) /, // `<ann@pve> update VM 100: -cores 2`
  /^cannot delete '\S+' - not set/,
  /terminating on signal 15/,
  /support requested feature/,
  /^vfio-pci \S+ (?:resetting|reset done)$/,
  /VF Reset msg/,
  /did not claim interface \d+ before use/,

  // The network
  /\bIN=\S* OUT=/, // a packet that the firewall logged
  /Resetting MTU/,
  /^bridge: filtering via/,
  /interface naming scheme/,
  /^ethtool: autoneg/,

  // Services
  /[Dd]eprecated/,
  /^Ignoring invalid max threads/,
  /left-over process/,
  /symlink leaves/,
  /received +signal: Hangup/,
  /Fail to open '\/proc\/\d+\/cmdline/,
  /: Failed to reset devices\.list/,

  // High availability and watchdogs
  /^relocation policy successful/,
  /^client \(PID \d+\) has disconnected cleanly/,
  /\[WD +\] resource \w+ missing a recovery key/,
  /\[WD +\] Watchdog not enabled/,
  /\[WD +\] no resources configured/,
);

/** The directory before a program's name, or the dash before that of a login shell. Both are optional. */
const PROGRAM_PREFIX = /(?:\S*\/)?-?/.source;
/** `sh`, `zsh`, `bash` and the like. */
const SHELL = '[a-z]{0,2}sh';
const KILL_TOOL = 'kill|pkill|killall|top|btop|htop|earlyoom';
/**
 * A VM was killed from outside: `terminating on signal 15 from pid 4242 (-bash)`. Proxmox VE ends a VM with the same signal,
 * but from a task or from qmeventd.
 */
const KILLED_BY_HAND = new RegExp(`terminating on signal \\d+ from pid \\d+ \\(${PROGRAM_PREFIX}(?:${SHELL}|${KILL_TOOL})\\)`);

/** The inner lines of a long report from the kernel or QEMU. */
const DETAIL = anyOf(
  // Call traces
  /^-+\[ (?:cut here|end trace)/, // `---[ end trace ]---`
  /^(?:Call Trace|Code|Modules linked in|Hardware name|Tainted|task):/,
  /^CPU: \d+ .*(?:PID|Comm):/, // `CPU: 3 PID: 4242 Comm: kvm`
  /^Workqueue: /,
  /^<\/?(?:TASK|IRQ|NMI)>/, // `</TASK>`
  /^(?:\? )?[\w.]+\+0x[\da-f]+\/0x/, // `? do_work+0x1a/0x90`
  /^"echo 0 >/, // the hint on how to silence reports of hung tasks

  // Registers
  /^\*\*\* \w+ State/, // `*** Guest State ***`
  /^[A-Z][A-Z\d]{1,4} ?[:=] *[\da-f]{4,}/, // `RAX: 00000000ffff0000`
  /^\w+=[\da-f]{8}\b/, // `reason=80000021`
  /^\w+: \w+=[\da-f]{8}\b/, // `VMExit: intr_info=00000000`

  // An out-of-memory kill, and its table of processes
  /invoked oom-killer/,
  /^oom-kill:/,
  /^oom_reaper/,
  /^Tasks state/,
  /^\[ +pid/, // the table's heading
  /^\[ *\d+\] /, // `[  4242] 0 4242 kvm`

  // Memory statistics
  /^Mem-Info:/,
  /^(?:memory|swap): usage/,
  /^Memory cgroup stats/,
  /^Node \d+ /,
  /^(?:\w+:\d+ ){3}/, // `free:12 dirty:0 mapped:34 shmem:5`
  /^lowmem_reserve/,
  /^\d+ (?:total pagecache|pages) /,
  /^(?:Free|Total) swap /,
);

/**
 * An indented line of the kernel continues the one before it, unless it names a device.
 * For example ` in module zfs`, but not ` sda: sda1`.
 */
const CONTINUATION = /^\s(?!\S+: )/;

/** Changes for the worse, which programs report without calling them errors. For text in lower case. */
const WARNING_WORDS = anyOf(
  // Something has gone
  anyWord('down', 'offline', 'lost', 'loss', 'disconnect', 'disconnected', 'removed', 'suspended', 'inaccessible'),
  anyWord('no active', 'no quorum', 'without any', 'members left', 'fallen off', 'fence', 'fenced', 'fencing'),

  // Something hangs or is slow
  anyWord('hang', 'hangs', 'hung', 'stall', 'stalled', 'stuck', 'lockup', 'blocked', 'frozen'),
  anyWord('slow', 'too long', 'took too', 'no reply', 'not ready', 'not been received'),
  /\bnot respond\w+\b/,

  // Something has crashed or is damaged
  anyWord('crash', 'crashed', 'dumped', 'died', 'dead', 'fault', 'segfault', 'exception', 'nobody cared'),
  anyWord('degraded', 'faulted', 'failing', 'unreadable', 'uncorrectable', 'unstable', 'reset', 'resetting'),
  /_fault\b/, // `io_page_fault`

  // An attempt didn't work
  anyWord('did not', 'will not', 'not successful', 'unsuccessful', 'giving up', 'unknown reason'),
  anyWord('retry', 'retransmit', 'dropped', 'dropping', 'deferred', 'bounced'),

  // A limit is reached
  anyWord('oom', 'overflow', 'flooding', 'pressure', 'limiting', 'expire', 'expired'),
  anyWord('above threshold', 'below threshold', 'over threshold', 'too quickly', 'too high', 'too low'),
  /\blimit \S+ reached\b/,
  /\bfull(?![- ](?:speed|duplex))\b/, // `queue full`, but not `full duplex`

  // Heat and power
  anyWord('too hot', 'throttled', 'over-current', 'on battery', 'battery is low', 'batteries'),
  /\boverheat\w*\b/,

  // A clock or an address is wrong
  anyWord('stepped', 'jumped', 'skew', 'duplicate', 'own address'),

  // General complaints
  anyWord('warning', 'critical', 'wrong', 'bad'),
  /\[(?:wrn|err)\]/, // Ceph's levels
);

/** Bad states that programs report as values, such as `status=bounced`. `plainWordsOf` removes most of these. */
const BAD_STATE = anyOf(
  // A service has died
  /code=dumped/,
  /code=killed(?!, status=15)/, // signal 15 is an orderly stop

  // High availability
  /=> '(?:unknown|fence)'/,
  /to '(?:fence|recovery|error)'/,
  /=> lost_\w+_lock/,

  // ZFS events
  /class=(?:checksum|io|data|delay|deadman|\w+_failure)\b/,
  /vdev_state=(?!ONLINE)/, // any state but ONLINE
  /^eid=\d+ class=.* err=[1-9]/, // any event with an error number

  // Other storage
  /HEALTH_(?:WARN|ERR)/,
  /^DegradedArray /,
  /active paths: 0$/,
  /^(?:nvme|sd)\w+: detected capacity change from \d+ to 0$/,

  // Mail and the kernel
  /status=(?:bounced|deferred)/,
  /apparmor="DENIED"/,
  /^Disabling IRQ/,
);

/** See {@link isTransient}. */
const TRANSIENT = anyOf(
  // Failed log-ins, and clients that hang up
  /(?<!SASL )[Aa]uthentication fail/, // but not SASL, by which the node logs in to its mail relay
  /pam_\w+\(/,
  /\[preauth\]/,
  /kex_exchange/,
  /problem with client/,
  /client closed connection/,
  /^connection timed out$/,

  // A guest or its agent isn't up yet
  /'guest-(?:ping|info)' failed/,
  /'guest-\S*get-\S+' failed/, // any query, such as `guest-network-get-interfaces`
  /qga command failed - unable to open/,
  anyWord('not running'),

  // The cluster's services restart
  /_(?:initialize|dispatch) failed/,
  /can't initialize service/,
  /ipcc_send_rec/,
  /RRDC? update error/,
  /^Use of uninitialized value/,

  // A connection is tried again
  /: reset [\w-]+ USB device/,
  /^libceph: osd\d+ \S+ socket closed \(con state OPEN\)/,
  /\[TOTEM \] Retransmit List/,
  /^connect to \S+:25: Network is unreachable/,
);

const APPARMOR_DENIAL = /apparmor="DENIED"/;
const MOUNTS_SHARE = /fstype="(?:nfs|cifs|fuse(?!ctl))/;
/**
 * Matches a container's AppArmor profile. The other profiles each confine one program, which is written to cope with
 * denials.
 */
const CONTAINER_PROFILE = /profile="lxc-/;
/** systemd tries to sandbox its services, and goes on if it can't. Its helpers have their names in brackets. */
const FROM_SYSTEMD = /comm="(?:\(|systemd)/;
const FROM_CONTAINER_RUNTIME = /comm="(?:runc|crun|dockerd|containerd|podman|snap-)/;
/** Operations that programs in healthy containers often try. */
const HARMLESS_OPERATION = /operation="(?:ptrace|signal|getattr|file_inherit|file_lock)"/;
/** Operations that only a runtime for nested containers really needs. */
const NESTING_OPERATION = /operation="(?:u?mount|change_profile)"/;

const GOOD_NEWS = ignoringCase(
  anyOf(
    anyWord('is up', 'link up', 'link is up', 'link status definitely up', 'recovered', 'restored'),
    /\b(?<!not )successful(?:ly)?\b/, // but not `not successful`
  ),
);

/** Words that often mean only that something optional isn't there, or that a feature goes unused. */
const ABSENCE_WORDS = new RegExp(
  anyOf(
    anyWord('does not exist', "doesn't exist", 'no such', 'missing', 'not found'),
    anyWord('not supported', 'unsupported', 'not available', 'unavailable'),
  ),
  'gi',
);

/** Rules out a match after `not`, `n't` or `be`, as in `could not be started`. */
const NOT_NEGATED = "(?<!not |n't |be )";
/** A daemon announces its start. Many give that a high priority, so that it is sure to be logged. */
const START_MESSAGE = ignoringCase(
  anyOf(
    new RegExp(`${NOT_NEGATED}\\b(?:started|started up|starting|starting up|ready)[.!]*$`), // `daemon started.`
    /\bversion\b.*\b(?:started|starting)\b/, // `chronyd version 4.3 starting`
    anyWord('listening on', 'copyright'),
  ),
);

/**
 * Before Proxmox VE 9.2.4, a line's priority is known only if its text repeats it, as that of pmxcfs does.
 * For example `[quorum] crit: no connection`.
 */
const SAYS_CRITICAL = /^\[\w+\] crit: /;
