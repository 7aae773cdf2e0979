import { attempt } from '../../api/attempt.ts';
import { hiddenGaps } from '../../api/make-gaps.ts';
import { NO_GAPS } from '../../api/reading.ts';
import type { Call } from './call.ts';
import type { Rights } from './rights.ts';

/**
 * Returns a copy of the call with a cheaper `canSeeAll`, which assumes that a privilege on a path covers every object below
 * it. Finding out whether another access control entry hides some takes several requests, and matters only once something
 * seems to be missing.
 */
export function assumingFullView<C extends Call>(call: C): C {
  const canSeeAll: Rights['canSeeAll'] = async (question) => {
    const { privilege, under, what } = question;
    const { data: isHeld } = await attempt({}, () => call.rights.has(privilege, under));
    if (isHeld === undefined) return call.rights.canSeeAll(question);
    return isHeld ? NO_GAPS : hiddenGaps([{ what, privilege, path: under }]);
  };
  return { ...call, rights: { ...call.rights, canSeeAll } };
}
