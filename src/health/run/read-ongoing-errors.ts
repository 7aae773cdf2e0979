/**
 * Summarises the recurring errors in the journals. They quote log lines, so they aren't a fact: no check can put them into a
 * finding.
 */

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

/**
 * Returns one line of text, or undefined if there are no such errors. It sends no request, because the call has cached the
 * journal digests that the checks read.
 */
export async function readOngoingErrors(
  call: Call,
  { facts }: Examination,
  vmid: number | undefined,
): Promise<string | undefined> {
  const { data: digests } = await readLastDayDigests(call, [...(facts.journal.data?.keys() ?? [])]);
  const isWanted = (group: LineGroup): boolean =>
    group.isOngoingError === true && !hasOwnCheck(group) && (vmid === undefined || group.vmids.includes(vmid));
  const errors = digests.flatMap(({ node, linesAbout }) => {
    const { unusual, chronic } = linesAbout(isWanted);
    return [...unusual, ...chronic].map((group, rank) => ({ node, group, rank }));
  });
  // Every node's first error comes before any node's second.
  const interleaved = errors.toSorted((a, b) => a.rank - b.rank);
  const texts = [...groupBy(interleaved, ({ group }) => `${group.program} ${group.example}`).values()].map(
    (sameError) => `${shortList(unique(sameError.map(({ node }) => node)))}: ${groupText(sameError[0].group)}`,
  );
  const more = texts.length > MAX_ERRORS_SHOWN ? [`and ${texts.length - MAX_ERRORS_SHOWN} more`] : [];
  return texts.length === 0 ? undefined : [...texts.slice(0, MAX_ERRORS_SHOWN), ...more].join('; ');
}

/** Whether a check reports these lines already: those of a task, or of a known fault other than a `background` one. */
function hasOwnCheck({ fault, isOfTask }: LineGroup): boolean {
  return isOfTask || (fault !== undefined && FAULTS[fault].course !== 'background');
}
