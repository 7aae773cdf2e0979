import { expect, test } from 'vitest';
import { access, DAY, factsOf, NOW } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { checkOf } from '../run/select-checks.ts';

test("a token's faults share a row, also beside a warning that its user is about to expire", () => {
  const tokens = [{ id: 'ci@pve!t', user: 'ci@pve', privsep: false, expires: 'never' }] as const;
  const users = [{ user: 'ci@pve', realm: 'pve', enabled: true, expires: NOW + DAY, groups: [], legacyKeys: false, tokens }];
  const acl = [{ path: '/vms', ugid: 'ci@pve', role: 'PVEVMAdmin', type: 'user', propagate: true }] as const;
  const facts = factsOf({ users, access: access({ users, acl }) });
  const findings = checkOf(CHECK.tokenNeverExpires).judge(facts, checkContext(NOW * 1000, {}));
  expect(findings?.map(({ causedBy }) => causedBy !== undefined)).toEqual([true]);
});
