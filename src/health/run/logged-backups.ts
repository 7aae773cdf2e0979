/**
 * If a storage's backups can't be listed, the logs of backup tasks stand in for the list. This file tells the report which
 * storages, checks and guests that concerns. `LoggedBackups` describes the fields.
 */

import type { CheckContext } from '../../findings/check.ts';
import type { LoggedBackups } from '../../findings/health-run.ts';
import { restsOnLogs } from '../../models/backups/coverage.ts';
import { findUnlistedPlace } from '../../models/backups/read-coverage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { HealthFacts } from '../all-facts.ts';
import { coverageByVmid } from '../backups/judged-backups.ts';
import type { Check } from '../engine/define-check.ts';

export function loggedBackupsOf(checks: readonly Check[], facts: HealthFacts, context: CheckContext): LoggedBackups | undefined {
  const { data: backups } = facts.backups;
  if (backups === undefined) return undefined;
  const { data: guests = [] } = facts.guests;
  const refusedPlaces = backups.places.filter(({ state }) => state === 'logs');
  const unlistedPlaces = refusedPlaces.filter((place) =>
    guests.some((guest) => !guest.template && findUnlistedPlace([place], place.storage, guest)),
  );
  const otherFacts = {
    jobs: facts.jobs.data,
    nodes: facts.nodes.data,
    definitions: facts.definitions.data,
    allStorages: facts.allStorages.data,
  };
  const reliesOnLogs = unlistedPlaces.length > 0 || backups.places.some(({ standIn }) => standIn);
  const coverage = reliesOnLogs ? [...coverageByVmid({ ...otherFacts, backups, guests }, context).values()] : [];
  const targets = coverage.flatMap(({ targets = [] }) => targets);
  const storagesInUse = new Set([...targets, ...backups.backups].map(({ storage }) => storage));
  const fullyListed = [...groupBy(backups.places, ({ storage }) => storage)].filter(([, parts]) =>
    parts.every((part) => part.state !== 'unreachable' && part.standIn === undefined && !unlistedPlaces.includes(part)),
  );
  // Sizes, verification and a backup server's copies never come from logs.
  const checksUsingLogs = checks.filter(({ needs }) => !needs.includes('backupDetails') && !needs.includes('serverBackups'));
  return {
    places: unlistedPlaces.map(({ storage }) => ({ storage, isInUse: storagesInUse.has(storage) })),
    listed: fullyListed.map(([storage]) => storage),
    finds: checksUsingLogs.filter(({ needs }) => needs.includes('backups')).map(({ id }) => id),
    grades: checksUsingLogs.filter(({ id, uses }) => uses.includes('backups') && id.startsWith('PVE-')).map(({ id }) => id),
    needLists: checks.filter(({ needs }) => needs.includes('backupDetails')).map(({ id }) => id),
    guests: coverage.map((guestCoverage) => ({
      vmid: guestCoverage.guest.vmid,
      isByLogs: guestCoverage.source === undefined || restsOnLogs(guestCoverage),
      hasVerdict: guestCoverage.state !== 'hidden',
      newest: [...groupBy(guestCoverage.good, ({ storage }) => storage)].map(([storage, [{ time = 0 }]]) => ({ storage, time })),
    })),
  };
}
