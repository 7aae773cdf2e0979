/** Leads to list_backup_snapshots if the token can't list a storage's backups, but their backup server is connected. */

import type { Answer } from '../../answer/answer.ts';
import { inSentence } from '../../answer/units.ts';
import { attemptReading } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, type Hidden, mergeGaps } from '../../api/reading.ts';
import { readServerListing } from '../../models/backups/servers/read-listing.ts';
import type { Call } from '../../pve/api/call.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import type { StorageVolumes } from './read-volumes.ts';

interface ListedStorages extends Pick<Answer, 'gaps' | 'gapsToHighlight' | 'next'> {
  readonly sized: readonly StorageVolumes[];
}

/**
 * Replaces the advice to grant the backup privileges, which can also delete backups. The servers are asked, because only what they
 * hold shows whether a storage with another address is on one of them.
 */
export async function leadToServers<L extends ListedStorages>(call: Call, listed: L, vmid: number | undefined): Promise<L> {
  const partlyHidden = listed.sized.filter(({ isRead, isComplete }) => isRead && !isComplete).map(({ storage }) => storage);
  if (!partlyHidden.some(({ plugin }) => plugin === 'pbs')) return listed;
  const { data: listing } = await attemptReading(() => readServerListing(withTimeout(call, LIMIT_MS.optionalPart)));
  const connected = listing?.joined.filter((joined) => partlyHidden.some(({ storage }) => storage === joined.storage)) ?? [];
  if (connected.length === 0) return listed;

  const names = connected.map(({ storage }) => storage);
  // VM.Backup is granted on guests, so that advice stays while it can show another storage's backups.
  const hidesOthers = partlyHidden.some(({ storage, content }) => content.includes('backup') && !names.includes(storage));
  const isNeedless = ({ privilege, path, isDetail }: Hidden): boolean =>
    privilege === 'VM.Backup' ? !hidesOthers && !isDetail : names.some((storage) => path === `/storage/${storage}`);
  const onlyOnServer = unreadGaps(true, `only the backup server shows this token the backups on ${inSentence(names)}`);
  const withoutAdvice = (gaps: Gaps): Gaps =>
    mergeGaps({ ...gaps, hidden: gaps.hidden.filter((hidden) => !isNeedless(hidden)) }, onlyOnServer);
  const steps = connected.map(({ storage, listed: { server, datastore, namespace } }) => {
    const args = { server: listing?.identities.length === 1 ? undefined : server, datastore, namespace: namespace || '/', vmid };
    return suggestCall('list_backup_snapshots', args, `lists the backups on ${storage}`);
  });
  return {
    ...listed,
    gaps: withoutAdvice(listed.gaps),
    gapsToHighlight: listed.gapsToHighlight && withoutAdvice(listed.gapsToHighlight),
    next: [...steps, ...(listed.next ?? [])],
  };
}
