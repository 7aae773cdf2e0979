import { expect, test } from 'vitest';
import { adviceOn } from '../../../src/health/ceph/ceph-codes.ts';
import { fullPoolAdvice } from '../../../src/health/disks/zfs-states.ts';

const onCeph = (check) => adviceOn({}, { check, details: [] });

test.each(['rpool', 'tank'])('larger disks for %s are followed by the step that adds their space', (name) => {
  expect(fullPoolAdvice({ name }).remark).toMatch(/larger disks.*partition.*zpool online -e/);
});

test('the command for unavailable PGs lists the stale ones too', () => {
  expect(onCeph('PG_AVAILABILITY').command).toContain('dump_stuck inactive stale');
});

test.each(['PG_RECOVERY_FULL', 'PG_BACKFILL_FULL'])('%s puts redundancy at risk', (code) => {
  expect(onCeph(code).why).toContain('redundancy');
});

test("the script that rotates Ceph's keys has its folder, which isn't on the PATH", () => {
  expect(onCeph('AUTH_INSECURE_SERVICE_TICKETS').remark).toContain('/usr/share/pve-manager/migrations/');
});
