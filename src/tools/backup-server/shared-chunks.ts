import { inSentence } from '../../answer/units.ts';
import type { GroupVerdict } from '../../models/backup-server/group-verdict.ts';
import { unique } from '../../util/collections/unique.ts';

/**
 * Warns that a bad chunk may affect other backup groups too. The server doesn't report which, and marking them all as
 * doubtful would hide the one that is known to be damaged.
 */
export function sharedChunkNotes(verdicts: readonly GroupVerdict[]): readonly string[] {
  // A damaged snapshot that counts as finished has a readable manifest, so its damage is in a chunk.
  const withBadChunk = verdicts.filter(({ damaged }) => damaged.some(({ finished }) => finished));
  const datastores = unique(withBadChunk.map(({ group }) => group.datastore));
  if (datastores.length === 0) return [];
  return [
    `Groups share chunks, so others, such as a clone's, may be damaged too: verify all of ${inSentence(datastores)} without skipping verified snapshots.`,
  ];
}
