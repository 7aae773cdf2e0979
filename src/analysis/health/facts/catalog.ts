/** All facts that health checks use. Each subject has a file in facts/. */

import { ABSENT, type Fact, type FactEntry, type ReadContext } from '../read/define-fact.ts';
import { accessFacts } from './access.ts';
import { backupServerFacts } from './backup-server.ts';
import { backupFacts } from './backups.ts';
import { cephFacts } from './ceph.ts';
import { clusterFacts } from './cluster.ts';
import { deliveryFacts } from './deliveries.ts';
import { diskFacts } from './disks.ts';
import { fileSystemFacts } from './file-systems.ts';
import { firewallFacts } from './firewall.ts';
import { guestFacts } from './guests.ts';
import { haFacts } from './ha.ts';
import { hangFacts } from './hangs.ts';
import { journalFacts } from './journal.ts';
import { linkFacts } from './links.ts';
import { liveStatusFacts } from './live-status.ts';
import { networkFacts } from './network.ts';
import { nodeFacts } from './nodes.ts';
import { peerFacts } from './peers.ts';
import { replicationFacts } from './replication.ts';
import { storageFacts } from './storage.ts';
import { storageMapFacts } from './storage-map.ts';
import { taskFacts } from './tasks.ts';
import { updateFacts } from './updates.ts';

const FACTS = {
  ...clusterFacts,
  ...taskFacts,
  ...storageFacts,
  ...storageMapFacts,
  ...backupFacts,
  ...backupServerFacts,
  ...haFacts,
  ...replicationFacts,
  ...cephFacts,
  ...diskFacts,
  ...nodeFacts,
  ...networkFacts,
  ...accessFacts,
  ...updateFacts,
  ...firewallFacts,
  ...guestFacts,
  ...liveStatusFacts,
  ...fileSystemFacts,
  ...peerFacts,
  ...journalFacts,
  ...deliveryFacts,
  ...linkFacts,
  ...hangFacts,
};

export type FactName = keyof typeof FACTS;
type DataOf<E> = E extends { read(context: ReadContext): Promise<Fact<infer T>> } ? T : never;
/** Maps each fact name to the type of data its reader returns. */
export type FactData = { readonly [K in FactName]: DataOf<(typeof FACTS)[K]> };
export type HealthFacts = { readonly [K in FactName]: Fact<FactData[K]> };

export const FACT_NAMES: readonly FactName[] = Object.keys(FACTS).filter((name): name is FactName => Object.hasOwn(FACTS, name));

/** Marks all other facts as those of a product that isn't configured. */
export function withOnly(facts: Partial<HealthFacts>): HealthFacts {
  // The cast is safe: every fact name has an entry.
  return { ...Object.fromEntries(FACT_NAMES.map((name) => [name, ABSENT])), ...facts } as HealthFacts;
}

/** Looks up a `FactEntry` by name, with its data typed as unknown. */
export function entryOf(name: FactName): FactEntry<unknown> {
  return FACTS[name];
}
