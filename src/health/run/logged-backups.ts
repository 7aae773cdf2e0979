/**
 * Tells the scheduled report where backups are known only from the logs of backup tasks, because their storage can't be listed.
 * Logs show that a backup was made, but not that it still exists.
 *
 * If the token can list `local` but not `nas`, and a job saves guest 110 to `nas`, the result includes:
 *
 *     places   [{ storage: 'nas', isInUse: true }]
 *     listed   ['local']
 *     guests   [{ vmid: 110, isByLogs: true, hasVerdict: true, newest: [{ storage: 'nas', time }] }]
 *
 * It also says which checks this affects.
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
 * - `standIn` is set: the storage is off, as it often is, or a hanging request blocks its node
 */
type Places = ClusterBackups['places'];

/** Returns undefined if the backups weren't read at all. `guests` is empty unless logs stand in for some list. */
export function loggedBackupsOf(checks: readonly Check[], facts: HealthFacts, context: CheckContext): LoggedBackups | undefined {
  const { data: backups } = facts.backups;
  if (backups === undefined) return undefined;
  const { data: guests = [] } = facts.guests;
  const refusedPlaces = findRefusedPlaces(backups.places, guests);
  const reliesOnLogs = refusedPlaces.length > 0 || backups.places.some(({ standIn }) => standIn);
  const guestVerdicts = reliesOnLogs ? listCoverage(facts, context) : [];
  const jobTargets = guestVerdicts.flatMap(({ targets = [] }) => targets);
  // A storage is in use if it holds backups, or is meant to get some.
  const storagesInUse = new Set([...jobTargets, ...backups.backups].map(({ storage }) => storage));
  return {
    places: refusedPlaces.map(({ storage }) => ({ storage, isInUse: storagesInUse.has(storage) })),
    listed: fullyListedStorages(backups.places, refusedPlaces),
    ...classifyChecks(checks),
    guests: guestVerdicts.map(summariseGuest),
  };
}

/** Returns the places where the token can't list the backups of at least one guest. */
function findRefusedPlaces(places: Places, guests: readonly Guest[]): Places {
  const hidesBackupsOf = (place: Places[number], guest: Guest): boolean =>
    findUnlistedPlace([place], place.storage, guest) !== undefined;
  return places
    .filter(({ state }) => state === 'logs')
    .filter((place) => guests.some((guest) => !guest.template && hidesBackupsOf(place, guest)));
}

function fullyListedStorages(places: Places, refusedPlaces: Places): readonly string[] {
  const lacksList = (place: Places[number]): boolean =>
    place.state === 'unreachable' || place.standIn !== undefined || refusedPlaces.includes(place);
  return [...groupBy(places, ({ storage }) => storage)]
    .filter(([, storagePlaces]) => !storagePlaces.some(lacksList))
    .map(([storage]) => storage);
}

/**
 * Sorts the checks by the data that they require (`needs`) or can use (`uses`). Returns the ids of three kinds:
 * - `checksOfBackups` find faults in backups, such as one that is too old, and can go by logs
 * - `checksGradedByBackups` find other faults in Proxmox VE, which are worse if the guest has no backup
 * - `needLists` judge sizes or verification, which logs don't show
 */
function classifyChecks(
  checks: readonly Check[],
): Pick<LoggedBackups, 'checksOfBackups' | 'checksGradedByBackups' | 'needLists'> {
  // Sizes and verification (`backupDetails`) and a backup server's copies (`serverBackups`) never come from logs.
  const checksUsingLogs = checks.filter(({ needs }) => !needs.includes('backupDetails') && !needs.includes('serverBackups'));
  const isOfProxmoxVe = ({ id }: Check): boolean => id.startsWith('PVE-');
  return {
    checksOfBackups: checksUsingLogs.filter(({ needs }) => needs.includes('backups')).map(({ id }) => id),
    checksGradedByBackups: checksUsingLogs
      .filter((check) => check.uses.includes('backups') && isOfProxmoxVe(check))
      .map(({ id }) => id),
    needLists: checks.filter(({ needs }) => needs.includes('backupDetails')).map(({ id }) => id),
  };
}

/**
 * A guest's `coverage` is the verdict on its backups. The state `hidden` means "can't tell". `source` is what it rests on,
 * such as a storage's list. A guest without one counts as `isByLogs` too, since no list has judged it.
 */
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
