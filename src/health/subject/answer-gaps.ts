import { inSentence } from '../../answer/units.ts';
import { type Gaps, mergeGaps, truncationGaps, unreadGaps } from '../../api/reading.ts';
import { unique } from '../../util/collections/unique.ts';
import { type CheckGap, isUnexpectedGap } from '../engine/missing-data.ts';
import { gapsOf, isReportedElsewhere, UNKNOWN_RULES } from '../run/check-gaps.ts';
import { hiddenData, INVENTORY, missingData } from '../run/data-names.ts';

/** What the checks couldn't read, besides what the answer reports already. */
export function toAnswerGaps(checkGaps: readonly CheckGap[], told: Gaps): Gaps {
  const lacking = new Set(
    [...told.hidden, ...told.problems.flatMap(({ needs }) => needs ?? [])].map(({ privilege }) => privilege),
  );
  const isTold = ({ places = [], broken, needs, kind, nodes = [] }: CheckGap): boolean =>
    (needs !== undefined && lacking.has(needs.privilege)) ||
    told.problems.some(
      (problem) =>
        (broken !== undefined && problem.broken !== undefined) ||
        (kind === 'timeout' && problem.kind === kind && nodes.length === 1 && nodes[0] === problem.where.node) ||
        places.some(({ storage }) => storage !== undefined && storage === problem.where.storage),
    );
  const unreported = checkGaps.filter(
    (one) => [undefined, 'spared'].includes(one.skipped) && one.isByDesign !== true && !isTold(one),
  );
  const unexplained = unreported.filter((one) => !isReportedElsewhere(one));
  const [news, usual] = [unexplained.filter((one) => isUnexpectedGap(one)), unexplained.filter((one) => !isUnexpectedGap(one))];
  const rules = unique(checkGaps.filter(({ what }) => what === UNKNOWN_RULES).map(({ why }) => String(why)));
  return mergeGaps(
    unreadGaps(rules.length > 0, inSentence(rules, 'and', 2)),
    gapsOf(unreported, hiddenData, told.hidden),
    unreadGaps(news.length > 0, `${namesOf(news)} couldn't be checked`),
    truncationGaps(usual.length > 0, `not checked: ${namesOf(usual)}`, namesOf(usual)),
  );
}

function namesOf(checkGaps: readonly CheckGap[]): string {
  return inSentence(missingData(checkGaps)) || `${INVENTORY} (${inSentence(unique(checkGaps.map(({ why }) => String(why))))})`;
}
