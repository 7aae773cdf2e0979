import { inSentence } from '../../answer/units.ts';
import { reportsNoSize, type Storage, storageLabel } from '../../pve/storage/read-storage.ts';

/** Names the storages that report no size, if there are any, to explain their empty cells. */
export function unknownSizeText(storages: readonly Storage[]): string | undefined {
  const labels = storages.filter(reportsNoSize).map(storageLabel);
  if (labels.length === 0) return undefined;
  if (labels.length === 1) return `Storage ${labels[0]} reports no size, so its free space is unknown`;
  return `Storages ${inSentence(labels, 'and', 3)} report no size, so their free space is unknown`;
}
