/**
 * Decides which health checks run for a *subject*: the one guest, node, task or storage that an answer is about.
 *
 * Every subject gets the checks of what it rests on, such as nodes, storages and networks. A guest also gets those about guests.
 * A node also gets most other checks about nodes, such as those of certificates.
 *
 * A check is filed under an `area`, and its `about` says whether its findings are about the `cluster`, a `node` or a `guest`.
 */

import type { Area, CheckInfo } from '../../findings/check.ts';
import { healthChecks } from '../all-checks.ts';
import type { Check } from '../engine/define-check.ts';
import type { Subject } from './define-subject.ts';

/** The areas of what guests, tasks and storages rest on. */
export const INFRASTRUCTURE_AREAS: ReadonlySet<Area> = new Set(['cluster', 'nodes', 'storage', 'disks', 'network', 'ceph', 'ha']);

/** The checks that say what would happen if a node failed, not what is wrong now. */
export const FAILOVER_CHECKS: ReadonlySet<CheckInfo> = new Set(healthChecks.filter(({ needs }) => needs.includes('placement')));

/** The checks whose findings can concern the subject or what it rests on. */
export function checksFor({ guest, isNode = false }: Subject): readonly Check[] {
  return healthChecks.filter((check) => {
    const { area, about } = check;
    if (isOnlyAboutGuests(check)) return guest !== undefined;
    // A check about the cluster that can report one guest's part, such as "No backup job".
    if (check.runsForOneGuest) return guest !== undefined;
    // The remaining checks of failover, backups and notifications are about safeguards, which no subject rests on.
    if (FAILOVER_CHECKS.has(check) || area === 'backups' || area === 'notifications') return false;
    return INFRASTRUCTURE_AREAS.has(area) || (isNode && about === 'node');
  });
}

/** Whether a check's findings can be about what a guest rests on. */
export function isOfInfrastructure(check: CheckInfo): boolean {
  return INFRASTRUCTURE_AREAS.has(check.area) && !isOnlyAboutGuests(check);
}

/** The check of the journal (area `nodes`) is marked as being about guests, but finds the node's own faults too. */
export function isOnlyAboutGuests({ area, about }: CheckInfo): boolean {
  return about === 'guest' && area !== 'nodes';
}
