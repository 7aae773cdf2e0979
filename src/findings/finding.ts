import type { Words } from '../util/words/phrase.ts';
import type { CheckId } from './check-ids.ts';
import type { Severity, Stake } from './severity.ts';

/** The object that a finding applies to. */
export interface FindingTarget {
  /** What it is known and accepted by, e.g. `pve2`, `110`, `pve2/local`, `pve1 /dev/sdb` or `matcher backup-failures`. */
  readonly name: string;
  /** What to show people instead, if the name may hold a made-up id. It lacks the server's name, and can change between runs. */
  readonly title?: string | undefined;
  /** The name to use in commands, if it differs from `name`, e.g. `/dev/sdb`. */
  readonly object?: string | undefined;
  readonly node?: string | undefined;
  /** Set if the finding concerns several nodes. */
  readonly nodes?: readonly string[] | undefined;
  readonly vmid?: number | undefined;
  /** Set if the finding concerns several guests. */
  readonly vmids?: readonly number[] | undefined;
  readonly type?: 'qemu' | 'lxc' | undefined;
  readonly storage?: string | undefined;
  /** The storages that rest on it, or may. A finding about Ceph without them concerns all that are on it. */
  readonly storages?: readonly string[] | undefined;
  /** For a daemon of Ceph: its node. It serves the others too, so `node` stays unset. */
  readonly runsOn?: string | undefined;
  /** Identifies a disk, whose name can pass to another disk at the next boot. */
  readonly device?: string | undefined;
  /** The backup server that the object is on. */
  readonly server?: string | undefined;
  /** The namespace of a backup server that holds the object, e.g. `pbs main/office`. If that shows no backups, its mount may be gone. */
  readonly within?: string | undefined;
  /** Other names that entries and reports of earlier releases may have for it, e.g. `vzdump on pve1`. */
  readonly formerNames?: readonly string[] | undefined;
}

export function titleOf({ name, title, server }: FindingTarget): string {
  if (title === undefined) return name;
  return server === undefined ? title : `${server} ${title}`;
}

/** The guests that a finding concerns. */
export function vmidsOf({ vmid, vmids = [] }: FindingTarget): readonly number[] {
  return vmid === undefined || vmids.includes(vmid) ? vmids : [vmid, ...vmids];
}

export const CLUSTER: FindingTarget = { name: 'cluster' };

export function onNode(node: string): FindingTarget {
  return { name: node, node };
}

export function onGuest({ vmid, node, type }: Pick<FindingTarget, 'node' | 'type'> & { readonly vmid: number }): FindingTarget {
  return { name: String(vmid), vmid, node, type };
}

export function onStorage(storage: string, node?: string): FindingTarget {
  return { name: node === undefined ? storage : `${node}/${storage}`, storage, node };
}

/** Builds a target for any named object other than a node, guest or storage. */
export function onObject(
  name: string,
  place: { readonly node?: string | undefined; readonly vmid?: number | undefined } = {},
): FindingTarget {
  return { name, ...place };
}

/** Identifies a node component, such as a disk, pool or bond, as the subject of a finding. */
export function onPart(node: string, object: string): FindingTarget {
  return { name: `${node} ${object}`, object, node };
}

export function onDisk(node: string, disk: { readonly path: string; readonly serial: string | undefined }): FindingTarget {
  const { path, serial = 'unknown' } = disk;
  return { ...onPart(node, path), device: serial === 'unknown' ? undefined : `${node} ${serial}` };
}

/** The node in a name that `onNode`, `onStorage` or `onPart` made. A saved report has only these names. */
export function nodeInName(name: string, nodes: readonly string[]): string | undefined {
  return nodes.find((node) => name === node || [onStorage('', node), onPart(node, '')].some((on) => name.startsWith(on.name)));
}

/** Points to the findings of another check: those whose target has all the given fields. It has no effect if there are none. */
export interface Cause extends Partial<Pick<FindingTarget, 'name' | 'object' | 'node' | 'vmid' | 'storage'>> {
  readonly check: CheckId;
  readonly fault?: string | undefined;
  /** Only an event at or after this time. */
  readonly since?: number | undefined;
  /** True if the two are sides of one problem, and neither is known to follow from the other. They still share a row. */
  readonly isOnlyRelated?: true;
  /** True if two checks report one and the same fault, so that accepting the other's finding accepts this one. */
  readonly isSameFault?: true;
}

/** For `causedBy`: findings that belong to the same problem without being its cause. */
export function related<C extends Pick<Cause, 'check'>>(...others: readonly C[]): readonly (C & Pick<Cause, 'isOnlyRelated'>)[] {
  return others.map((other) => ({ ...other, isOnlyRelated: true }));
}

/** For `causedBy`: findings in which another check reports this very fault. */
export function sameFault(...others: readonly Cause[]): readonly Cause[] {
  return related(...others).map((other) => ({ ...other, isSameFault: true }));
}

/** Commands that change something. They are never shown without their risk. */
export interface Change {
  /** Shell lines to run one after the other. */
  readonly steps: readonly [string, ...string[]];
  /** What the change deletes, restarts or cuts off, and what must come first. */
  readonly risk: string;
}

/**
 * What to do about a finding. In shell lines, `<node>`, `<vmid>`, `<storage>` and `<name>` are filled in from the finding's target;
 * `<type>` becomes `qemu` or `lxc`, and `<qm>` becomes `qm` or `pct`.
 */
export interface Advice {
  /** Why the problem matters, in one clause. */
  readonly why?: Words | undefined;
  /** Shell commands, separated by `; `, that only look. People paste them into a root shell, so they must run as printed. */
  readonly command?: string | undefined;
  /** Set only where the data shows that it is right. */
  readonly change?: Change | undefined;
  /** A tool call that shows more, made with `see`. */
  readonly next?: Words | undefined;
  /** What to do, in one sentence of our own, because the mail has it. A check's must be true for each finding that has none. */
  readonly remark?: Words | undefined;
}

/** What follows from one of the states that a check can report. A finding in that state takes all of it. */
export type StateAdvice = Pick<Finding, keyof Advice | 'happened' | 'headline' | 'stopsWrites'>;

/** What a finding knows of the state that it reports. Times are in seconds since the epoch. */
export interface LastingState {
  /** The first line that shows it. */
  readonly since: number;
  /** False if it may be older than that line. */
  readonly isOnset: boolean;
  /** Now, unless its device has been stopped or its node has rebooted since. */
  readonly knownUntil: number;
}

export const FADINGS = ['reboot', 'age'] as const;
export type Fading = (typeof FADINGS)[number];

/** A fault's first word, e.g. `OSD_NEARFULL` for `OSD_NEARFULL osd.1`. */
export function codeOf({ fault }: Pick<Finding, 'fault'>): string | undefined {
  return fault?.split(' ')[0];
}

/** Each field of its advice replaces the check's field of that name. */
export interface Finding extends Advice {
  readonly on: FindingTarget;
  /**
   * Which fault it is, if the check can find several on one object, e.g. `scsi1`, `pveproxy` or `qmigrate 100`. A finding is known by
   * its check, its object's name and this, so it holds no figures, times or log text.
   */
  readonly fault?: string | undefined;
  /** True if it moves from object to object while it lasts. Reports and entries then know it by its fault's code alone. */
  readonly movesBetweenObjects?: boolean | undefined;
  /** What can end it without a repair: a `reboot` resets its counters, or its `age` does while its guest stays off. */
  readonly fadesWith?: Fading | undefined;
  /** What entries and reports of earlier releases may have as its fault; empty if they have none. */
  readonly formerFault?: string | undefined;
  /** Another check whose finding on this object it continues, so that a report takes the two for one. */
  readonly formerCheck?: CheckId | undefined;
  /** What to call the fault where its evidence isn't shown, if `fault` holds a made-up id, a time or a word of ours. */
  readonly faultTitle?: string | undefined;
  /** What happened, in our own words and without the object, if the check's title covers many things. People see this instead. */
  readonly happened?: string | undefined;
  /** Replaces the check's. */
  readonly headline?: string | undefined;
  /** Brief evidence for the finding, e.g. `92% of 64 GiB`. */
  readonly evidence: string;
  /** The evidence without what it quotes from a log, a task's status or a server's error. Only this goes into the mail. */
  readonly figures?: string | undefined;
  /** What went wrong, if the findings of one check can differ in that. A shortened list keeps one finding for each reason. */
  readonly reason?: string | undefined;
  /** When it last happened, if it is an event or a failed run, in seconds since the epoch. */
  readonly at?: number | undefined;
  /** Set if the journal shows a state, which holds until a later line ends it. */
  readonly state?: LastingState | undefined;
  /** For a check that `recheckBeforeAlert`: for at least how many seconds the state has lasted, if that is known. */
  readonly lastedSeconds?: number | undefined;
  /** True if a task that ends it by succeeding is running, or is about to. A report waits for the next one before it tells of it. */
  readonly isBeingFixed?: boolean | undefined;
  /** True if its storage or node is away, and that isn't known to be usual. A report announces it once, even as an info. */
  readonly isUnexpectedAbsence?: boolean | undefined;
  /** Set if writes fail on the storage that it is about, or on those that rest on its object; `maybe` if it can't be traced to them. */
  readonly stopsWrites?: 'all' | 'some' | 'maybe' | undefined;
  /** For a finding about Ceph: true if it stops or slows the I/O of guests now. */
  readonly hindersIo?: boolean | undefined;
  /** Overrides the check's default severity. */
  readonly severity?: Severity | undefined;
  /** Overrides the check's default stake. */
  readonly stake?: Stake | undefined;
  /** The findings that explain this one, the likeliest first, e.g. `[{ check: 'PVE-G01', vmid }]`. */
  readonly causedBy?: readonly Cause[] | undefined;
}
