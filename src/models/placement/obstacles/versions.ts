/** What keeps a guest from migrating while the nodes of a cluster run different versions. */

import { propertiesOf } from '../../../api/lenient.ts';
import { atLeast } from '../../../api/release.ts';
import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { isActive } from '../../../pve/inventory/guest-state.ts';
import type { PlacementFacts } from '../model.ts';
import type { Rule } from '../verdict.ts';
import type { GuestOnTarget, ParsedGuest } from './parsed-guest.ts';

/**
 * From this version on, a node adds a `uid` to a guest's `meta` setting when it writes the configuration, and refuses to
 * migrate such a guest to an older node.
 */
const UID_SINCE = '9.2.33';

// Columns: topic; whether live migration, offline migration and recovery work if the row applies; test. See `Rule`.
export const VERSION_RULES: readonly Rule<GuestOnTarget>[] = [
  ['version', 'no', 'no', 'yes', olderTarget],
  ['version', 'unknown', 'unknown', 'yes', unknownVersion],
];

function hasUid({ values }: GuestConfig): boolean {
  return propertiesOf(values.get('meta')).has('uid');
}

/** A container's restart applies its pending changes, which gives it a uid on the way. */
export function arrivesWithUid({ guest, config }: Pick<ParsedGuest, 'guest' | 'config'>, { pending }: PlacementFacts): boolean {
  const changes = pending?.get(guest.vmid) ?? [];
  return hasUid(config) || (guest.type === 'lxc' && isActive(guest) && changes.length > 0);
}

export function needsUidSupport(parsed: ParsedGuest): boolean {
  return supportsUids(parsed, parsed.guest.node) !== false && arrivesWithUid(parsed, parsed.model.facts);
}

/** Undefined if the node's version wasn't read. */
function supportsUids({ model }: ParsedGuest, node: string): boolean | undefined {
  const release = model.facts.releases?.get(node);
  return release && atLeast(release, UID_SINCE);
}

function olderTarget({ parsed, host: { node } }: GuestOnTarget): string | undefined {
  if (supportsUids(parsed, parsed.guest.node) !== true || supportsUids(parsed, node) !== false) return undefined;
  return `${requirementOf(parsed)}, but ${node} runs ${parsed.model.facts.releases?.get(node)?.text}: update it first`;
}

function unknownVersion({ parsed, host }: GuestOnTarget): string | undefined {
  if (supportsUids(parsed, host.node) === true) return undefined;
  const unreadNode = [host.node, parsed.guest.node].find((node) => supportsUids(parsed, node) === undefined);
  return unreadNode && `${requirementOf(parsed)}, and the version of ${unreadNode} is unknown`;
}

function requirementOf({ config }: ParsedGuest): string {
  return `${hasUid(config) ? 'a guest with a uid' : 'a container with pending changes'} needs ${UID_SINCE} on the target`;
}
