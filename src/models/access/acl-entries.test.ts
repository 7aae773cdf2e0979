import { expect, test } from 'vitest';
import type { AclRow } from '../../pve/api/rights.ts';
import { groupEntries, ownEntries } from './acl-entries.ts';

test("a group's entries are kept apart from those of a user with the same id", () => {
  const entry = (type: AclRow['type']): AclRow => ({ path: '/', ugid: 'ops', role: 'PVEAuditor', type, propagate: true });
  const acl = [entry('user'), entry('group')];
  expect([ownEntries(acl, 'ops'), groupEntries(acl, ['ops'])]).toEqual([[entry('user')], [entry('group')]]);
});
