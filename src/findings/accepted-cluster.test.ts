import { expect, test } from 'vitest';
import { createClusterMatcher, NO_CLUSTER_FEATURES } from './accepted-cluster.ts';

const here = (host = 'new.example') => ({
  name: 'lab',
  hosts: new Map([
    ['lab', [host]],
    ['production', ['prod.example']],
  ]),
});
const marks = {
  identity: { name: 'home', ca: 'AA' },
  addresses: new Set(['127.0.0.1', 'localhost', '192.0.2.1', 'pve1.example']),
  guests: new Map([
    [100, { type: 'qemu', name: 'router', created: 5 }],
    [101, { type: 'lxc', name: 'dns' }],
    [102, { type: 'lxc', name: 'proxy' }],
  ]),
};
const node = (cluster?: string, clusterIdentity?: object) => ({ id: 'PVE-N05', on: 'pve1', cluster, clusterIdentity });
const guest = (cluster: string, on: string, identity: object) => ({ id: 'PVE-G04', on, cluster, identity });
const router = (created?: number) => guest('old', '100', { type: 'qemu', name: 'router', created });
const container = (on: string, name: string, cluster = 'old') => guest(cluster, on, { type: 'lxc', name });

test.each([
  ['no cluster', [node()], 'own'],
  ['its name', [node('lab')], 'own'],
  ['another configured cluster, even with its identity', [node('production', marks.identity)], 'other'],
  ['an earlier address and its identity', [node('old', marks.identity)], 'own'],
  ['a namesake with another certificate authority', [node('old', { name: 'home', ca: 'BB' })], 'other'],
  ['its address, where another cluster was then', [node('lab', { name: 'office', ca: 'AA' })], 'other'],
  ['its address, but another certificate authority', [node('lab', { ca: 'BB' })], 'unsure'],
  ["a node's name, but only guests that it lacks", [node('pve1.example'), container('900', 'x', 'pve1.example')], 'unsure'],
  ['one guest that moved here, of several', [node('old'), router(5), container('900', 'x'), container('901', 'y')], 'unsure'],
  [
    'two namesakes, and a guest of another age',
    [node('old'), router(6), container('101', 'dns'), container('102', 'proxy')],
    'unsure',
  ],
  ["a node's address", [node('192.0.2.1')], 'own'],
  ["a node's name", [node('PVE1.example')], 'own'],
  ["a node's address, but other guests", [node('192.0.2.1'), guest('192.0.2.1', '100', { type: 'qemu', name: 'x' })], 'other'],
  ['a tunnel', [node('127.0.0.1')], 'unsure'],
  ['an unknown address', [node('old')], 'unsure'],
  ['an address that a newer entry vouches for', [node('old'), node('old', marks.identity)], 'own'],
  ['a guest with the same creation time', [node('old'), router(5)], 'own'],
  ['a guest with another creation time', [node('old'), router(6)], 'other'],
  ['one guest of the same name', [node('old'), router()], 'unsure'],
  ['two guests of the same names', [node('old'), router(), guest('old', '101', { type: 'lxc', name: 'dns' })], 'own'],
])('an entry with %s', (_, entries, expected) => {
  expect(createClusterMatcher(entries, here(), marks)(entries[0])).toBe(expected);
});

test('localhost and 127.0.0.1 are one address', () => {
  expect(createClusterMatcher([node('127.0.0.1')], here('localhost'), NO_CLUSTER_FEATURES)(node('127.0.0.1'))).toBe('own');
});

test("if the cluster's identity can't be read, only the address counts", () => {
  const entries = [node('lab', marks.identity), node('old', marks.identity)];
  expect(entries.map(createClusterMatcher(entries, here(), NO_CLUSTER_FEATURES))).toEqual(['own', 'unsure']);
});

const BOTH_ON_THIS_MACHINE = new Map([
  ['new', ['localhost']],
  ['lab', ['localhost']],
]);

test.each([
  ['its own', marks.identity, 'own'],
  ['another', { name: 'home', ca: 'BB' }, 'other'],
  ['none that can be read', { name: 'home' }, 'unsure'],
])('at a host that clusters share, the certificate authority decides: %s', (_, identity, expected) => {
  const entry = node('localhost', marks.identity);
  expect(createClusterMatcher([entry], { name: 'lab', hosts: BOTH_ON_THIS_MACHINE }, { ...marks, identity })(entry)).toBe(
    expected,
  );
});

test('another name for this machine stands for only one of its clusters', () => {
  const entry = node('127.0.0.1');
  const matchIn = (name: string) => createClusterMatcher([entry], { name, hosts: BOTH_ON_THIS_MACHINE }, marks)(entry);
  expect(['new', 'lab'].map(matchIn)).toEqual(['own', 'unsure']);
});
