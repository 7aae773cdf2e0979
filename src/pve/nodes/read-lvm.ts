import { cleaned, namedRows } from '../../answer/shown-text.ts';
import { byText, listOf, numberOf, rawOf, rowsOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

export type VolumeGroup = Readonly<ReturnType<typeof parseVolumeGroups>[number]>;

/** Source: GET /nodes/{node}/disks/lvm (Sys.Audit on /). */
export async function readVolumeGroups(call: Call, node: string): Promise<readonly VolumeGroup[]> {
  return parseVolumeGroups((await call.get('/nodes/{node}/disks/lvm', { node })).data);
}

/** The response is a tree, with volume groups under the root and devices under each group. */
export function parseVolumeGroups(data: unknown) {
  return namedRows(listOf(rawOf(data)['children'], 'volume groups'), 'name', (name, row) => ({
    name,
    /** In bytes. */
    size: numberOf(row['size']),
    free: numberOf(row['free']),
    volumes: numberOf(row['lvcount']),
    devices: rowsOf(row['children'])
      .flatMap((child) => cleaned(child['name']) ?? [])
      .sort(byText),
  }));
}

/** The number of a volume group's disks that LVM can't find. */
export function missingDevices({ devices }: VolumeGroup): number {
  return devices.filter((name) => name === '[unknown]' || name === 'unknown device').length;
}

/** A thin pool. If its data or metadata is full, nothing can be written to its volumes. */
export type ThinPool = Readonly<ReturnType<typeof parseThinPools>[number]>;

/** Whether a thin pool's data or metadata is completely full. LVM shows 100% only when the last block has gone. */
export function isUsedUp(used: number | undefined, size: number | undefined): boolean {
  return used !== undefined && size !== undefined && size > 0 && used >= size;
}

/** Source: GET /nodes/{node}/disks/lvmthin (Sys.Audit on /). */
export async function readThinPools(call: Call, node: string): Promise<readonly ThinPool[]> {
  return parseThinPools((await call.get('/nodes/{node}/disks/lvmthin', { node })).data);
}

export function parseThinPools(data: unknown) {
  return listOf(data, 'thin pools')
    .flatMap((row) => {
      const lv = cleaned(row['lv']);
      if (lv === undefined) return [];
      // Proxmox VE reports zeros if LVM gives no usage, as for a pool that isn't active. An active one always uses some metadata.
      const hasNoUsage = numberOf(row['metadata_used']) === 0 && numberOf(row['used']) === 0;
      return [
        {
          /** In the form `vg/lv`. */
          name: `${cleaned(row['vg']) ?? '?'}/${lv}`,
          /** In bytes. */
          size: numberOf(row['lv_size']),
          used: hasNoUsage ? undefined : numberOf(row['used']),
          metadataSize: numberOf(row['metadata_size']),
          metadataUsed: hasNoUsage ? undefined : numberOf(row['metadata_used']),
          /** `lv_state` is the fifth letter of `lvs`'s attributes. It can be `-` while only the pool's volumes are active. */
          isActive: !hasNoUsage || row['lv_state'] === 'a',
        },
      ];
    })
    .sort((a, b) => byText(a.name, b.name));
}
