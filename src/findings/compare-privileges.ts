/** Tells a privilege that a token has lost from one that it never had, and that a read needs only now. */

import { holds } from '../api/permissions.ts';
import { type Requirement, requirementText } from '../api/requirement.ts';
import type { Run } from './run-record.ts';

/** Every run needs these, so a run that didn't miss one had it. */
const ALWAYS_NEEDED: ReadonlySet<string> = new Set(['Sys.Audit', 'VM.Audit', 'Datastore.Audit']);

/** Whether the token is known to have met the requirement in that run. */
export function had({ permissions, denied }: Run, needs: Requirement): boolean {
  const { privilege, or = [], and = [], path } = needs;
  if (denied === undefined) return false;
  if (permissions === undefined) return ALWAYS_NEEDED.has(privilege) && denied.every((other) => other.privilege !== privilege);
  // The permissions don't list a path on which the token has none, so they overlook a NoAccess entry.
  if (denied.some((other) => other.path === path && other.privilege === privilege)) return false;
  const isHeld = (name: string): boolean => holds(permissions, name, path);
  return [privilege, ...or].some(isHeld) && and.every(isHeld);
}

/** What `lacking` was denied although the token of `other` had it. */
export function deniedOnlyIn(lacking: Run, other: Run): readonly string[] {
  return (lacking.denied ?? []).filter((needs) => had(other, needs)).map(requirementText);
}
