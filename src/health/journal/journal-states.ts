/** Judges the states that a journal has left arrays, file systems and thin pools in. */

import { formatDuration, inSentence } from '../../answer/units.ts';
import { type Cause, type Finding, type FindingTarget, onPart, related } from '../../findings/finding.ts';
import type { Watch } from '../../findings/health-run.ts';
import type { Fault } from '../../logs/digest.ts';
import { withoutPartition } from '../../logs/faults.ts';
import { ANY_DEVICE, STATES } from '../../logs/state-lines.ts';
import type { DeviceHistory, State } from '../../logs/states.ts';
import { type Directory, directoriesOn, isOnNode, loadOnDevice, type StorageMap } from '../../models/storage-map/storage-map.ts';
import { diskNamed } from '../../pve/nodes/read-disks.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { withLoad } from '../storage/storage-users.ts';
import type { LoggedFaults } from './facts.ts';
import { BEING_REBUILT, DISK_GONE, OF_LVM_RAID, OF_STATES } from './journal-advice.ts';

export const REAL_DISK = /^(?:[shv]d[a-z]+|nvme\d+n\d+|mmcblk\d+)$/;
/** These hold one guest's own file system, and never a storage. */
const OF_GUEST = /^(?:zd|rbd|drbd|nbd)\d/;
/** The kernel's name for each of LVM's RAID volumes. */
const LVM_RAID = 'mdX';
/** The kernel's lines about a disk that is pulled end within so many seconds, unless something still uses it. */
const ONE_REMOVAL = 5;
/** Someone who pulls a stick unmounts it afterwards, if systemd hasn't. */
const TIDIED_UP_IN = 10 * MINUTE;

type Open = DeviceHistory & { readonly state: State };

/** A finding about a state, with the device that the kernel names for it. */
export interface StateFinding extends Open {
  readonly finding: Finding;
}

/** A file system isn't called after its disk, which may be sound. */
export function onFileSystem(node: string, volume: string): FindingTarget {
  const disk = withoutPartition(volume);
  const on = onPart(node, REAL_DISK.test(disk) ? `file system ${volume}` : volume);
  return { ...on, formerNames: [onPart(node, REAL_DISK.test(disk) ? `/dev/${disk}` : disk).name] };
}

function targetOf(node: string, { layer, device, uuid }: DeviceHistory): FindingTarget {
  if (layer === 'array') return onPart(node, device);
  if (layer === 'thin pool') return onPart(node, `thin pool ${device}`);
  return { ...onFileSystem(node, device), device: uuid && `${node} ${uuid}` };
}

export function watchOf(node: string, { histories = [], watchedSince }: LoggedFaults): Watch {
  const objects = histories.map((history) => {
    const { name, device }: Partial<FindingTarget> = history.device === ANY_DEVICE ? {} : targetOf(node, history);
    return { name, device, faults: STATES[history.layer], endedAt: history.endedAt, wasStopped: history.stoppedAt !== undefined };
  });
  return { node, since: watchedSince, objects };
}

export function stateFindings(node: string, logged: LoggedFaults, map: StorageMap | undefined, now: number): StateFinding[] {
  const directories = map === undefined ? [] : directoriesOn(map, node);

  function ofArray(open: Open): Finding {
    const finding = findingOf(node, open, now);
    if (open.device === LVM_RAID) return { ...finding, ...OF_LVM_RAID };
    const load = map && loadOnDevice(map, node, open.device);
    if (load === undefined || load.pools.length === 0) return mayHold(finding, storagesThatMayBeOn(open.device, directories));
    return withLoad({ ...finding, on: { ...finding.on, storages: load.storages } }, load);
  }

  function ofFileSystem(open: Open): Finding | undefined {
    const { device, state } = open;
    const finding = findingOf(node, open, now);
    const storages = storagesThatMayBeOn(device, directories);
    // btrfs goes on without the member that it is called after.
    if (state.kind === 'missing-member') return mayHold(adding(finding, membersText(device, logged.faults)), storages);
    const disk = withoutPartition(device);
    const listed = diskNamed(disk, logged.disks ?? []);
    // The next stick gets the name of one that was pulled. A disk in use keeps the finding about its errors.
    if (listed?.type === 'usb' && isTidiedUp(open)) return undefined;
    const isGone = REAL_DISK.test(disk) && logged.disks !== undefined && listed === undefined;
    if (!isGone) return state.kind === 'unreadable' ? undefined : mayHold(finding, storages);
    // A node that has lost its system disk doesn't answer.
    const onOwnDisks = directories.filter(({ isOnSystemDisk }) => !isOnSystemDisk);
    const missed = storagesThatMayBeOn(device, onOwnDisks);
    if (!disk.startsWith('nvme') && !isMissed(open, missed)) return undefined;
    // It stays one fault when its first lines grow too old to be read, and only failed reads go on.
    return mayHold(adding({ ...finding, ...DISK_GONE, fault: 'read-only' }, `the node no longer lists /dev/${disk}`), missed);
  }

  function ofThinPool(open: Open): Finding {
    const thin = (map?.definitions ?? []).filter((one) => one.plugin === 'lvmthin' && isOnNode(one, node));
    const storages = thin.map(({ storage }) => storage);
    const causedBy = related<Cause>({ check: 'PVE-S05', node }, ...fullThinPools(node, map));
    const finding = { ...findingOf(node, open, now), causedBy };
    if (storages.length !== 1) return mayHold(finding, storages);
    return adding({ ...finding, on: { ...finding.on, storages } }, `holds storage ${storages[0]}`);
  }

  const judges = { array: ofArray, 'file system': ofFileSystem, 'thin pool': ofThinPool };
  return (logged.histories ?? []).filter(isOpen).flatMap((open) => {
    const finding = judges[open.layer](open);
    return finding === undefined ? [] : [{ ...open, finding }];
  });
}

/** The kernel names a thin pool only by its number. */
export function fullThinPools(node: string, map: StorageMap | undefined): readonly Cause[] {
  const thin = (map?.definitions ?? []).filter(({ plugin }) => plugin === 'lvmthin');
  return related(...thin.map(({ storage }): Cause => ({ check: 'PVE-S03', node, storage })));
}

function isOpen(history: DeviceHistory): history is Open {
  return history.state !== undefined;
}

/** Whether a disk that has gone was more than a stick: something still reads it, or it stayed mounted and may hold a storage. */
function isMissed(open: Open, directories: readonly string[]): boolean {
  const { state } = open;
  if (state.kind === 'unreadable' || state.last - state.first > ONE_REMOVAL) return true;
  return directories.length > 0 && !isTidiedUp(open);
}

function isTidiedUp({ state, stoppedAt }: Open): boolean {
  return stoppedAt !== undefined && stoppedAt - state.first <= TIDIED_UP_IN;
}

/** The API doesn't say which device a directory or a thin pool's number stands for. */
function mayHold(finding: Finding, storages: readonly string[]): Finding {
  const untraced: Finding = { ...finding, stopsWrites: finding.stopsWrites && 'maybe' };
  if (storages.length === 0) return untraced;
  const words = `it may hold ${storages.length === 1 ? 'storage' : 'storages'} ${inSentence(storages)}`;
  return adding({ ...untraced, on: { ...finding.on, storages } }, words);
}

function storagesThatMayBeOn(device: string, directories: readonly Directory[]): readonly string[] {
  if (OF_GUEST.test(device)) return [];
  const isLogicalVolume = device.startsWith('dm-');
  const possible = directories.filter(({ pool }) => pool === undefined || (isLogicalVolume && pool.kind === 'volume group'));
  return possible.map(({ storage }) => storage);
}

function membersText(label: string, faults: readonly Fault[]): string {
  const members = unique(faults.filter((fault) => fault.label === label).map(({ device }) => `/dev/${device}`));
  return members.length === 0 ? 'no line names the disk at fault' : `it has errors on ${inSentence(members)}`;
}

function adding(finding: Finding, words: string): Finding {
  return { ...finding, evidence: `${finding.evidence}; ${words}` };
}

function findingOf(node: string, open: Open, now: number): Finding {
  const { state, stoppedAt } = open;
  const { is, ...advice } = OF_STATES[state.kind];
  const age = (time: number): string => formatDuration(Math.max(0, now - time));
  const lasting = `${is} for ${state.isOnset ? '' : 'at least '}${age(state.first)}`;
  const isRebuilding = state.isRebuilding === true && stoppedAt === undefined;
  return {
    on: targetOf(node, open),
    fault: state.kind,
    faultTitle: is,
    reason: state.kind,
    stake: 'data',
    ...advice,
    ...(isRebuilding && BEING_REBUILT),
    evidence:
      stoppedAt === undefined
        ? `${lasting}${isRebuilding ? ', and being rebuilt' : ''}`
        : `${is} when last seen ${age(stoppedAt)} ago; no later line shows it healthy`,
    stopsWrites: stoppedAt === undefined ? advice.stopsWrites : undefined,
    isBeingFixed: isRebuilding,
    state: { since: state.first, isOnset: state.isOnset, knownUntil: stoppedAt ?? now },
  };
}
