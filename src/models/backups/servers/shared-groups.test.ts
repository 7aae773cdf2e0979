import { expect, test } from 'vitest';
import { job } from '../../../../test/support/backup-facts.ts';
import { findSharedGroups } from './shared-groups.ts';

const PLACE = { server: 'pbs', datastore: 'main', namespace: '' };
const GROUP = { ...PLACE, type: 'vm', id: '100', owner: 'pve@pbs!one' };
const GUEST = { vmid: 100, name: 'web', node: 'pve', pool: 'prod' };

const target = (changes = {}, settings = {}) => ({
  definition: { storage: 'pbs', enabled: true, nodes: [], ...settings },
  place: PLACE,
  username: 'pve@pbs!one',
  isServerCertain: true,
  ...changes,
});
const jobs = (changes = {}) => [job({ storage: 'pbs', selection: { kind: 'all', exclude: [] }, ...changes })];
const guests = (changes = {}, group = 'vm/100') => new Map([[group, { ...GUEST, ...changes }]]);

/** By default, only their certificate authorities tell two writers apart. */
const writer = (cluster, changes = {}) => ({
  cluster,
  guests: guests(),
  seesAllGuests: true,
  targets: [target()],
  seesAllStorages: true,
  jobs: jobs(),
  identity: { ca: cluster },
  members: [{ node: 'pve', ip: '192.0.2.1' }],
  ...changes,
});

function judge(own, other) {
  const { sharedWith, undecided } = findSharedGroups([GROUP], own, [other]);
  if (undecided.has('vm/100')) return 'undecided';
  return sharedWith.size > 0 ? 'shared' : 'not shared';
}

const SAME_CA = { identity: { ca: 'north' } };
const pool = (name, hidden = false) => jobs({ selection: { kind: 'pool', pool: name, hidden } });

test.each([
  ['the same guest and job', 'shared', {}],
  ["the token's user, who owns what it owns", 'shared', { targets: [target({ username: 'pve@pbs' })] }],
  ['another token', 'not shared', { targets: [target({ username: 'pve@pbs!two' })] }],
  ['another namespace', 'not shared', { targets: [target({ place: { ...PLACE, namespace: 'b' } })] }],
  ['a container with that VMID', 'not shared', { guests: guests({}, 'ct/100') }],
  ['no job', 'not shared', { jobs: [] }],
  ['a disabled job', 'not shared', { jobs: jobs({ enabled: false }) }],
  ['a job to another storage', 'not shared', { jobs: jobs({ storage: 'nas' }) }],
  ['a job to a directory', 'not shared', { jobs: jobs({ storage: undefined, directory: '/mnt' }) }],
  ["a job to its node's default", 'shared', { jobs: jobs({ storage: undefined, defaults: new Map([['pve', 'pbs']]) }) }],
  ['a job that excludes it', 'not shared', { jobs: jobs({ selection: { kind: 'all', exclude: [100] } }) }],
  ['a job for another node', 'not shared', { jobs: jobs({ node: 'pve2' }) }],
  ['a job for its pool', 'shared', { jobs: pool('prod') }],
  ['a job for another pool', 'not shared', { jobs: pool('lab') }],
  ['a disabled storage', 'not shared', { targets: [target({}, { enabled: false })] }],
  ['a storage that a hook may enable', 'shared', { targets: [target({}, { enabled: false })], jobs: jobs({ hasHook: true }) }],
  ['a storage for other nodes', 'not shared', { targets: [target({}, { nodes: ['pve2'] })] }],
  ['a storage that may be on another server', 'undecided', { targets: [target({ isServerCertain: false })] }],
  ['an unknown default storage', 'undecided', { jobs: jobs({ storage: undefined }) }],
  ['a hidden pool', 'undecided', { jobs: pool('prod', true), guests: guests({ pool: undefined }) }],
  ['hidden jobs', 'undecided', { jobs: undefined }],
  ['hidden guests', 'undecided', { guests: new Map(), seesAllGuests: false }],
  ['hidden storages', 'undecided', { targets: [], seesAllStorages: false }],
  ['everything in common, as it is the same', 'not shared', SAME_CA],
  ['the same authority and another node name', 'shared', { ...SAME_CA, members: [{ node: 'clone', ip: '192.0.2.1' }] }],
  ['the same authority and another address', 'shared', { ...SAME_CA, members: [{ node: 'pve', ip: '192.0.2.2' }] }],
  ['the same authority and another guest', 'shared', { ...SAME_CA, guests: guests({ name: 'mail' }) }],
  ['the same authority and unread members', 'not shared', { ...SAME_CA, members: [] }],
  ['an unread authority', 'undecided', { identity: {} }],
])('a cluster with %s: %s, from either side', (_, expected, changes) => {
  const [north, south] = [writer('north'), writer('south', changes)];
  expect([judge(north, south), judge(south, north)]).toEqual([expected, expected]);
});

test('only the clusters that write to the group are named, whatever their order', () => {
  const others = [writer('west'), writer('idle', { jobs: [] }), writer('south')];
  expect([...findSharedGroups([GROUP], writer('north'), others).sharedWith.values()]).toEqual([['south', 'west']]);
});
