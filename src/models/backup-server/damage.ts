/**
 * Finds the snapshots that are known to be damaged, and the others of their group that this puts in doubt. Snapshots share
 * their data in chunks, so one bad chunk can spoil several.
 */
import { isUsable, type Snapshot } from '../../pbs/snapshots/read-snapshots.ts';

type SnapshotState = Pick<Snapshot, 'time' | 'finished' | 'verification' | 'datastore' | 'hasDamagedManifest' | 'missedChunkAt'>;

/**
 * - `failed`: it failed verification
 * - `chunk`: garbage collection found one of its chunks missing, and it hasn't passed verification since
 * - `manifest`: its manifest can't be read
 */
export type Damage = 'failed' | 'chunk' | 'manifest';

export function damageOf({ hasDamagedManifest, verification, missedChunkAt, datastore }: SnapshotState): Damage | undefined {
  if (hasDamagedManifest === true) return 'manifest';
  if (verification?.state === 'failed') return 'failed';
  if (missedChunkAt === undefined) return undefined;
  const hasPassedSince =
    verification?.state === 'ok' && verification.datastore === datastore && (verification.time ?? 0) >= missedChunkAt;
  return hasPassedSince ? undefined : 'chunk';
}

/** A chunk that was found to be bad or missing. */
interface BadChunk {
  readonly foundAt: number;
  /** The datastore on which it was found. */
  readonly datastore: string | undefined;
  /** The snapshots before this time may need it. */
  readonly before: number;
}

function badChunksOf(snapshot: SnapshotState): readonly BadChunk[] {
  const { time, verification, missedChunkAt = time, datastore } = snapshot;
  const damage = damageOf(snapshot);
  // Garbage collection names at least the newest snapshot that needs the chunk, so the doubt covers this one and all before
  // it.
  if (damage === 'chunk') return [{ foundAt: missedChunkAt, datastore, before: time + 1 }];
  if (damage !== 'failed') return [];
  const foundAt = verification?.time ?? time;
  return [{ foundAt, datastore: verification?.datastore, before: foundAt }];
}

/**
 * Returns the snapshots of a group that may need a bad chunk, and haven't passed verification since it was found. A verify
 * job skips snapshots that already have a result.
 */
export function doubtfulAmong<S extends SnapshotState>(snapshots: readonly S[]): ReadonlySet<S> {
  const chunks = snapshots.flatMap(badChunksOf);
  if (chunks.length === 0) return new Set();
  const oldestFirst = snapshots.filter(({ finished }) => finished).sort((a, b) => a.time - b.time);
  return new Set(chunks.flatMap((chunk) => doubtfulBecauseOf(chunk, oldestFirst)));
}

/**
 * Returns the snapshots that may need one bad chunk. A new backup takes over the chunks of the one before it, unless that is
 * marked as failed. So the doubt is handed on.
 */
function doubtfulBecauseOf<S extends SnapshotState>(chunk: BadChunk, oldestFirst: readonly S[]): readonly S[] {
  const doubtful: S[] = [];
  let isPreviousDoubtful = false;
  for (const snapshot of oldestFirst) {
    const mayHaveInheritedChunk: boolean = isPreviousDoubtful && snapshot.time >= chunk.foundAt;
    const mayNeedChunk: boolean = snapshot.time < chunk.before || mayHaveInheritedChunk;
    const isDoubtful: boolean = mayNeedChunk && isUsable(snapshot) && !isCleared(snapshot, chunk);
    if (isDoubtful) doubtful.push(snapshot);
    isPreviousDoubtful = isDoubtful;
  }
  return doubtful;
}

/**
 * Whether a passed verification shows that the snapshot doesn't need this bad chunk. A sync copies the results of
 * verifications, so both the pass and the failure can be from another datastore than the snapshot's.
 */
function isCleared({ time, verification, datastore }: SnapshotState, chunk: BadChunk): boolean {
  if (verification?.state !== 'ok') return false;
  const passedWhereChunkIsBad = verification.datastore === chunk.datastore;
  if (passedWhereChunkIsBad) return (verification.time ?? time) >= chunk.foundAt;
  const liesWhereChunkIsBad = datastore !== undefined && datastore === chunk.datastore;
  if (!liesWhereChunkIsBad) return true;
  // The chunk is bad here, and the snapshot passed only at its source. A sync fetches a chunk again once it is known to be bad,
  // so only later snapshots are safe.
  return time >= chunk.foundAt;
}
