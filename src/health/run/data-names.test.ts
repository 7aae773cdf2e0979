import { expect, test } from 'vitest';
import { finds } from '../../../test/support/findings.ts';
import type { CheckGap } from '../engine/missing-data.ts';
import { hiddenDataText, listDeniedPaths, missingDataNames, namePartOf } from './data-names.ts';

const check = finds('D01', 'disks', 'warning');
const gap = (part: Partial<CheckGap>): CheckGap => ({
  check,
  why: '',
  preventsCheck: false,
  what: 'disks',
  isWhollyMissing: false,
  ...part,
});
const datastore = (name: string, server = 'a') => [{ server, datastore: name }];

test.each<[Partial<CheckGap>[], string[]]>([
  [[{ isWhollyMissing: true, nodes: ['n1'] }], ['disks']],
  [[{ nodes: ['n1'] }, { nodes: ['n2', 'n1'] }], ['disks (n1, n2)']],
  [[{ nodes: ['n1'], places: [{ node: 'n1', storage: 'nas' }] }], ['disks (nas)']],
  [[{ cause: 'denied', missingPrivilege: { privilege: 'VM.Audit', path: '/vms/200' } }], ['disks (guest 200)']],
  [[{ places: datastore('cold') }, { places: datastore('usb'), what: 'snapshots' }], ['2 datastores (cold, usb)']],
  [[{ places: datastore('main') }, { places: datastore('main', 'b') }], ['2 datastores (main on a, main on b)']],
])('data that is missing in %j is named with its places', (gaps, names) => {
  expect(missingDataNames(gaps.map(gap))).toEqual(names);
});

test.each<Partial<CheckGap>>([{}, { cause: 'denied', missingPrivilege: { privilege: 'VM.Audit', path: '/vms' } }])(
  'no places are named if the data may be missing elsewhere too: %j',
  (anywhere) => {
    expect(missingDataNames([gap({ nodes: ['n1'] }), gap(anywhere)])).toEqual(['some disks']);
  },
);

test('hidden data is named once, however many checks need it', () => {
  expect(hiddenDataText([gap({}), gap({}), gap({ what: 'updates' })])).toBe('disks, updates');
});

test.each([
  ['backups on storages', 'some backups'],
  ["corosync's links", "corosync's links (in part)"],
  ['Ceph', 'Ceph (in part)'],
  ['the other guests', 'the other guests (in part)'],
])('a part of %s is called "%s"', (what, name) => {
  expect(namePartOf(what)).toBe(name);
});

test.each([
  ['/vms/100', ['/vms/100', '/vms/101']],
  ['/storage/nas', ['/storage/nas']],
])('a gap of two guests that lacks a privilege on %s lacks it on %j', (path, paths) => {
  expect(listDeniedPaths(gap({ cause: 'denied', missingPrivilege: { privilege: 'VM.Audit', path }, vmids: [100, 101] }))).toEqual(
    paths,
  );
});
