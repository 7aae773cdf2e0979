/** The errors that keep coming in the journals. They quote lines, so they are no fact: a check can't put them into a finding. */

import { shortList } from '../../answer/units.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { FAULTS } from '../../logs/faults.ts';
import type { Call } from '../../pve/api/call.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Examination } from './examine.ts';

const MAX_ERRORS_SHOWN = 3;

/** One line of text. It sends no request, because the call has kept the digests that the checks read. */
export async function readOngoingErrors(
  call: Call,
  { facts }: Examination,
  vmid: number | undefined,
): Promise<string | undefined> {
  const { data: digests } = await readLastDayDigests(call, [...(facts.journal.data?.keys() ?? [])]);
  const isWanted = (group: LineGroup): boolean =>
    group.isOngoingError === true && !hasOwnCheck(group) && (vmid === undefined || group.vmids.includes(vmid));
  const errors = digests.flatMap(({ node, linesAbout }) => {
    const { news: unusual, chronic } = linesAbout(isWanted);
    return [...unusual, ...chronic].map((group, place) => ({ node, group, place }));
  });
  const interleaved = errors.toSorted((a, b) => a.place - b.place);
  const texts = [...groupBy(interleaved, ({ group }) => `${group.program} ${group.example}`).values()].map(
    (sameError) => `${shortList(unique(sameError.map(({ node }) => node)))}: ${groupText(sameError[0].group)}`,
  );
  const more = texts.length > MAX_ERRORS_SHOWN ? [`and ${texts.length - MAX_ERRORS_SHOWN} more`] : [];
  return texts.length === 0 ? undefined : [...texts.slice(0, MAX_ERRORS_SHOWN), ...more].join('; ');
}

function hasOwnCheck({ fault, isOfTask }: LineGroup): boolean {
  return isOfTask || (fault !== undefined && FAULTS[fault].course !== 'background');
}
