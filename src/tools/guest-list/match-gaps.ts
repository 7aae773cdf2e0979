/**
 * Decides how a list of guests reports its *gaps*, the data that is missing. An answer holds three sets of them:
 *
 *     gaps                    all of them, for the lines below the table, such as `Problem:` and `Hidden:`
 *     gapsToHighlight         those in the very data that was asked for, which the renderer adds to the headline
 *     gapsAlreadyInHeadline   those that the headline mentions already, which the renderer must not add again
 *
 * Take `where=onboot=1`, if pve3 is offline with three guests, and the token can't see the configuration of a fourth. These four
 * guests are *undecided*: they may match or not. The headline has "onboot is unknown for 4 guests" already, and the renderer adds
 * what the token can't see.
 */

import type { Answer } from '../../answer/answer.ts';
import { hiddenGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { noGuestsVisible } from '../common/guest-text.ts';
import { unknownValueGaps } from './find-matches.ts';
import type { MatchList } from './read-matches.ts';

type GapFields = Pick<Answer, 'gaps' | 'gapsToHighlight' | 'gapsAlreadyInHeadline'>;

export function describeGaps(call: Call, list: MatchList): GapFields {
  const { columns, outcome: search, table } = list;
  const undecidedGaps = unknownValueGaps(search.undecided);
  // With a condition on a detail such as `onboot`, whatever the search couldn't read is highlighted too.
  const conditionGaps = columns.comparesDetail ? mergeGaps(search.gaps, undecidedGaps) : undecidedGaps;
  return {
    gaps: mergeGaps(search.gaps, undecidedGaps, table.gaps),
    gapsToHighlight: mergeGaps(conditionGaps, table.gapsToHighlight ?? NO_GAPS),
    gapsAlreadyInHeadline: findGapsAlreadyInHeadline(call, list, undecidedGaps),
  };
}

function findGapsAlreadyInHeadline(call: Call, list: MatchList, undecidedGaps: Gaps): Gaps | undefined {
  const { population, query, outcome: search } = list;
  // The headline is "This token can't see any guests", so it has said what is hidden.
  const seesNoGuests = noGuestsVisible(population.inventory, population.coverage) !== undefined;
  if (seesNoGuests) return hiddenGaps(population.coverage.hidden);
  if (!query.hasWhere) return undefined;

  // The search was finished, but time ran out while further columns were read. The headline doesn't say that yet.
  const ranOutAfterSearch = search.stop === undefined && call.remaining() < LIMIT_MS.anotherGuest;
  if (ranOutAfterSearch) return undefined;
  // The headline has "onboot is unknown for 4 guests".
  return undecidedGaps;
}
