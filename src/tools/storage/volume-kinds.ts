/** Counts volumes by their kind of content, as rows and as words. */

import { bytes, int, type RowOf, text, time } from '../../answer/spec.ts';
import { counted, inSentence, totalSize } from '../../answer/units.ts';
import type { Volume } from '../../pve/storage/read-storage-content.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { sizesAddUp, totalSizeText, totalUsed } from './volume-sizes.ts';
import { CONTENT_NOUNS, type PlacedVolume, volumeColumns } from './volume-table.ts';

export const kindColumns = {
  storage: text(),
  node: text('local storages only'),
  content: text(),
  volumes: int(),
  size: bytes(),
  newest: time(),
  oldest: time(),
  used: volumeColumns.used,
};

/** Returns a storage's totals for each kind of content. */
export function kindRows(storage: string, volumes: readonly PlacedVolume[]): readonly RowOf<typeof kindColumns>[] {
  return [...groupBy(volumes, ({ content }) => content)].map(([content, sameKind]) => {
    const size = sizesAddUp(sameKind) ? totalSize(sameKind) : 0;
    const times = sameKind.flatMap((volume) => volume.time ?? []);
    return {
      storage,
      node: sameKind[0].node,
      content,
      volumes: sameKind.length,
      size: size === 0 ? undefined : size,
      newest: times.length === 0 ? undefined : Math.max(...times),
      oldest: times.length < 2 ? undefined : Math.min(...times),
      used: totalUsed(sameKind),
    };
  });
}

export function nounFor(kind: string): string {
  return CONTENT_NOUNS[kind] ?? `${kind} file`;
}

/** For example, `5 ISO images (6.2 GiB) and 1 backup`. */
export function amountsText(volumes: readonly Volume[]): string {
  const kinds = [...groupBy(volumes, ({ content }) => content)].map(([kind, sameKind]) => {
    const size = totalSizeText(sameKind);
    return `${counted(sameKind.length, nounFor(kind))}${size === undefined ? '' : ` (${size})`}`;
  });
  return inSentence(kinds);
}
