import { expect, test } from 'vitest';
import { createOwnership } from './ownership.ts';

const PLACE = { server: 'pbs', datastore: 'main', namespace: '' };
const groupOf = (id, changes = {}) => ({ ...PLACE, type: 'vm', id, owner: 'pve@pbs', lastFinished: 1e9, ...changes });
const GROUP = groupOf('100');
const SUBJECT = { server: 'pbs', groups: [GROUP] };

function cluster(name, vmids, { target = {}, ...changes } = {}) {
  return {
    cluster: name,
    targets: [{ place: PLACE, username: 'pve@pbs', isServerCertain: true, ...target }],
    guests: new Map(vmids.map((vmid) => [`vm/${vmid}`, { name: 'web', template: false }])),
    seesAllStorages: true,
    seesAllGuests: true,
    ...changes,
  };
}

const ownershipOf = (clusters, { areAllRead = true, groups = [GROUP] } = {}) =>
  createOwnership(clusters, areAllRead, { routes: [], groups });

const elsewhere = { place: { ...PLACE, datastore: 'second' } };

test.each([
  ['lacks the guest', cluster('north', []), true],
  ['has a guest of the same id', cluster('north', [100]), false],
  ['has such a guest, but writes as another user', cluster('north', [100], { target: { username: 'north@pbs' } }), true],
  ['has such a guest, but writes elsewhere', cluster('north', [100], { target: elsewhere }), true],
  ['may have the guest, hidden from its token', cluster('north', [], { seesAllGuests: false }), false],
  ['may have a storage there, hidden from its token', cluster('north', [100], { targets: [], seesAllStorages: false }), false],
  ['has a storage that may be on that server', cluster('north', [100], { target: { isServerCertain: false } }), false],
])("whether a guest's backups are the other's alone, for a cluster that %s", (_, north, isAnothers) => {
  const south = cluster('south', [100]);
  expect(ownershipOf([north, south]).isAnothers(SUBJECT, 'north')).toBe(isAnothers);
  expect(ownershipOf([south, north]).isAnothers(SUBJECT, 'north')).toBe(isAnothers);
});

test('a storage that may as well be on another server takes nothing away from the other clusters', () => {
  const south = cluster('south', [100], { target: { isServerCertain: false } });
  const ownership = ownershipOf([cluster('north', [], { target: elsewhere }), south]);
  expect(ownership.isAnothers(SUBJECT, 'north')).toBe(false);
  expect(ownership.ownersOf(SUBJECT)).toEqual([]);
});

test('the backups of a guest that has moved concern its new cluster and the one that made them', () => {
  const ownership = ownershipOf([cluster('north', []), cluster('south', [100], { target: { username: 'south@pbs' } })]);
  expect(ownership.ownersOf(SUBJECT)).toEqual(['north', 'south']);
  expect(ownership.retirementOf(GROUP)).toBeUndefined();
});

test('a job that fails on an unclaimed group too concerns every cluster', () => {
  const laptop = groupOf('laptop', { type: 'host', owner: 'laptop@pbs' });
  expect(ownershipOf([cluster('north', [100])]).ownersOf({ server: 'pbs', groups: [GROUP, laptop] })).toEqual([]);
});

test.each([
  ['all clusters were read', [], {}, 'gone'],
  ['one was not', [], { areAllRead: false }, 'perhaps gone'],
  ['one was not, and other unknown backups arrive', [], { areAllRead: false, groups: [GROUP, groupOf('101')] }, undefined],
  ['one hides guests', [cluster('south', [], { seesAllGuests: false })], {}, undefined],
  ['one hides its storages and has it', [cluster('south', [100], { targets: [], seesAllStorages: false })], {}, undefined],
  ['it is a template in another', [cluster('south', [], { guests: new Map([['vm/100', { template: true }]]) })], {}, 'template'],
])("whether a guest that its group's cluster lacks is gone, if %s", (_, others, options, retirement) => {
  expect(ownershipOf([cluster('north', []), ...others], options).retirementOf(GROUP)).toBe(retirement);
});

test("a synced copy's guest isn't gone, although it lands where another cluster writes as the sync job's user", () => {
  const source = { ...PLACE, datastore: 'second' };
  const routes = [{ job: {}, server: 'pbs', source, target: PLACE }];
  const clusters = [cluster('north', []), cluster('south', [100], { target: { place: source } })];
  expect(createOwnership(clusters, true, { routes, groups: [GROUP] }).retirementOf(GROUP)).toBeUndefined();
});

test('a synced copy belongs to the cluster that writes its original, if two have such a guest', () => {
  const copy = groupOf('100', { datastore: 'second', owner: 'root@pam' });
  const routes = [{ job: {}, server: 'pbs', source: PLACE, target: elsewhere.place }];
  const clusters = [cluster('north', [100], { target: { username: 'north@pbs' } }), cluster('south', [100])];
  const ownership = createOwnership(clusters, true, { routes, groups: [GROUP, copy] });
  expect(ownership.ownersOf({ server: 'pbs', groups: [copy] })).toEqual(['south']);
});

test("a host's backups belong to the cluster whose user makes them, and a server to those that write to it", () => {
  const ownership = ownershipOf([cluster('north', []), cluster('south', [], { target: { place: { ...PLACE, server: 'far' } } })]);
  expect(ownership.ownersOf({ server: 'pbs', groups: [groupOf('pve1', { type: 'host' })] })).toEqual(['north']);
  expect(ownership.ownersOf({ server: 'far' })).toEqual(['south']);
});

test("any group may be a guest's of a cluster that hides its storages", () => {
  const north = cluster('north', [100], { targets: [], seesAllStorages: false });
  expect(ownershipOf([north]).mayHaveGuestOf(GROUP, 'north')).toBe(true);
});

test('a guest that was gone earlier counts so only until it gets a backup or returns', () => {
  const goneGroups = ownershipOf([cluster('north', [])]).listGoneGroups();
  const retirementOf = (group, vmids) =>
    createOwnership([cluster('north', vmids)], false, { routes: [], groups: [group], goneGroups }).retirementOf(group);
  const retirements = [
    retirementOf(GROUP, []),
    retirementOf(groupOf('100', { lastFinished: 2e9 }), []),
    retirementOf(GROUP, [100]),
  ];
  expect(retirements).toEqual(['gone earlier', 'perhaps gone', undefined]);
});
