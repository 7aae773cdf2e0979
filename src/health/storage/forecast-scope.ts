/** Chooses the storages to forecast. A forecast can ask the node for free space, which hangs on any dead mount. */

import { attempt } from '../../api/attempt.ts';
import { type DirectDependencies, directDependenciesOf } from '../../models/dependencies/direct-dependencies.ts';
import { jobsWritingTo } from '../../pve/backups/job-coverage.ts';
import { readableGuests } from '../../pve/guests/config-scan.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readPending } from '../../pve/guests/read-pending.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { backupFacts } from '../backups/facts.ts';
import { type ReadContext, withSources } from '../engine/define-fact.ts';

/** A question about one guest needs only the storages of its disks and its backups, or all of them if those aren't known. */
export async function chooseStoragesToForecast(
  { call, base, subject, vmid, wanted, once }: ReadContext,
  storages: readonly Storage[],
): Promise<DirectDependencies['storages']> {
  if (subject !== undefined) return subject.storages;
  const guest = readableGuests(base.inventory).find((candidate) => candidate.vmid === vmid);
  if (guest === undefined) return 'all';

  // The guest's backups are listed first, because a request that hangs would hold that listing back.
  if (wanted.flatMap(withSources).includes(backupFacts.backups)) await once(backupFacts.backups.read);
  // The facts that read these two report their gaps.
  const { data: jobs } = await once(backupFacts.jobs.read);
  const { data: pending } = await attempt({}, () => readPending(call, guest));
  if (jobs === undefined || pending === undefined) return 'all';
  const ofDisks = directDependenciesOf(guest, parseGuestConfig(pending.running, guest.type)).storages;
  const targets = storages.filter((storage) => jobsWritingTo(storage, jobs, [guest]).length > 0);
  return [...ofDisks, ...targets.map(({ storage }) => storage)];
}
