/**
 * Separates real problems in a boot or a shutdown from the complaints (errors and warnings) that every healthy one prints.
 *
 * Lines that differ only in their numbers share a template, and a bucket holds up to a minute of them. Templates that differ
 * only in their devices share a shape.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { DAY, MINUTE } from '../util/time/durations.ts';
import type { BootSession } from './boot-sessions.ts';
import { countLines } from './line-group.ts';
import { isSlowLink } from './port-changes.ts';
import { findServiceFailureReasons } from './service-programs.ts';
import { isSpawnFailure } from './spawn-failures.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isProblem, isTransient, reportsProblem } from './tone.ts';

interface BootLines {
  /** Lines that are judged like those of any other time. */
  readonly significant: readonly Bucket[];
  /** Problems that the previous boot had too. These rank lower. */
  readonly repeated: readonly Bucket[];
  /** Complaints that a healthy boot may or may not have. These are shown, but not as problems. */
  readonly doubtful: readonly Bucket[];
}

const UNIT_FAILED =
  /^(?:Failed to (?:start|mount|activate)|Dependency failed|Timed out waiting)|: Failed with result|ordering cycle/;
const STORAGE_OR_NETWORK_DRIVER =
  /^(?:nvme|ahci|mpt\dsas|megaraid_sas|hpsa|smartpqi|e1000e|igb|igc|ixgbe|i40e|ice|bnx\w+|tg3|r81\d\d|mlx\d_core|atlantic|ata\d+|vfio-pci)\b/;
const DRIVER_GAVE_UP = /probe (?:of \S+ |with driver \S+ )?failed|failed to load because/;
const KVM_PROBLEM = /^kvm\w*: .*(?:disabled by|not enabled in) (?:bios|BIOS)|^kvm\w*: .*\bguest\b.* not be reliable/;

/** What daemons print while the node waits for its network and its cluster. */
const WHILE_STARTING = /quor(?:um|ate)|Dirty bit|Connection refused|\/var\/lib\/nfs|^warning: |no pools available/i;

const DISK_IS_FAILING = /Critical Warning|Failed SMART|path is down/;

/** Complaints that differ from boot to boot, or come from the firmware. */
const ALWAYS_NOISE =
  /ACPI|Firmware Bug|\[Firmware|\btsc\b|clocksource|\bBAR \d|bridge window|link down|Link is Down|uncleanly|crit: |removed PHC/i;

const SLOW_TO_STOP = /timed out\. Killing|quit\/powerdown failed|Stopping timed out/;

/**
 * Two boots are compared only if at most this share of the lines is new. After a kernel update or a change of hardware, so
 * many are new that it means nothing.
 */
const MAX_NEW_SHARE = 0.1;

/**
 * The kernel's complaints about a device are persistent if they reach both limits. In a healthy boot, it complains and moves
 * on.
 */
const MIN_PERSISTENCE = { seconds: 10, lines: 3 };

/** pvestatd polls every ten seconds, so what it reports only once or twice was merely not up yet. */
const MAX_EARLY_POLLS = 2;

/** What the whole boot, and the one before it, show about each line. */
interface BootContext {
  /** Whether the previous boot lacks such a line. */
  isNew(bucket: Bucket): boolean;
  /** Whether the previous boot is so similar that a new line stands out. */
  readonly isComparable: boolean;
  /** Whether the previous boot was less than a day earlier. */
  readonly isSameDay: boolean;
  readonly loggedAfterBoot: ReadonlySet<Template>;
  /** The errors and warnings, without those that are always noise. */
  readonly complaints: ReadonlySet<Bucket>;
  /** The kernel's complaints that reach {@link MIN_PERSISTENCE}. */
  readonly persistent: ReadonlySet<Bucket>;
  /** What daemons logged just before their service failed. */
  readonly failureReasons: ReadonlySet<Bucket>;
  /** The place in the journal at which Proxmox's daemons start. By then, the kernel has long finished probing the hardware. */
  readonly daemonsStart: number;
}

/** Returns the lines of a boot that matter. All others are noise. */
export function classifyBootLines(session: BootSession, previous: BootSession | undefined): BootLines {
  const context = examineBoot(session, previous);
  const kinds = groupBy(session.boot, (bucket) => classifyLine(bucket, context));
  return {
    significant: kinds.get('significant') ?? [],
    repeated: kinds.get('repeated') ?? [],
    doubtful: kinds.get('doubtful') ?? [],
  };
}

function examineBoot(session: BootSession, previous: BootSession | undefined): BootContext {
  const previousShapes = new Set(previous?.boot.map(({ template }) => template.shape));
  const isNew = ({ template }: Bucket): boolean => !previousShapes.has(template.shape);
  const complaints = new Set(
    session.boot.filter(({ template }) => isProblem(template.tone) && !ALWAYS_NOISE.test(template.text)),
  );
  return {
    isNew,
    isComparable: previousShapes.size > 0 && session.boot.filter(isNew).length <= session.boot.length * MAX_NEW_SHARE,
    isSameDay: (session.bootedAt ?? 0) - (previous?.bootedAt ?? 0) < DAY,
    loggedAfterBoot: templatesJustAfterBoot(session),
    complaints,
    persistent: findPersistent([...complaints].filter(({ template }) => template.family === 'kernel')),
    failureReasons: findServiceFailureReasons(session.boot),
    daemonsStart: session.boot.find(({ template }) => template.program === 'pvedaemon')?.place ?? Number.POSITIVE_INFINITY,
  };
}

/** Returns undefined for noise. */
function classifyLine(bucket: Bucket, boot: BootContext): keyof BootLines | undefined {
  const { fault, tone, family, program, text } = bucket.template;
  const isKnownFault = fault !== undefined;
  if (isKnownFault) return 'significant';
  if (isProblem(tone) && boot.loggedAfterBoot.has(bucket.template)) return 'significant';
  if (family === 'kernel' && isSlowLink(bucket.template)) return 'significant';
  if (program === 'pvestatd' && isProblemAtAnyBoot(bucket) && bucket.count <= MAX_EARLY_POLLS) return 'doubtful';

  const isSuspect = isSuspectKernelLine(bucket, boot);
  const isDriverProblem = isSuspect && STORAGE_OR_NETWORK_DRIVER.test(text);
  if (isProblemAtAnyBoot(bucket) || boot.failureReasons.has(bucket) || isDriverProblem) {
    // A repeat within a day stays significant: a second reboot is often an attempt to fix what the first one broke.
    return boot.isNew(bucket) || boot.isSameDay ? 'significant' : 'repeated';
  }

  const isNewComplaint = boot.complaints.has(bucket) && boot.isNew(bucket);
  if (!isNewComplaint) return undefined;
  if (boot.isComparable) return 'significant';
  // Without a similar boot to compare with, being new means little, so only a few kinds of complaint are shown.
  const hasTrace = family === 'kernel' && text.startsWith('WARNING: CPU');
  return isSuspect || hasTrace || family === 'time' || family === 'power' ? 'doubtful' : undefined;
}

/** Whether the kernel complains late in the boot, or persistently. */
function isSuspectKernelLine(bucket: Bucket, { complaints, daemonsStart, persistent }: BootContext): boolean {
  if (bucket.template.family !== 'kernel' || !complaints.has(bucket)) return false;
  return bucket.place > daemonsStart || persistent.has(bucket);
}

function findPersistent(complaints: readonly Bucket[]): ReadonlySet<Bucket> {
  const byDevice = groupBy(complaints, ({ template }) => template.names[0] ?? template.shape);
  const lasting = [...byDevice.values()].filter((buckets) => {
    const seconds = Math.max(...buckets.map(({ last }) => last)) - buckets[0].first;
    return seconds >= MIN_PERSISTENCE.seconds && countLines(buckets) >= MIN_PERSISTENCE.lines;
  });
  return new Set(lasting.flat());
}

function templatesJustAfterBoot({ boot, work }: BootSession): ReadonlySet<Template> {
  const end = (boot.at(-1)?.last ?? 0) + 5 * MINUTE;
  return new Set(work.filter(({ first }) => first < end).map(({ template }) => template));
}

/** Whether a line reports a real problem, whatever the previous boot printed. */
function isProblemAtAnyBoot({ template: { family, program, tone, text } }: Bucket): boolean {
  if (family === 'kernel') {
    return KVM_PROBLEM.test(text) || (STORAGE_OR_NETWORK_DRIVER.test(text) && DRIVER_GAVE_UP.test(text));
  }
  if (family === 'systemd') return UNIT_FAILED.test(text) || isSpawnFailure(text);
  if (!isProblem(tone) || isTransient(text) || WHILE_STARTING.test(text)) return false;
  // Many daemons report their progress with the priority of a warning.
  if (tone === 'warning' && !reportsProblem(text)) return false;
  // These two complain of every device that they can't use.
  if (program === 'smartd' || program === 'multipathd') return DISK_IS_FAILING.test(text);
  if (family === 'proxmox') return program !== 'pmxcfs';
  return family === 'storage' || family === 'network' || (family === 'guests' && program !== 'lxcfs');
}

export function significantInShutdown({ shutdown }: BootSession): readonly Bucket[] {
  return shutdown.filter(({ template }) => template.fault !== undefined || SLOW_TO_STOP.test(template.text));
}
