import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../../test/support/digest.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { reasonClause } from './read-ha-causes.ts';

test("HA's reason is a new error, and not its report of the effect", () => {
  const clauses = (...rows: Row[]) => {
    const { unusual, chronic } = digestOfRows([...ordinaryDays(), ...rows]);
    return reasonClause(
      [...chronic, ...unusual].map((group) => ({ node: 'a', group })),
      [],
      0,
    );
  };
  const report: Row = [900, 'pve-ha-lrm[4]: unable to start service ct:140', 3];
  expect(clauses(report, [500, 'pve-ha-lrm[4]: unable to open widget', 3])).toEqual([expect.stringContaining('widget')]);
  expect(clauses([500, "pve-ha-crm[4]: crm command 'migrate vm:101 b' error - not allowed", 3])).toEqual([]);
  expect(clauses(report, ...repeated(120, 5 * DAY, HOUR, () => 'pmxcfs[4]: unable to open widget'))).toEqual([]);
});
