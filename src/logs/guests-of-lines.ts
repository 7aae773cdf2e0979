/**
 * Finds the guest that a line concerns. QEMU's own lines and the kernel's report of a kill name only a process.
 *
 * Lines that differ only in their numbers share a template, and a bucket holds up to a minute of them.
 */

import { groupBy } from '../util/collections/group-by.ts';
import type { GuestEnd } from './digest.ts';
import { guestNamedIn } from './line-shape.ts';
import type { ProgramFamily } from './quoted-programs.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';

const VM_PID = /^VM (\d+) started with PID (\d+)/;
const OOM_VICTIM = /^oom-kill:.*task_memcg=([^,]*),/;
const VM_BEGINS = /^Started \d+\.scope/;
const GUEST_ENDS = /^(?:\d+\.scope|pve-container@\d+\.service): (?:Deactivated|Succeeded|Failed with)|^Starting cleanup for \d/;
const CONTAINER_BEGINS = /^Started (?:pve-container@|PVE LXC Container: )\d/;
const VOLUME = /^(?:dm-|loop|rbd)\d+$/;
const MOUNTED = /^EXT4-fs \S+ mounted filesystem/;
const UNMOUNTED = /^EXT4-fs \S+ unmounting filesystem/;
/** A guest's systemd unit begins or ends within this many seconds of its process. */
const NEAR_SECONDS = 5;

/** Whether the line says that its guest has stopped. */
export function endsGuest({ template }: Bucket): boolean {
  return template.vmid !== undefined && GUEST_ENDS.test(template.text);
}

export function startsContainer({ family, text }: Pick<Template, 'family' | 'text'>): boolean {
  return family === 'systemd' && CONTAINER_BEGINS.test(text);
}

export function containerStartsIn(buckets: readonly Bucket[]): ReadonlyMap<number | undefined, readonly number[]> {
  const starts = buckets.filter(({ template }) => startsContainer(template));
  const byGuest = [...groupBy(starts, ({ template }) => template.vmid)];
  return new Map(byGuest.map(([vmid, guestStarts]) => [vmid, guestStarts.flatMap(estimateTimes)]));
}

function startsVm({ family, text }: Template): boolean {
  return family === 'systemd' && VM_BEGINS.test(text);
}

/**
 * Returns each end of a guest's process, with the starts before and after it. Only systemd's lines count, because qmeventd
 * can clean up after a VM when its next run has begun.
 */
export function guestEndsIn(buckets: readonly Bucket[]): readonly GuestEnd[] {
  const changes = buckets
    .filter(({ template }) => template.family === 'systemd')
    .filter((bucket) => endsGuest(bucket) || startsVm(bucket.template) || startsContainer(bucket.template))
    .flatMap((bucket) => estimateTimes(bucket).map((time) => ({ time, bucket, isEnd: endsGuest(bucket) })))
    .sort((a, b) => a.time - b.time || a.bucket.place - b.bucket.place);
  return [...groupBy(changes, ({ bucket }) => bucket.template.vmid)].flatMap(([vmid, guestChanges]) =>
    guestChanges.flatMap(({ time, isEnd }, index) => {
      const previous = guestChanges[index - 1];
      if (vmid === undefined || !isEnd || previous?.isEnd === true) return [];
      const next = guestChanges.slice(index).find((change) => !change.isEnd);
      return [{ vmid, time, began: previous?.time, beganAgain: next?.time }];
    }),
  );
}

/** Returns a time for each of a bucket's lines, spread evenly between the first and the last. */
function estimateTimes({ first, last, count }: Bucket): readonly number[] {
  const step = (last - first) / Math.max(count - 1, 1);
  return Array.from({ length: count }, (_, at) => first + at * step);
}

/**
 * Returns a function that gives the VMID that a bucket's lines concern, if it is known.
 *
 * @param buckets oldest first
 */
export function guestFinder(buckets: readonly Bucket[]): (bucket: Bucket) => number | undefined {
  const guestByProcess = mapProcessesToGuests(buckets);
  const guestByVolumeLine = guestsOfVolumes(buckets);
  const guestOfProcess = ({ boot, process }: Bucket) => guestByProcess.get(processKey(boot, process));

  return (bucket) => {
    const namedGuest = bucket.template.vmid;
    // A kill goes by the killed process, because the first guest that its line names is the one that asked for memory.
    if (OOM_VICTIM.test(bucket.template.text)) return guestOfProcess(bucket);
    if (bucket.task !== undefined) return bucket.task.vmid ?? namedGuest;
    if (namedGuest !== undefined) return namedGuest;
    return bucket.process === undefined ? guestByVolumeLine.get(bucket) : guestOfProcess(bucket);
  };
}

/** Returns the VMIDs by {@link processKey}. A killed process that belonged to no guest is listed with `undefined`. */
function mapProcessesToGuests(buckets: readonly Bucket[]): ReadonlyMap<string, number | undefined> {
  const guestByProcess = new Map<string, number | undefined>();
  for (const bucket of buckets) {
    const [, vmid, pid] = matchBucket(bucket, 'proxmox', VM_PID);
    if (pid !== undefined) guestByProcess.set(processKey(bucket.boot, Number(pid)), Number(vmid));
    const [, cgroup] = matchBucket(bucket, 'kernel', OOM_VICTIM);
    if (cgroup !== undefined) guestByProcess.set(processKey(bucket.boot, bucket.process), guestNamedIn(cgroup));
  }

  // A process that no line links to a guest belongs to the only guest that started or stopped at that time.
  const changes = buckets.filter((bucket) => endsGuest(bucket) || startsVm(bucket.template));
  const changesBySecond = groupBy(changes, ({ first }) => Math.floor(first));
  for (const bucket of buckets.filter(canBeGuestsProcess)) {
    const key = processKey(bucket.boot, bucket.process);
    if (guestByProcess.has(key)) continue;
    const vmid = onlyGuestNear(Math.floor(bucket.last), changesBySecond);
    if (vmid !== undefined) guestByProcess.set(key, vmid);
  }
  return guestByProcess;
}

/**
 * Maps the kernel's lines about a volume to its container. The kernel knows a container's volume only as a device, which is
 * mounted while the container starts.
 */
function guestsOfVolumes(buckets: readonly Bucket[]): ReadonlyMap<Bucket, number> {
  const starts = buckets.filter(({ template }) => startsContainer(template));
  const startsBySecond = groupBy(starts, ({ first }) => Math.floor(first));
  const guestByMountedDevice = new Map<string, number | undefined>();
  const guestByLine = new Map<Bucket, number>();
  for (const bucket of buckets) {
    const { family, names, text } = bucket.template;
    const device = family === 'kernel' ? names.find((name) => VOLUME.test(name)) : undefined;
    if (device === undefined) continue;
    const key = `${bucket.boot} ${device}`;
    if (MOUNTED.test(text)) guestByMountedDevice.set(key, onlyGuestNear(Math.floor(bucket.first), startsBySecond));
    const vmid = guestByMountedDevice.get(key);
    if (vmid !== undefined) guestByLine.set(bucket, vmid);
    if (UNMOUNTED.test(text)) guestByMountedDevice.delete(key);
  }
  return guestByLine;
}

/**
 * Matches a pattern against a bucket's own first line, whose numbers differ from its template's. Returns `[]` for no match.
 * The template is tested first, because reading the line means redacting it.
 */
export function matchBucket(
  { template, message }: Bucket,
  family: ProgramFamily,
  pattern: RegExp,
): readonly (string | undefined)[] {
  return template.family === family && pattern.test(template.text) ? (pattern.exec(message.text) ?? []) : [];
}

function processKey(boot: number, process: number | undefined): string {
  return `${boot} ${process}`;
}

function canBeGuestsProcess({ template, process }: Bucket): boolean {
  if (process === undefined) return false;
  return template.family === 'guests' || (template.fault !== undefined && /\bkvm\b/i.test(template.text));
}

/** Returns the guest that started or stopped around this second, if exactly one did. */
function onlyGuestNear(second: number, changesBySecond: ReadonlyMap<number, readonly Bucket[]>): number | undefined {
  const vmids = new Set<number | undefined>();
  for (let at = second - NEAR_SECONDS; at <= second + NEAR_SECONDS; at += 1) {
    for (const { template } of changesBySecond.get(at) ?? []) vmids.add(template.vmid);
  }
  return vmids.size === 1 ? [...vmids][0] : undefined;
}
