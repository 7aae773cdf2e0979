import { expect, test } from 'vitest';
import { parseAccepted } from './accepted-file.ts';

test.each([
  ['26.03.2027', '2027-03-26'],
  ['2027/03/26', '2027-03-26'],
  ['01/02/2027', undefined],
])('an entry that ends on %s ends on %s', (until, day) => {
  const { entries } = parseAccepted(JSON.stringify({ accepted: [{ id: 'PVE-B13', reason: 'a test VM', until }] }));
  expect(entries.get(0)?.until).toBe(day);
});

test.each([
  ['B13', 'PVE-B13'],
  ['b13', 'PVE-B13'],
  ['pbs-v01', 'PBS-V01'],
  ['13', undefined],
])('an entry for %s is one for %s', (id, full) => {
  expect(parseAccepted(JSON.stringify({ accepted: [{ id, reason: 'a test VM' }] })).entries.get(0)?.id).toBe(full);
});
