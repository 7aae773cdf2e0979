import { attempt, hiddenGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from './call.ts';
import type { Rights } from './rights.ts';

/**
 * Returns the same call for a first look: it takes a privilege to reach every object below its path. Whether another access control
 * entry hides some of them takes several requests to find out, and matters only once something seems to be missing.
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
