/** Tells a fault in a boot or a shutdown from the complaints that every healthy one prints. */

import { groupBy } from '../util/collections/group-by.ts';
import { DAY, MINUTE } from '../util/time/durations.ts';
import type { BootSession } from './boot-sessions.ts';
import { linesIn } from './line-group.ts';
import { isSlowLink } from './port-changes.ts';
import { lastWordsIn } from './service-programs.ts';
import { isSpawnFailure } from './spawn-failures.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isProblem, isTransient, reportsProblem } from './tone.ts';

interface BootLines {
  /** They are judged like the lines of any other time. */
  readonly significant: readonly Bucket[];
  /** Trouble that the previous boot had too. It ranks lower. */
  readonly repeated: readonly Bucket[];
  /** Complaints that a healthy boot may or may not have. They are shown, but not as trouble. */
  readonly doubtful: readonly Bucket[];
}

const UNIT_FAILED =
  /^(?:Failed to (?:start|mount|activate)|Dependency failed|Timed out waiting)|: Failed with result|ordering cycle/;
const STORAGE_OR_NETWORK_DRIVER =
  /^(?:nvme|ahci|mpt\dsas|megaraid_sas|hpsa|smartpqi|e1000e|igb|igc|ixgbe|i40e|ice|bnx\w+|tg3|r81\d\d|mlx\d_core|atlantic|ata\d+|vfio-pci)\b/;
const DRIVER_GAVE_UP = /probe (?:of \S+ |with driver \S+ )?failed|failed to load because/;
const KVM_PROBLEM = /^kvm\w*: .*(?:disabled by|not enabled in) (?:bios|BIOS)|^kvm\w*: .*\bguest\b.* not be reliable/;

/** Of the daemons whose complaints at a boot count, these are printed while the node waits for its network and its cluster. */
const WHILE_STARTING = /quor(?:um|ate)|Dirty bit|Connection refused|\/var\/lib\/nfs|^warning: |no pools available/i;

const DISK_IS_FAILING = /Critical Warning|Failed SMART|path is down/;

/** These differ from boot to boot, or come with the firmware. */
const ALWAYS_NOISE =
  /ACPI|Firmware Bug|\[Firmware|\btsc\b|clocksource|\bBAR \d|bridge window|link down|Link is Down|uncleanly|crit: |removed PHC/i;

const SLOW_TO_STOP = /timed out\. Killing|quit\/powerdown failed|Stopping timed out/;

/** After an update of the kernel, or with other hardware, so many lines are new that being new means nothing. */
const MAX_NEW_SHARE = 0.1;

/** A healthy boot's kernel complains of a thing and moves on. It keeps at one that is broken. */
const MIN_PERSISTENCE = { seconds: 10, lines: 3 };

export function classifyBootLines(session: BootSession, previous: BootSession | undefined): BootLines {
  const before = new Set(previous?.boot.map(({ template }) => template.shape));
  const isNew = ({ template }: Bucket): boolean => !before.has(template.shape);
  const isComparable = before.size > 0 && session.boot.filter(isNew).length <= session.boot.length * MAX_NEW_SHARE;
  // A second reboot within a day is often an attempt to fix what the first one broke.
  const isSameDay = (session.bootedAt ?? 0) - (previous?.bootedAt ?? 0) < DAY;
  const goingOn = templatesJustAfterBoot(session);
  const complaints = new Set(
    session.boot.filter(({ template }) => isProblem(template.tone) && !ALWAYS_NOISE.test(template.text)),
  );
  const ofKernel = [...complaints].filter(({ template }) => template.family === 'kernel');
  const keptAt = findPersistent(ofKernel);
  const lastWords = lastWordsIn(session.boot);
  // The kernel has long found its hardware when Proxmox's daemons start.
  const probed = session.boot.find(({ template }) => template.program === 'pvedaemon')?.place ?? Number.POSITIVE_INFINITY;

  function kindOf(bucket: Bucket): keyof BootLines | undefined {
    const { fault, tone, family, program, text } = bucket.template;
    if (fault !== undefined || (isProblem(tone) && goingOn.has(bucket.template))) return 'significant';
    if (family === 'kernel' && isSlowLink(bucket.template)) return 'significant';
    const isSuspect = family === 'kernel' && complaints.has(bucket) && (bucket.place > probed || keptAt.has(bucket));
    // It asks every ten seconds, so what it says only once or twice was merely not up yet.
    if (program === 'pvestatd' && isFaultAtAnyBoot(bucket) && bucket.count <= 2) return 'doubtful';
    if (isFaultAtAnyBoot(bucket) || lastWords.has(bucket) || (isSuspect && STORAGE_OR_NETWORK_DRIVER.test(text)))
      return isNew(bucket) || isSameDay ? 'significant' : 'repeated';
    if (!complaints.has(bucket) || !isNew(bucket)) return undefined;
    if (isComparable) return 'significant';
    const hasTrace = family === 'kernel' && text.startsWith('WARNING: CPU');
    return isSuspect || hasTrace || family === 'time' || family === 'power' ? 'doubtful' : undefined;
  }

  const kinds = groupBy(session.boot, kindOf);
  return {
    significant: kinds.get('significant') ?? [],
    repeated: kinds.get('repeated') ?? [],
    doubtful: kinds.get('doubtful') ?? [],
  };
}

function findPersistent(complaints: readonly Bucket[]): ReadonlySet<Bucket> {
  const byDevice = groupBy(complaints, ({ template }) => template.names[0] ?? template.shape);
  const lasting = [...byDevice.values()].filter((buckets) => {
    const seconds = Math.max(...buckets.map(({ last }) => last)) - buckets[0].first;
    return seconds >= MIN_PERSISTENCE.seconds && linesIn(buckets) >= MIN_PERSISTENCE.lines;
  });
  return new Set(lasting.flat());
}

function templatesJustAfterBoot({ boot, work }: BootSession): ReadonlySet<Template> {
  const end = (boot.at(-1)?.last ?? 0) + 5 * MINUTE;
  return new Set(work.filter(({ first }) => first < end).map(({ template }) => template));
}

function isFaultAtAnyBoot({ template: { family, program, tone, text } }: Bucket): boolean {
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
