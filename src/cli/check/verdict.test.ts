import { expect, test } from 'vitest';
import { EXIT } from '../exit-codes.ts';
import { clusterVerdictOf } from './verdict.ts';

function verdictFor(excess, writes) {
  const access = { areas: [], holdsAny: true, canWrite: excess.length > 0, excess };
  return clusterVerdictOf({ targets: [], timings: [], access, writes });
}

const optional = { privilege: 'Datastore.Allocate', effect: 'write', justified: true };
const denied = [{ outcome: 'denied' }];

test('an optional write privilege fails the write check, though every probe was denied', () => {
  expect(verdictFor([optional], denied)).toMatchObject({ exit: EXIT.failed, writePrivileges: ['Datastore.Allocate'] });
});

test('without the write check, it is only named', () => {
  expect(verdictFor([optional], undefined)).toMatchObject({ exit: EXIT.ok, writePrivileges: ['Datastore.Allocate'] });
});

test('an audit token passes the write check', () => {
  expect(verdictFor([], denied)).toMatchObject({ exit: EXIT.ok, writePrivileges: [] });
});

test.each([
  ['tls', 'pve2:8006 has no trusted certificate'],
  ['unauthenticated', 'pve2:8006 refused the token'],
  ['unreachable', 'pve2:8006 is not responding'],
])('says why one URL fails while another works: %s', (kind, reason) => {
  const targets = [
    { url: 'https://pve1:8006', tls: {} },
    { url: 'https://pve2:8006', tls: {}, failure: { kind } },
  ];
  const access = { areas: [], holdsAny: true, excess: [] };
  expect(clusterVerdictOf({ targets, timings: [], access })).toMatchObject({ exit: EXIT.failed, reasons: [reason] });
});
