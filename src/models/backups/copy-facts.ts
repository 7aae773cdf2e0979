/** Gives each backup the facts that its list lacks. */

import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import type { BackupCopy } from './copy.ts';
import { withKeyFacts } from './encryption.ts';
import type { GuestResult } from './history/history.ts';
import { withLoggedFacts } from './history/run-copies.ts';
import { withServerFacts } from './server-facts.ts';
import type { ServerListing } from './servers/listing.ts';

/** Adds to one guest's backups what their logs, their storages' keys and their backup servers show. */
export function withAllFacts(
  copies: readonly BackupCopy[],
  results: readonly GuestResult[],
  definitions: readonly StorageDefinition[],
  listing: ServerListing | undefined,
): readonly BackupCopy[] {
  const withLogs = withLoggedFacts(copies, results);
  const withKeys = withKeyFacts(withLogs, definitions);
  return withServerFacts(withKeys, listing, definitions);
}
