/**
 * Events that repair nothing. Each takes a check's facts, and returns them as a report would read them an hour after the event. It
 * happens to every guest, node, pool or task in them, wherever a fact keeps those.
 */

import { SCAN_LINES } from 'fake-proxmox/world/zpool-status.ts';
import { parseGuest } from '../../../src/pve/inventory/parse-inventory.ts';
import { DAY, type GivenFacts, HOUR, NOW } from '../../support/health-facts.ts';

/** The events come before the second morning's report. */
const AT = NOW + DAY - HOUR;

/** Copies the facts, some of which refer to each other in circles, and overwrites each record's fields with what `change` returns. */
function mapRecords(value, change, copies = new Map()) {
  if (copies.has(value)) return copies.get(value);
  if (!(value instanceof Map || Array.isArray(value) || value?.constructor === Object)) return value;
  const copy = new value.constructor();
  copies.set(value, copy);
  if (value instanceof Map) for (const [key, item] of value) copy.set(key, mapRecords(item, change, copies));
  else for (const [key, item] of Object.entries(value)) copy[key] = mapRecords(item, change, copies);
  return value.constructor === Object ? Object.assign(copy, change(copy)) : copy;
}

function findRecords(value, isMeant) {
  const found = [];
  mapRecords(value, (record) => void (isMeant(record) && found.push(record)));
  return found;
}

const isGuest = (record) => 'vmid' in record && record.template === false;
const isNode = (record) => 'reports' in record && 'uptime' in record;
const isPoolDetail = (record) => 'scan' in record && 'tree' in record;
const isPool = (record) => 'health' in record && 'fragmentation' in record;
const isPoolDevice = (record) => 'checksumErrors' in record;
const isEndedTask = ({ upid, node, state }) => upid !== undefined && node !== undefined && ['ok', 'failed'].includes(state);

const toEach = (isMeant, change) => (facts) => mapRecords(facts, (record) => isMeant(record) && change(record));
const inTurn =
  (...events) =>
  (facts) =>
    events.reduce((changed, event) => event(changed), facts);

/** Adds the list of guests, which a report always has and most cases leave out. */
export function withGuests(facts: GivenFacts): GivenFacts {
  const guests = new Map(findRecords(facts, isGuest).map((guest) => [guest.vmid, guest]));
  return guests.size === 0 ? facts : { guests: [...guests.values()], ...facts };
}

const restartGuests = toEach(isGuest, ({ status }) => status === 'running' && { uptime: HOUR - 100 });
export const restartAll = inTurn(
  restartGuests,
  toEach(isNode, () => ({ uptime: HOUR })),
);

/** An import forgets the error counts, and the states that rest on them. */
const isForgotten = (state) => state === 'FAULTED' || state === 'DEGRADED';
const importPools = inTurn(
  toEach(isPoolDevice, ({ state }) => ({
    ...{ readErrors: 0, writeErrors: 0, checksumErrors: 0 },
    state: isForgotten(state) ? 'ONLINE' : state,
  })),
  toEach(isPool, ({ health }) => health === 'DEGRADED' && { health: 'ONLINE' }),
);

/** A case about pools needs no node, but a report has one, whose uptime dates the boot. */
const withPoolsNodes = (facts) => ({
  nodes: facts.zfsPools && [...facts.zfsPools.keys()].map((node) => ({ node, status: 'online', reports: true, uptime: DAY })),
  ...facts,
});

/** The status of a stopped VM comes from the reader, which is given what the API says while the VM is being backed up. */
const stoppedInBackup = parseGuest({ vmid: 100, status: 'prelaunch', lock: 'backup' }, 'qemu', 'n1').status;
const backUp = ({ status, type }) => ({
  lock: 'backup',
  status: status === 'stopped' && type === 'qemu' ? stoppedInBackup : status,
});

/** Drops from each list what is known from a task that has ended, such as a guest's last start. */
function forgetTasks(facts) {
  const forget = (fact) => (Array.isArray(fact) ? fact.filter((item) => findRecords(item, isEndedTask).length === 0) : fact);
  return Object.fromEntries(Object.entries(facts).map(([name, fact]) => [name, forget(fact)]));
}

const STOPPED = { status: 'stopped', uptime: 0, mem: 0, cpu: 0, disk: 0, vitals: undefined };
const NO_ERRORS_LISTED = { errors: 'No known data errors' };

export const EVENTS = {
  restart: restartGuests,
  reboot: (facts) => inTurn(restartAll, importPools)(facts.zfsPools ? withPoolsNodes(facts) : facts),
  stop: toEach(isGuest, ({ status }) => status === 'running' && STOPPED),
  backup: toEach(isGuest, (guest) => guest.lock === undefined && backUp(guest)),
  snapshot: toEach(isGuest, ({ lock }) => lock === undefined && { lock: 'snapshot' }),
  migration: inTurn(
    restartGuests,
    toEach(isGuest, ({ lock }) => lock === undefined && { lock: 'migrate' }),
    // A guest's earlier tasks stay on the node that it has left.
    (facts) => ('lastStarts' in facts ? { ...facts, lastStarts: [] } : facts),
  ),
  rename: toEach(isGuest, ({ vmid }) => ({ name: `new-${vmid}` })),
  'running scrub': toEach(isPoolDetail, () => ({ scan: SCAN_LINES.scrubbing(AT) })),
  'cancelled scrub': toEach(isPoolDetail, () => ({ scan: SCAN_LINES.cancelled(AT), ...NO_ERRORS_LISTED })),
  'running resilver': inTurn(
    importPools,
    toEach(isPoolDetail, () => ({ scan: SCAN_LINES.resilvering(AT) })),
  ),
  'short resilver': toEach(isPoolDetail, () => ({ scan: SCAN_LINES.resilvered(AT), ...NO_ERRORS_LISTED })),
  'rotated task list': forgetTasks,
};
