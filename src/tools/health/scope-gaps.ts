/** For a token that is limited to some pools or guests, sets apart what it isn't meant to see, so that no answer lists that. */

import type { Requirement } from '../../api/requirement.ts';
import type { Examination } from '../../health/run/examine.ts';
import { isOutOfScope } from '../../pve/inventory/token-scope.ts';

/** Marks the missing privileges that lie outside the token's scope, which makes their gaps expected ones. */
export function markOutOfScope<E extends Examination>(examination: E): E {
  const { tokenScope, gaps, verdict } = examination;
  if (tokenScope === undefined) return examination;
  const mark = <R extends Requirement>(needs: R): R => ({ ...needs, isOutOfScope: isOutOfScope(needs.privilege) });
  const checkGaps = verdict.checkGaps.map((gap) =>
    gap.cause === 'denied' ? { ...gap, missingPrivilege: mark(gap.missingPrivilege) } : gap,
  );
  return { ...examination, gaps: { ...gaps, hidden: gaps.hidden.map(mark) }, verdict: { ...verdict, checkGaps } };
}
