/**
 * Finds out which per-guest *facts* (kinds of data for the health checks) the token can read, before any guest is asked. A token
 * that can't query guest agents then gets one *gap* (reason for missing data), instead of a refused request for each VM.
 */

import { type Requirement, requirementText } from '../../api/requirement.ts';
import { type FactDefinition, type ReadContext, withSources } from './define-fact.ts';
import type { GuestFact } from './guest-reader.ts';
import type { FactGap } from './missing-data.ts';

/** Sorts the wanted per-guest facts into those that the token can read, and those that it can't, each with its gap. */
export async function splitByPrivilege({ call, wanted }: ReadContext) {
  const denied = new Map<GuestFact, FactGap>();
  const allowed = new Set<GuestFact>();
  for (const wantedFact of wanted) {
    // A fact is read only if the token can also read the per-guest facts that it depends on.
    const factAndSources = withSources(wantedFact).filter(isGuestFact);
    for (const fact of factAndSources) {
      const access = await fact.checkPrivilege?.(call);
      if (access?.held === false) denied.set(fact, missingPrivilegeGap(fact, { privilege: access.privilege, path: '/vms' }));
    }
    const isAnyDenied = factAndSources.some((fact) => denied.has(fact));
    if (!isAnyDenied) for (const fact of factAndSources) allowed.add(fact);
  }
  return { allowed: [...allowed], denied };
}

function isGuestFact(fact: FactDefinition<unknown>): fact is GuestFact {
  return 'readPart' in fact;
}

function missingPrivilegeGap({ what }: GuestFact, missingPrivilege: Requirement): FactGap {
  return { cause: 'denied', why: `checking ${what} needs ${requirementText(missingPrivilege)}`, missingPrivilege };
}
