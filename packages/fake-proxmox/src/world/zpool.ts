/**
 * A ZFS pool of one disk or one mirror, which reacts to faults and commands as OpenZFS 2.3.2 does. Each method returns the pool,
 * so that a test can tell a story: `pool.offline(a).online(a, at).finishResilver(at + 60).show()`. Times are in seconds since the epoch.
 */

import type { NodeDisks } from './types.ts';
import { GIB, TIB } from './units.ts';
import { REMARKS, SCAN_LINES, vdev } from './zpool-status.ts';

interface ErrorCounts {
  read: number;
  write: number;
  cksum: number;
}

interface Member extends ErrorCounts {
  name: string;
  state: 'ONLINE' | 'OFFLINE' | 'REMOVED' | 'FAULTED';
  /** The disk that takes its place when the resilver has finished. */
  successor?: string;
}

interface ZpoolSpec {
  readonly name: string;
  /** Several disks form a mirror. */
  readonly disks: readonly string[];
  /** In bytes. */
  readonly size?: number;
  readonly allocated?: number;
}

const NO_ERRORS: ErrorCounts = { read: 0, write: 0, cksum: 0 };

export class Zpool {
  private readonly name: string;
  private readonly members: Member[];
  private readonly size: number;
  private allocated: number;
  private scan: string | undefined;
  private isSuspended = false;
  private damagedBlocks = 0;
  /** The length of ZFS's list of data errors, which can differ from the damage that exists. */
  private listedErrors = 0;

  constructor({ name, disks, size = TIB, allocated = size / 4 }: ZpoolSpec) {
    this.name = name;
    this.members = disks.map((disk) => ({ name: disk, state: 'ONLINE', ...NO_ERRORS }));
    this.size = size;
    this.allocated = allocated;
  }

  // What can go wrong

  /** A disk vanishes. If it was the last one, the pool is suspended, and goes on calling it ONLINE. */
  pull(disk: string): this {
    const isLast = this.members.every(({ name, state }) => name === disk || state !== 'ONLINE');
    if (!isLast) return this.change(disk, { state: 'REMOVED' });
    this.isSuspended = true;
    this.listedErrors = 9;
    return this.change(disk, { read: 3, write: 6 });
  }

  /** ZFS gives up on a disk that has too many errors. */
  fault(disk: string, counts: Partial<ErrorCounts>): this {
    return this.change(disk, { state: 'FAULTED', ...counts });
  }

  /** A disk has errors that ZFS makes up for. */
  countErrors(disk: string, counts: Partial<ErrorCounts>): this {
    return this.change(disk, counts);
  }

  /** Some blocks lose their last good copy, and a read of them fails. */
  damage(blocks: number): this {
    this.damagedBlocks = blocks;
    return this.readDamage();
  }

  /** Writes until they fail. ZFS keeps a reserve, which `zpool list` counts as free. */
  fill(): this {
    this.allocated = this.capacity();
    return this;
  }

  // What an administrator can do

  offline(disk: string): this {
    return this.change(disk, { state: 'OFFLINE' });
  }

  /** The disk and the pool are ONLINE at once, although the resilver has only begun. */
  online(disk: string, at: number): this {
    return this.change(disk, { state: 'ONLINE' }).startResilver(at);
  }

  replace(disk: string, successor: string, at: number): this {
    return this.change(disk, { successor }).startResilver(at);
  }

  /** A resilver that doesn't meet the damaged blocks empties the list of data errors. */
  finishResilver(at: number): this {
    for (const { name, successor } of this.members)
      if (successor !== undefined) this.change(name, { name: successor, successor: undefined, state: 'ONLINE', ...NO_ERRORS });
    this.scan = SCAN_LINES.resilvered(at);
    this.listedErrors = 0;
    return this;
  }

  /** Resets the error counts, resumes the pool and takes FAULTED disks back. */
  clear(at: number): this {
    this.isSuspended = false;
    for (const { name, state } of this.members) {
      this.change(name, NO_ERRORS);
      if (state === 'FAULTED') this.online(name, at);
    }
    return this;
  }

  /** The import at a node's boot forgets as much as `zpool clear` does. */
  reboot(at: number): this {
    return this.clear(at);
  }

  startScrub(at: number): this {
    this.scan = SCAN_LINES.scrubbing(at);
    return this;
  }

  /** Empties the list of data errors, whatever damage there is. */
  cancelScrub(at: number): this {
    this.scan = SCAN_LINES.cancelled(at);
    this.listedErrors = 0;
    return this;
  }

  /** Finishes a scrub, which lists the damage that exists. */
  scrub(at: number, took?: string): this {
    this.scan = SCAN_LINES.scrubbed(at, this.damagedBlocks, took);
    return this.readDamage();
  }

  /** Deletes the damaged volume. It stays on the list of errors until a scan ends. */
  deleteDamage(): this {
    this.damagedBlocks = 0;
    return this;
  }

  // What the API shows

  /** Returns the pool's row in the node's list, and its details. */
  show(): NodeDisks['zfs'][number] {
    const { name, size, allocated, scan, listedErrors } = this;
    const groupState = this.members.every(({ state }) => state === 'ONLINE') ? 'ONLINE' : 'DEGRADED';
    const state = this.isSuspended ? 'SUSPENDED' : groupState;
    const disks = this.members.map(showMember);
    const devices = disks.length > 1 ? [vdev('mirror-0', { state: groupState }, ...disks)] : disks;
    const errors = listedErrors === 0 ? 'No known data errors' : `${listedErrors} data errors, use '-v' for a list`;
    const children = [vdev(name, { state: groupState }, ...devices)];
    return {
      row: { name, size, alloc: allocated, free: size - allocated, frag: 0, dedup: 1, health: state },
      detail: { name, state, ...this.chooseRemark(), ...(scan === undefined ? {} : { scan }), errors, leaf: 0, children },
    };
  }

  /** Returns the figures of a storage that has the whole pool. Unlike the pool's own, they leave out the reserve. */
  showStorage(): { readonly total: number; readonly used: number; readonly avail: number } {
    const total = this.capacity();
    return { total, used: this.allocated, avail: total - this.allocated };
  }

  private chooseRemark(): Readonly<Record<string, string>> {
    const hasDisk = (wanted: Member['state']): boolean => this.members.some(({ state }) => state === wanted);
    if (this.scan?.startsWith('resilver in progress')) return REMARKS.resilvering;
    if (this.isSuspended) return REMARKS.suspended;
    if (this.listedErrors > 0) return REMARKS.damaged;
    if (hasDisk('FAULTED')) return REMARKS.faulted;
    if (this.members.some(({ read, write, cksum }) => read + write + cksum > 0)) return REMARKS.errorsCounted;
    if (hasDisk('OFFLINE')) return REMARKS.offline;
    return hasDisk('REMOVED') ? REMARKS.removed : {};
  }

  private capacity(): number {
    return this.size - Math.min(Math.ceil(this.size / 32), 128 * GIB);
  }

  private startResilver(at: number): this {
    this.scan = SCAN_LINES.resilvering(at);
    return this;
  }

  private readDamage(): this {
    this.listedErrors = this.damagedBlocks;
    for (const member of this.members) member.cksum += this.damagedBlocks;
    return this;
  }

  private change(disk: string, fields: Partial<Member>): this {
    const member = this.members.find(({ name }) => name === disk);
    if (member === undefined) throw new Error(`The pool ${this.name} has no disk ${disk}.`);
    Object.assign(member, fields);
    return this;
  }
}

function showMember({ name, successor, ...fields }: Member, index: number): ReturnType<typeof vdev> {
  const disk = vdev(name, { ...fields, msg: fields.state === 'FAULTED' ? 'too many errors' : '' });
  if (successor === undefined) return disk;
  return vdev(`replacing-${index}`, { state: fields.state === 'ONLINE' ? 'ONLINE' : 'DEGRADED' }, disk, vdev(successor));
}
