/** The headlines of list_node_disks. They name what check_health would report as a warning or worse. */

import { counted, formatPercent, shareOf } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { ThresholdName } from '../../config/health-thresholds.ts';
import { failedAttributes, hasErrors, judgeDisk, oddCounters } from '../../health/disks/disk-health.ts';
import { deviceName, judgePool } from '../../health/disks/zfs-health.ts';
import type { Disk } from '../../pve/nodes/read-disks.ts';
import { missingDevices, type ThinPool } from '../../pve/nodes/read-lvm.ts';
import type { NodeDisks } from '../../pve/nodes/read-node-disks.ts';
import type { ZfsPool } from '../../pve/nodes/read-zfs.ts';

/** Whether a share has reached a threshold of the health checks. */
export type IsOver = (share: number | undefined, limit: ThresholdName) => share is number;

/** For example, `Node pve1: 6 disks; ZFS pool tank DEGRADED`. */
export function nodeHeadline(node: string, part: NodeDisks | undefined, gaps: Gaps, isOver: IsOver): string {
  const parts = part === undefined ? [] : [amounts([part]), ...troubles(part, isOver)].filter((text) => text !== '');
  if (parts.length > 0) return `Node ${node}: ${parts.join('; ')}${unreadClause(gaps)}${hiddenClause(gaps)}`;
  return `Node ${node}: ${gaps.hidden.length > 0 ? "this token can't see its disks" : "its disks can't be read right now"}`;
}

/** For example, `11 disks on 2 nodes; pve1: /dev/sdb failing, ZFS pool tank DEGRADED`. */
export function clusterHeadline(parts: readonly NodeDisks[], gaps: Gaps, isOver: IsOver): string {
  const scope = `${amounts(parts) || 'No disks could be read'} on ${counted(parts.length, 'node')}`;
  const byNode = parts.flatMap((part) => {
    const found = troubles(part, isOver);
    return found.length === 0 ? [] : [`${part.node}: ${found.join(', ')}`];
  });
  return `${[scope, ...byNode].join('; ')}${unreadClause(gaps)}${hiddenClause(gaps)}`;
}

/** For example, `/dev/sda on pve1: PASSED, but 37 reallocated sectors`. */
export function smartHeadline(node: string, disk: Disk, isOver: IsOver): string {
  const { failing, heat, lifeLeft, signs } = judgeDisk(disk);
  const failed = failedAttributes(disk.smart?.attributes ?? []).length;
  const found = [
    ...(failed === 0 ? [] : [counted(failed, 'failed attribute')]),
    ...(heat === undefined ? [] : [`too hot (${heat})`]),
    ...signs.map(({ text }) => text),
    ...oddCounters(disk),
    ...wear(lifeLeft, isOver),
  ];
  const state = `${disk.path} on ${node}: ${disk.health ?? 'health unknown'}`;
  return found.length === 0 ? state : `${state}, ${failing ? '' : 'but '}${found.join(', ')}`;
}

/** Counts the disks or, if they weren't read, whatever else was. Empty if nothing was read. */
function amounts(parts: readonly NodeDisks[]): string {
  const count = (pick: (part: NodeDisks) => readonly unknown[] | undefined, one: string, many?: string): readonly string[] =>
    parts.some((part) => pick(part) !== undefined) ? [counted(parts.flatMap((part) => pick(part) ?? []).length, one, many)] : [];
  const [disks] = count((part) => part.disks, 'disk');
  return (
    disks ??
    [
      ...count((part) => part.groups, 'volume group'),
      ...count((part) => part.thin, 'thin pool'),
      ...count((part) => part.zfs, 'ZFS pool'),
      ...count((part) => part.directories, 'mounted directory', 'mounted directories'),
    ].join(', ')
  );
}

/** A headline that names no fault would otherwise vouch for the parts that gave no answer. An outage is named before it anyway. */
function unreadClause({ problems }: Gaps): string {
  const isPartial = problems.some(
    ({ broken, kind }) => broken === undefined && kind !== 'forbidden' && kind !== 'node-unreachable',
  );
  return isPartial ? "; some parts couldn't be read" : '';
}

function hiddenClause({ hidden }: Gaps): string {
  return hidden.length === 0 ? '' : `; hidden from this token: ${[...new Set(hidden.map((h) => h.what))].join(', ')}`;
}

function troubles({ disks = [], groups = [], thin = [], zfs = [] }: NodeDisks, isOver: IsOver): readonly string[] {
  return [
    ...disks.flatMap((disk) => about(disk.path, diskTroubles(disk, isOver))),
    ...groups.filter((group) => missingDevices(group) > 0).map(({ name }) => `volume group ${name} has lost a disk`),
    ...thin.flatMap((pool) => about(`thin pool ${pool.name}`, thinTroubles(pool, isOver))),
    ...zfs.flatMap((pool) => about(`ZFS pool ${pool.name}`, poolTroubles(pool, disks, isOver))),
  ];
}

function about(subject: string, found: readonly string[]): readonly string[] {
  return found.length === 0 ? [] : [`${subject} ${found.join(' and ')}`];
}

function diskTroubles(disk: Disk, isOver: IsOver): readonly string[] {
  const verdict = judgeDisk(disk);
  if (verdict.failing) return ['failing'];
  return [
    ...(hasErrors(verdict) ? ['has SMART errors'] : []),
    ...(verdict.heat === undefined ? [] : ['too hot']),
    ...wear(verdict.lifeLeft, isOver),
  ];
}

function wear(lifeLeft: number | undefined, isOver: IsOver): readonly string[] {
  const worn = lifeLeft === undefined ? undefined : 1 - lifeLeft;
  return isOver(worn, 'wear-warning') ? [`${formatPercent(worn)} worn`] : [];
}

function thinTroubles(pool: ThinPool, isOver: IsOver): readonly string[] {
  const data = shareOf(pool.used, pool.size);
  const metadata = shareOf(pool.metadataUsed, pool.metadataSize);
  return [
    ...(isOver(data, 'storage-warning') ? [`${formatPercent(data)} full`] : []),
    ...(isOver(metadata, 'metadata-warning') ? [`${formatPercent(metadata)} full (metadata)`] : []),
  ];
}

function poolTroubles(pool: ZfsPool, disks: readonly Disk[], isOver: IsOver): readonly string[] {
  const { badState, dataErrors, faults, unprotected } = judgePool(pool);
  const names = (devices: typeof faults): string => devices.map((device) => deviceName(device, disks)).join(' and ');
  const used = shareOf(pool.used, pool.size);
  return [
    ...(badState === undefined ? [] : [badState]),
    ...(dataErrors === undefined ? [] : ['has data errors']),
    ...(badState !== undefined || faults.length === 0 ? [] : [`has faults on ${names(faults)}`]),
    ...(unprotected.length === 0 ? [] : [`has no redundancy on ${names(unprotected)}`]),
    ...(isOver(used, 'zfs-warning') ? [`${formatPercent(used)} full`] : []),
  ];
}
