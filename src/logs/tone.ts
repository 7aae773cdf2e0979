/**
 * Judges how a journal line sounds, taken alone: its tone. That only helps to rank it: whether it is shown depends on the
 * node's ordinary days.
 *
 * Start reading at {@link toneOf}. It looks a line up in the lists of known lines, and otherwise goes by its words and its
 * priority.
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

function anyOf(...patterns: readonly RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'));
}

/** The routine lines of each family of programs: guests and services that start and stop, log-ins, mounts, sent mail. */
const ROUTINE: Partial<Record<ProgramFamily, RegExp>> = {
  kernel: anyOf(
    // `tap100i0: entered promiscuous mode`
    /\b(?:tap|veth|fwbr|fwln|fwpr)\w+(?: \(unregistering)?\)?:? (?:entered|left|renamed|link becomes)|: renamed from veth|^kauditd_printk_skb/,
    // `EXT4-fs (dm-7): mounted filesystem`
    /^(?:EXT4-fs|XFS) \(\w[\w-]*\): (?:mounted|[Uu]nmounting|Mounting|Ending clean|write access unavailable|orphan cleanup)/,
    // `loop0: detected capacity change from 0 to 8192`
    /^audit: (?!.*"DENIED")|^(?:loop|rbd)\d+: detected capacity change|^ ?(?:zd|rbd)\d+: p\d|^(?:docker0|br-\w+): port/,
    // `net_ratelimit: 4 callbacks suppressed`
    /^cfg80211: |^Loaded X\.509|regulatory\.db|^overlayfs: |callbacks suppressed$/,
  ),
  systemd: anyOf(
    // `Started nightly.service`
    /^(?:Start(?:ing|ed)|Stopp(?:ing|ed)|Finished|Reload(?:ing|ed)|Reexecuting|Reached|Created|Removed|Activat(?:ing|ed)|Deactivat(?:ing|ed)|Listening|Closed)\b/,
    // `Unmounted /mnt/usb`
    /^(?:(?:Unm|M)ount(?:ing|ed)|Found|Set up|Queued|Detected|New session|Session|Watching|Reload requested|systemd \d)\b/,
    // `nightly.service: Deactivated successfully`
    /: (?:Deactivated successfully|Succeeded|Consumed )|\bskipped\b|^\/\S+:\d+: |^Data hash table|suggesting rotation|^Reload(?:ing)? finished/,
  ),
  proxmox: anyOf(
    // `<ann@pve> successful auth`, `worker 4242 finished`
    /^<[^>]*> (?:successful |starting task |end task )|^(?:worker|starting|server|restarting server|received signal|send HUP)\b(?!.*failed)/,
    // `VM 100 started with PID 4242`
    /^(?:start|starting|shutdown|stop|stopping) (?:VM|CT) \d+: UPID|^VM \d+ started with PID|^(?:Starting|Finished) cleanup/,
    // `Stopping CT 200 (timeout = 60 seconds)`
    /^(?:Starting|Stopping) (?:VM|CT) \d+(?: \(timeout|$)|^Waiting for \d+ seconds|^all VMs and CTs stopped/,
    // `INFO: Finished Backup of VM 100`
    /^INFO: (?!.*with errors)|received log$|data verification successful|^modified cpu set|^auth key pair|^read: Connection reset by peer/,
    // `starting lxc termproxy`
    /vanished client|^Clearing outdated|^starting (?:vnc|lxc) ?(?:term)?proxy|^launch command|^got inotify poll/,
  ),
  // `eid=7 class=scrub_start pool='tank'`
  storage: /SMART Usage Attribute: 19[04] |self-test (?:in progress|completed without)|class=(?:history|config_sync|trim|scrub)/,
  network: /^(?:error: )?>>> Full logs available/,
  // `4F2A1: from=<root@example.com>`
  mail: /: (?:uid=|message-id=|from=<|removed$)|status=sent|^notified via/,
  time: /^Selected source|^Source \S+ replaced/,
};

/** Programs that log what people do. Their lines are routine, unless they have the priority of an error. */
const EVERYDAY_PROGRAM = /^(?:sshd.*|login|systemd|\(.*\)|audit|dbus-daemon|pvefw-logger|spiceproxy|pveupdate|fstrim)$/i;

/** Programs that log the commands that they run. */
const RUNS_COMMANDS = /^(?:cron|sudo|su)$/i;

/** Healthy nodes log these now and then, however they sound. */
const HARMLESS = anyOf(
  // `kvm: ignored rdmsr: 0x4e`
  /interrupt took|Long readout interval|hogged CPU|split.lock|(?:[Ii]gnored|Unhandled|unhandled) (?:rd|wr|RD|WR)(?:msr|MSR)/,
  // `ata3: SATA link down (SStatus 0 SControl 300)`
  /taints kernel|tainting kernel|kernel taint|^GPT:|GPT is invalid|No Caching mode|Assuming drive cache|[Dd]eprecated|SATA link down \(SStatus [04] /,
  // `SMART Prefailure Attribute: 1 changed from 80 to 81`
  /SMART (?:Usage|Prefailure) Attribute|number of Error Log entries|terminating on signal 15|Power-on or device reset/,
  // `<ann@pve> update VM 100: -cores 2`, `DROP: IN=vmbr0 OUT=`
  /^<[^>]*> (?:update|add|delete|move|snapshot) |\bIN=\S* OUT=|^Ignoring invalid max threads|^cannot delete '\S+' - not set/,
  // `vfio-pci 0000:01:00.0: reset done`
  /MMP interval|discard passdown|^vfio-pci \S+ reset(?:ting| done)$|VF Reset msg|support requested feature|left-over process|symlink leaves/,
  // `RebuildStarted event detected`
  /Resetting MTU|^Not activating |Rebuild\w+ event|excluded: device is|can't monitor|in smartd database/,
  // `Fail to open '/proc/4242/cmdline'`
  /received +signal: Hangup|Fail to open '\/proc\/\d+\/cmdline|set_numa_affinity|Synchronize Cache.*DID_NO_CONNECT/,
  // `process 4242 did not claim interface 0 before use`
  /^relocation policy successful|using unchecked data buffer|No UUID available providing old NGUID|did not claim interface \d+ before use/,
  // `MDS CPU bug present`
  /CPU bug present|SMP vm created|^bridge: filtering via|Optimal transfer size|interface naming scheme|^ethtool: autoneg/,
  /: Failed to reset devices\.list/,
  // `[WD    ] no resources configured`
  /\[WD +\] (?:resource \w+ missing a recovery key|Watchdog not enabled|no resources configured)/,
  /^client \(PID \d+\) has disconnected cleanly/,
);

/**
 * Matches a VM that was killed from a shell or by a tool such as `kill`: `terminating on signal 15 from pid 4242 (-bash)`.
 * Proxmox VE ends a VM with the same signal, but from a task or from qmeventd.
 */
const KILLED_BY_HAND = /terminating on signal \d+ from pid \d+ \((?:\S*\/)?-?(?:p?kill|killall|[a-z]{0,2}sh|[bh]?top|earlyoom)\)/;

/** The inner lines of a long report from the kernel or QEMU. */
const DETAIL = anyOf(
  // Call traces: `? do_work+0x1a/0x90`
  /^(?:\? )?[\w.]+\+0x[\da-f]+\/0x|^<\/?(?:TASK|IRQ|NMI)>|^(?:Call Trace|Mem-Info|Code|Modules linked in|Hardware name|Tainted):/,
  // Lists of processes, as after an out-of-memory kill: `[  4242] 0 4242 kvm`
  /^\[ *\d+\] |^\[ +pid|^Tasks state|^oom-kill:|^oom_reaper|invoked oom-killer|^CPU: \d+ .*(?:PID|Comm):|^task:|^Workqueue: /,
  // Registers, separators and memory statistics: `RAX: 00000000ffff0000`, `---[ end trace ]---`
  /^[A-Z][A-Z\d]{1,4} ?[:=] *[\da-f]{4,}|^\*\*\* \w+ State|^-+\[ (?:cut here|end trace)|^"echo 0 >/,
  // `reason=80000021`, `memory: usage 512kB`
  /^\w+: \w+=[\da-f]{8}\b|^\w+=[\da-f]{8}\b|^(?:memory|swap): usage|^Memory cgroup stats|^Node \d+ /,
  // Counters, as in a dump of the memory: `free:12 dirty:0 mapped:34 shmem:5`
  /^(?:\w+:\d+ ){3}|^lowmem_reserve|^\d+ (?:total pagecache|pages) |^(?:Free|Total) swap /,
);

/**
 * An indented line of the kernel continues the one before it, unless it names a device.
 * For example ` in module zfs`, but not ` sda: sda1`.
 */
const CONTINUATION = /^\s(?!\S+: )/;

/** Changes for the worse, which programs report without calling them errors. */
const WARNING_WORDS = anyOf(
  // `eno1: link is down`
  /\b(?:down|lost|loss|disconnect(?:ed)?|reset(?:ting)?|offline|degraded|faulted|removed|suspended|dropp(?:ed|ing)|expired)\b/,
  // `queue full`, but not `full duplex`
  /\b(?:hangs?|hung|stall(?:ed)?|stuck|lockup|slow|blocked|fault|segfault|exception|frozen|crash(?:ed)?|dumped|oom|fenc(?:e|ed|ing)|wrong|bad|full(?![- ](?:speed|duplex)))\b/,
  // `ups is on battery`
  /\b(?:warning|critical|unreadable|uncorrectable|throttled|overheat\w*|on battery|battery is low|stepped|jumped|retransmit)\b/,
  // `server nas not responding`
  /\b(?:not (?:respond\w+|ready|been received)|did not|no (?:active|quorum|reply)|without any|too long|took too|own address|deferred|bounced)\b/,
  // `clock skew on pve2`
  /\b(?:failing|died|dead|overflow|flooding|unstable|skew|duplicate|expire|retry|pressure|over-current|limiting|batteries)\b/,
  // `limit 100 reached`, `io_page_fault`
  /\b(?:will not|limit \S+ reached|members left|fallen off|nobody cared)\b|\[(?:wrn|err)\]|_fault\b/,
  // `temperature above threshold`
  /\b(?:(?:not |un)successful|unknown reason|giving up|inaccessible|(?:above|below|over) threshold|too (?:quickly|high|low|hot))\b/,
);

/** Bad states that programs report as values, such as `status=bounced`. `plainWordsOf` removes most of these. */
const BAD_STATE = anyOf(
  // `code=killed, status=9`, but not `code=killed, status=15`
  /code=(?:killed(?!, status=15)|dumped)|=> '(?:unknown|fence)'|to '(?:fence|recovery|error)'|status=(?:bounced|deferred)|HEALTH_(?:WARN|ERR)/,
  // `class=checksum`, `vdev_state=FAULTED`
  /class=(?:checksum|io|data|delay|deadman|\w+_failure)\b|vdev_state=(?!ONLINE)|=> lost_\w+_lock|apparmor="DENIED"/,
  // `sdb: detected capacity change from 8192 to 0`
  /^DegradedArray |active paths: 0$|^(?:nvme|sd)\w+: detected capacity change from \d+ to 0$|^Disabling IRQ|^eid=\d+ class=.* err=[1-9]/,
);

/** See {@link isTransient}. */
const TRANSIENT = anyOf(
  // `authentication failure`, `command 'guest-ping' failed`
  /(?<!SASL )[Aa]uthentication fail|pam_\w+\(|\[preauth\]|kex_exchange|problem with client|'guest-(?:ping|info|\S*get-\S+)' failed|qga command failed - unable to open|\bnot running\b/,
  // `quorum_initialize failed`, `usb 1-2: reset high-speed USB device`
  /_(?:initialize|dispatch) failed|can't initialize service|ipcc_send_rec|^Use of uninitialized value|: reset [\w-]+ USB device/,
  // `libceph: osd3 (1)192.0.2.3:6801 socket closed (con state OPEN)`
  /^libceph: osd\d+ \S+ socket closed \(con state OPEN\)|\[TOTEM \] Retransmit List/,
  // `connect to mail.example.com:25: Network is unreachable`
  /RRDC? update error|client closed connection|^connection timed out$|^connect to \S+:25: Network is unreachable/,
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

/** Matches `link is up`, but not `not successful`. */
const GOOD_NEWS = /\b(?:link (?:is |status definitely )?up|is up|recovered|restored|(?<!not )successful(?:ly)?)\b/i;

/** Words that often mean only that something optional isn't there, or that a feature goes unused. */
const ABSENCE_WORDS =
  /\b(?:does(?: not|n't) exist|no such|missing|not (?:found|supported|available)|unsupported|unavailable)\b/gi;

/**
 * Matches a daemon's announcement of its start. Many give it a high priority, so that it is sure to be logged.
 * For example `daemon started.`, but not `could not be started`.
 */
const START_MESSAGE =
  /(?<!not |n't |be )\b(?:start(?:ed|ing)(?: up)?|ready)[.!]*$|\bversion\b.*\bstart(?:ed|ing)\b|\blistening on\b|\bcopyright\b/i;

/**
 * Before Proxmox VE 9.2.4, a line's priority is known only if its text repeats it, as that of pmxcfs does.
 * For example `[quorum] crit: no connection`.
 */
const SAYS_CRITICAL = /^\[\w+\] crit: /;

/** Syslog priorities: a lower number is more severe. */
const ERROR_PRIORITY = 3;
export const WARNING_PRIORITY = 4;
const INFO_PRIORITY = 6;

/** @param family undefined for a program that isn't listed in quoted-programs.ts */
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

/** Returns the tone of the programs and lines that are listed above, or undefined for any other. */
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
    // Routine lines are left out, which mustn't happen to one with the priority of an error. A task has its own row anyway.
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
  if (kind === 'specific' || kind === 'vague') return 'error';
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
  return NESTING_OPERATION.test(message) ? !FROM_CONTAINER_RUNTIME.test(message) : HARMLESS_OPERATION.test(message);
}
