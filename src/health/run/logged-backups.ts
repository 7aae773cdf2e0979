/**
 * If a storage's backups can't be listed, the logs of backup tasks stand in for the list. This file tells the report which
 * storages, checks and guests that concerns. `LoggedBackups` describes the fields.
 */

import type { CheckContext } from '../../findings/check.ts';
import type { LoggedBackups } from '../../findings/health-run.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { restsOnLogs } from '../../models/backups/coverage.ts';
import type { ClusterBackups } from '../../models/backups/read-coverage.ts';
import { findUnlistedPlace } from '../../models/backups/read-coverage.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { HealthFacts } from '../all-facts.ts';
import { listCoverage } from '../backups/judged-backups.ts';
import type { Check } from '../engine/define-check.ts';

/**
 * Each place is a storage, or one node's part of a local storage. Logs replace its list in two cases:
 * - `state` is `logs`: the token was refused the list
 * - `standIn` is set: the storage is switched off as usual, or a hanging request blocks its node
 */
type Places = ClusterBackups['places'];

export function loggedBackupsOf(checks: readonly Check[], facts: HealthFacts, context: CheckContext): LoggedBackups | undefined {
  const { data: backups } = facts.backups;
  if (backups === undefined) return undefined;
  const { data: guests = [] } = facts.guests;
  const unlistedPlaces = findUnlistedPlaces(backups.places, guests);
  const reliesOnLogs = unlistedPlaces.length > 0 || backups.places.some(({ standIn }) => standIn);
  const coverage = reliesOnLogs ? listCoverage(facts, context) : [];
  const targets = coverage.flatMap(({ targets = [] }) => targets);
  const storagesInUse = new Set([...targets, ...backups.backups].map(({ storage }) => storage));
  return {
    places: unlistedPlaces.map(({ storage }) => ({ storage, isInUse: storagesInUse.has(storage) })),
    listed: fullyListedStorages(backups.places, unlistedPlaces),
    ...classifyChecks(checks),
    guests: coverage.map(summariseGuest),
  };
}

/** Returns the places where the token can't list the backups of at least one guest. */
function findUnlistedPlaces(places: Places, guests: readonly Guest[]): Places {
  return places
    .filter(({ state }) => state === 'logs')
    .filter((place) => guests.some((guest) => !guest.template && findUnlistedPlace([place], place.storage, guest)));
}

function fullyListedStorages(places: Places, unlistedPlaces: Places): readonly string[] {
  const isListed = (place: Places[number]): boolean =>
    place.state !== 'unreachable' && place.standIn === undefined && !unlistedPlaces.includes(place);
  return [...groupBy(places, ({ storage }) => storage)]
    .filter(([, storagePlaces]) => storagePlaces.every(isListed))
    .map(([storage]) => storage);
}

/** Returns the ids of the checks that use the logs to find faults, that use them only to grade, and that need real lists. */
function classifyChecks(
  checks: readonly Check[],
): Pick<LoggedBackups, 'checksOfBackups' | 'checksGradedByBackups' | 'needLists'> {
  // Sizes, verification and a backup server's copies never come from logs.
  const checksUsingLogs = checks.filter(({ needs }) => !needs.includes('backupDetails') && !needs.includes('serverBackups'));
  return {
    checksOfBackups: checksUsingLogs.filter(({ needs }) => needs.includes('backups')).map(({ id }) => id),
    checksGradedByBackups: checksUsingLogs
      .filter(({ id, uses }) => uses.includes('backups') && id.startsWith('PVE-'))
      .map(({ id }) => id),
    needLists: checks.filter(({ needs }) => needs.includes('backupDetails')).map(({ id }) => id),
  };
}

function summariseGuest(coverage: GuestCoverage): LoggedBackups['guests'][number] {
  const usableByStorage = groupBy(coverage.usableCopies, ({ storage }) => storage);
  const isJudgedByList = coverage.source !== undefined && !restsOnLogs(coverage);
  return {
    vmid: coverage.guest.vmid,
    isByLogs: !isJudgedByList,
    hasVerdict: coverage.state !== 'hidden',
    newest: [...usableByStorage].map(([storage, [newest]]) => ({ storage, time: newest.time ?? 0 })),
  };
}
