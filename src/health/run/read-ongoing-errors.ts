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

const MAX_NAMED = 3;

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
    const { news, chronic } = linesAbout(isWanted);
    return [...news, ...chronic].map((group, place) => ({ node, group, place }));
  });
  const inTurns = errors.toSorted((a, b) => a.place - b.place);
  const texts = [...groupBy(inTurns, ({ group }) => `${group.program} ${group.example}`).values()].map(
    (same) => `${shortList(unique(same.map(({ node }) => node)))}: ${groupText(same[0].group)}`,
  );
  const more = texts.length > MAX_NAMED ? [`and ${texts.length - MAX_NAMED} more`] : [];
  return texts.length === 0 ? undefined : [...texts.slice(0, MAX_NAMED), ...more].join('; ');
}

function hasOwnCheck({ fault, isOfTask }: LineGroup): boolean {
  return isOfTask || (fault !== undefined && FAULTS[fault].course !== 'background');
}
