/**
 * Splits a journal's message into its shape (the text without its variable parts) and the devices, guests and addresses that
 * it names.
 */

import { MIDDLE_LEFT_OUT } from '../redact/long-text.ts';
import { shapeOf } from './log-excerpt.ts';

/** The ways in which a line names a guest. The id is the last number of three or more digits. */
const GUEST_NAMES: readonly string[] = [
  String.raw`(?:VM|CT|vm|[Cc]ontainer:?|guest|cleanup for|error for|job|lxc-start:?)[ :] ?['"]?\d{3,9}\b`,
  String.raw`(?:ct:|lxc(?:\.payload|\.monitor)?[/.-]|qemu-server/|firewall/|pve-(?:container(?:-debug)?|dbus-vmstate)@)\d{3,9}`,
  // A linked clone's volume begins with the name of its template's.
  String.raw`(?:vm|subvol|base(?:vol)?)--?\d{3,9}(?!\d|-disk-[\w.]+/)`,
  // A replication job
  String.raw`^\d{3,9}(?=-\d+: )`,
  String.raw`(?:tap|veth|fwbr|fwln|fwpr)\d{3,9}(?=[ip]\d)`,
  String.raw`(?<![-\w])\d{3,9}\.scope`,
  String.raw`(?<=:(?:qm|vz|ha)[a-z]{1,12}:)\d{3,9}(?=:)`,
];

/**
 * The names of disks, interfaces, USB and PCI devices, addresses, storages, corosync links, services and notification
 * targets.
 */
const OTHER_NAMES: readonly string[] = [
  String.raw`(?:sd[a-z]{1,2}|nvme\d+(?:n\d+)?)(?=(?:p?\d+)?\b)`,
  String.raw`(?:ata|dm-|md|zd|rbd|drbd|nbd|loop|sr|fd|mmcblk|osd\.)\d+|mpath[a-z]+`,
  String.raw`(?:en[opsx]|eth|nic|bond|vmbr|wlp)\d\w*`,
  String.raw`usb \d+-[\d.]+|[\da-f]{4}:[\da-f]{2}:[\da-f]{2}\.\d|(?<=\[)[\da-f]{2}:[\da-f]{2}\.\d(?=\])`,
  String.raw`(?<=addr:|address )(?:[\da-f]{2}:){5}[\da-f]{2}|(?<=comm=")[a-z][\w-]*`,
  String.raw`\d{1,3}(?:\.\d{1,3}){3}\b|(?:[\da-f]{1,4}:){1,6}:[\da-f:]{1,30}\b`,
  String.raw`(?:[Ss]torage|[Pp]ool|node) '[\w.-]+'|pool=[\w.-]+|(?:host|link): \d+|(?<=fstype=")(?:nfs|cifs|fuse)`,
  String.raw`link \d(?= because host)|host \d+(?= joined)`,
  String.raw`(?<=server )[\w.-]+(?= not responding)|(?<=/mnt/pve/)[\w.-]+|(?<=@)[\w.-]+(?=\.service)`,
  String.raw`(?<=Thin pool )[\w.+-]+(?= (?:meta)?data is now)`,
  String.raw`(?<=via target \x60)[\w.-]+`,
];

const NAME = new RegExp(String.raw`\b(?:${[...GUEST_NAMES, ...OTHER_NAMES].join('|')})`, 'g');
const GUEST = new RegExp(String.raw`\b(?:${GUEST_NAMES.join('|')})`);
const MAX_NAMES = 3;

/** What differs between lines that say the same: paths, quoted values, mail and MAC addresses, disks, and words with a digit. */
const VARIABLE =
  /(?<![\w/])\/[^\s'":,]+|"[^"]*"|<[^\s>]*>|\b(?:(?:[\da-f]{2}:){5}[\da-f]{2}|sd[a-z]{1,2}\b|[a-z_]*\d[\w.:+/-]*)/gi;

const DATE = String.raw`\d{4}[-/]\d\d[-/]\d\d[T ]|(?:[A-Z][a-z]{2},? )?(?:[A-Z][a-z]{2} +\d\d?|\d\d? [A-Z][a-z]{2} \d{4}) `;
const STAMPS: readonly string[] = [
  // Ceph follows the time with its thread, and Open vSwitch with a serial number.
  String.raw`\b(?:${DATE})?(?<!:)\d\d:\d\d:\d\d(?!:\w)(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?(?: [\da-f]{8,16}\b|\|\d+)?`,
  String.raw`(?<=\[) *\d+\.\d{3,}(?=\])|(?<=audit\()[\d.:]+|(?<=^ovs\|)\d+`,
  String.raw`(?<=\b(?:[Tt]hread|tid)[ =:#-])(?:0x)?[\da-f]*\d[\da-f]*\b`,
];
const STAMP = new RegExp(STAMPS.join('|'), 'g');

/** Replaces the times and thread ids that a program writes into its own messages with `#`. */
export function withoutStamps(message: string): string {
  return message.replace(STAMP, '#');
}

/** Returns a message with `#` for its variable parts, so that `I/O error, dev sda` and `I/O error, dev sdb` are equal. */
export function journalShapeOf(message: string): string {
  return shapeOf(withoutStamps(message).replace(VARIABLE, '#'));
}

/** A measure that a daemon reports again and again: how full something is, or how many sectors are bad. */
const MEASURE = /\b\d{1,3}(?:\.\d+)?%|\b\d+(?= (?:Currently unreadable|Offline uncorrectable))/;

/**
 * Returns the measure in the last line if it differs from that in the first. A pool that was 80% full in the first line can
 * be full by the last.
 */
export function changedValue(first: string | undefined, last: string | undefined): string | undefined {
  const value = last?.match(MEASURE)?.[0];
  return value === first?.match(MEASURE)?.[0] ? undefined : value;
}

/** The devices, guests and addresses that tell two faults of one shape apart. */
export function namesIn(message: string): readonly string[] {
  const names = message.match(NAME);
  return names === null ? [] : [...new Set(names)].slice(0, MAX_NAMES);
}

export function guestNamedIn(message: string): number | undefined {
  const id = GUEST.exec(message)?.[0].match(/\d{3,}/)?.[0];
  return id === undefined ? undefined : Number(id);
}

/**
 * Whether a line announces a task or its end. Such lines are logged on the task's own node, by its worker or the worker's
 * parent. Other lines can name the task of another node.
 */
export function isTaskLine(message: string): boolean {
  return /^(?:<\S*> (?:starting|end) task|[a-z ]+ (?:VM|CT) \d+:) UPID:/.test(message);
}

/** Whether a backup job's worker turns to a guest with this line, or is done with one. */
export function backupStepIn(message: string): 'begins' | 'ends' | undefined {
  if (/^INFO: Starting Backup of VM \d/.test(message)) return 'begins';
  return /^(?:INFO: Finished Backup of VM \d|ERROR: Backup of VM \d+ failed)/.test(message) ? 'ends' : undefined;
}

/** Returns the PID of the process that the kernel kills, or of the VM's process that it names. */
export function processNamedIn(message: string): number | undefined {
  const pid = /(?:Killed process |,pid=|kvm ?\[|task kvm:|\/KVM\[)(\d+)/.exec(message)?.[1];
  return pid === undefined ? undefined : Number(pid);
}

const MAX_MESSAGE_CHARS = 400;
/** The system's standard error messages. They contain no user input. */
export const ERRNO = [
  '(?:No (?:such|space|route)|Connection|Operation|Too many|Cannot allocate) [a-z ]+|Permission denied|Invalid argument',
  'Input/output error|Read-only file system|Device or resource busy|File exists|Network is unreachable|Broken pipe',
].join('|');
const FAILURE_REASON = new RegExp(
  String.raw`(?:'? failed)?(?::| -) (?:${ERRNO}|got timeout|exit code \d+|got signal \d+)(?= at /\S+ line \d+\.$|$)`,
);
const MAX_REASON_CHARS = 120;

/** Returns a message's first line. Further lines are a dump, or the rest of somebody's value. */
function dropLaterLines(message: string): string {
  if (!message.includes('\n', 1)) return message;
  const [first = '', second] = message.replace(/^\n/, '').split('\n', 2);
  // Proxmox says on the second line which part of a setting is wrong.
  const isContinued = first.endsWith('format error') && first.includes("unable to parse value of '");
  return isContinued && second ? `${first}: ${second}` : first;
}

/** Returns the reason at the end of a line, such as `: Permission denied`, or `''`. Callers keep it when they cut the line. */
export function failureSuffixOf(line: string): string {
  return FAILURE_REASON.exec(line.slice(-MAX_REASON_CHARS))?.[0] ?? '';
}

/** Returns the start of a message's first line, which is enough to sort and judge it. A long line keeps its failure reason. */
export function firstLineOf(message: string): string {
  const line = dropLaterLines(message);
  if (line.length <= MAX_MESSAGE_CHARS) return line;
  const ending = failureSuffixOf(line);
  return line.slice(0, MAX_MESSAGE_CHARS - ending.length) + ending;
}

/**
 * Returns the first line for quoting. If its middle was left out, so is its end, apart from a failure reason: the middle may
 * have said that a command or a value follows.
 */
export function wholeFirstLineOf(abridged: string): string {
  const line = dropLaterLines(abridged).trimEnd();
  const middle = line.indexOf(MIDDLE_LEFT_OUT);
  return middle < 0 ? line : `${line.slice(0, middle)} …${failureSuffixOf(line)}`;
}
