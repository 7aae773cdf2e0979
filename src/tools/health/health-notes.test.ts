import { expect, test } from 'vitest';
import { verdictOn } from '../../../test/support/findings.ts';
import { GROUP_PAGES } from '../../health/backups/server-facts.ts';
import { checkOf } from '../../health/run/select-checks.ts';
import { healthNotes, reusedGuestNotes } from './health-notes.ts';

const FIRST_PAGE = 'The first page covers the cluster and its nodes.';

test.each([
  [0, 'G20', []],
  [450, 'G22', [FIRST_PAGE]],
  [450, 'G20', [expect.stringContaining(`${FIRST_PAGE} G20 compare`)]],
  [GROUP_PAGES, 'G20', [FIRST_PAGE]],
])('the page from %i of the check %s says what it leaves out', (from, id, notes) => {
  expect(healthNotes({}, [checkOf(id)], { from, end: undefined }, verdictOn([]))).toEqual(notes);
});

test.each([
  ['warning', 1],
  ['info', 0],
])("a guest's %s that rests on old data gets %i notes on how to read it anew", (severity, count) => {
  const oldData = [{ params: { vmid: 100 } }];
  expect(reusedGuestNotes({ check: ['G22'] }, { findings: [{ severity }] }, oldData)).toHaveLength(count);
});
