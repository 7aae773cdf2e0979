/** Leads to list_backup_snapshots if the token can't list a storage's backups, but their backup server is connected. */

import type { Answer } from '../../answer/answer.ts';
import { inSentence } from '../../answer/units.ts';
import { attemptReading } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, type Hidden, mergeGaps } from '../../api/reading.ts';
import { readServerListing } from '../../models/backups/servers/read-listing.ts';
import type { Call } from '../../pve/api/call.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { suggestCall } from '../../util/words/phrase.ts';

type WithGaps = Pick<Answer, 'gaps' | 'gapsToHighlight' | 'next'>;

/**
 * Replaces the advice to grant the backup privileges, which can also delete backups. The servers are asked, because only what they
 * hold shows whether a storage with another address is on one of them.
 */
export async function leadToServers<A extends WithGaps>(
  call: Call,
  answer: A,
  definitions: readonly StorageDefinition[],
  vmid: number | undefined,
): Promise<A> {
  const isAbout = ({ privilege, path }: Hidden, storage: string): boolean =>
    privilege === 'Datastore.AllocateSpace' && path === `/storage/${storage}`;
  const isHidden = ({ storage }: { readonly storage: string }): boolean =>
    answer.gaps.hidden.some((hidden) => isAbout(hidden, storage) && !hidden.isDetail);
  if (!definitions.some((definition) => definition.backupServer !== undefined && isHidden(definition))) return answer;
  const { data: listing } = await attemptReading(() => readServerListing(withTimeout(call, LIMIT_MS.optionalPart)));
  const connected = (listing?.joined ?? []).filter(isHidden).map(({ storage, listed: { server, datastore, namespace } }) => ({
    storage,
    args: { server: listing?.identities.length === 1 ? undefined : server, datastore, namespace: namespace || '/', vmid },
  }));
  if (connected.length === 0) return answer;

  const names = inSentence(connected.map(({ storage }) => storage));
  const withoutAdvice = (gaps: Gaps): Gaps => {
    const others = gaps.hidden.filter((hidden) => !connected.some(({ storage }) => isAbout(hidden, storage)));
    const isStillNeeded = others.some(({ privilege }) => privilege === 'Datastore.AllocateSpace');
    const hidden = isStillNeeded ? others : others.filter(({ privilege }) => privilege !== 'VM.Backup');
    return mergeGaps({ ...gaps, hidden }, unreadGaps(true, `only the backup server shows this token the backups on ${names}`));
  };
  const steps = connected.map(({ storage, args }) =>
    suggestCall('list_backup_snapshots', args, `lists the backups on ${storage}`),
  );
  return {
    ...answer,
    gaps: withoutAdvice(answer.gaps),
    gapsToHighlight: answer.gapsToHighlight && withoutAdvice(answer.gapsToHighlight),
    next: [...steps, ...(answer.next ?? [])],
  };
}
