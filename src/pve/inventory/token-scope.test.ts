import { expect, it } from 'vitest';
import { parsePermissions } from '../api/rights.ts';
import { findTokenScope, isOutOfScope, seesNothing } from './token-scope.ts';

const AUDITOR = { 'VM.Audit': 1, 'Datastore.Audit': 1, 'Sys.Audit': 1 };
const MEMBER = { 'VM.Audit': 0, 'Datastore.Audit': 0, 'Sys.Audit': 0 };
const inventory = {
  guests: [{ vmid: 100, pool: 'shop' }, { vmid: 105 }],
  storages: [{ storage: 'nas' }, { storage: 'nas' }],
  nodes: [{ node: 'pve1' }, { node: 'pve2' }],
};
const LIMITED = {
  '/pool/shop': AUDITOR,
  '/vms/100': MEMBER,
  '/vms/105': MEMBER,
  '/storage/nas': AUDITOR,
  '/nodes/pve2': AUDITOR,
};
const scopeOf = (permissions, seen = inventory) => findTokenScope(parsePermissions(permissions), seen);

it("a scope has the token's pools, guests, storages and nodes", () => {
  expect(scopeOf(LIMITED)).toEqual({
    pools: ['shop'],
    vmids: [100, 105],
    singleVmids: [105],
    storages: ['nas'],
    nodes: ['pve2'],
  });
});

it.each([
  ['an audit privilege on /', { ...LIMITED, '/': { 'SDN.Audit': 0 } }, false],
  ['only Sys.Syslog on /', { ...LIMITED, '/': { 'Sys.Syslog': 1 } }, true],
  ['a role on all guests', { '/vms': AUDITOR }, true],
  ['a role on /vms that reaches no guest', { '/vms': MEMBER }, false],
  ['only a storage', { '/storage/nas': AUDITOR }, false],
])('whether a token with %s is one for some guests', (_, permissions, isLimited) => {
  expect(scopeOf(permissions) !== undefined).toBe(isLimited);
});

it("an entry for a guest that doesn't exist makes no scope", () => {
  expect(scopeOf({ '/vms/999': AUDITOR }, { ...inventory, guests: [] })).toBeUndefined();
});

it('a privilege that the token lacks on its own guests is within its scope', () => {
  expect(['VM.GuestAgent.Audit', 'VM.Audit', 'Sys.Audit'].map(isOutOfScope)).toEqual([false, true, true]);
});

it.each([
  [{}, true],
  [{ '/': { 'Sys.Syslog': 1 } }, true],
  [{ '/': MEMBER }, true],
  [{ '/pool/empty': AUDITOR }, true],
  [{ '/': AUDITOR }, false],
  [{ '/vms/100': MEMBER }, false],
  [{ '/storage/nas': MEMBER }, false],
  [{ '/nodes': AUDITOR }, false],
])('whether a token with %j sees nothing', (permissions, isBlind) => {
  expect(seesNothing(parsePermissions(permissions))).toBe(isBlind);
});
