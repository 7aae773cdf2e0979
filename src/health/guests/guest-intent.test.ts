import { expect, test } from 'vitest';
import { gradesOf } from '../../../test/support/findings-of.ts';
import { detail, details, guest, job } from '../../../test/support/health-facts.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type GuestUsage, gradeUnexpectedStop, usageOf } from './guest-intent.ts';

test.each<[Partial<Guest>, number, GuestUsage]>([
  [{ status: 'running' }, 0, 'in use'],
  [{ status: 'io-error' }, 0, 'in use'],
  [{ status: 'stopped' }, 0, 'off'],
  [{ status: 'stopped' }, 1, 'in use'],
  [{ status: 'stopped', haState: 'error' }, 0, 'in use'],
  [{ status: 'stopped', haState: 'recovery' }, 0, 'in use'],
  [{ status: 'stopped', haState: 'stopped' }, 1, 'off'],
  [{ status: 'stopped', haState: 'ignored' }, 1, 'in use'],
  [{ status: 'unknown' }, 0, 'unknown'],
  [{ status: 'unknown' }, 1, 'in use'],
])('%j with onboot=%i is %s, for the checks of backups and of guests alike', (state, onboot, usage) => {
  const one = detail(guest(100, state), { onboot, scsi0: 'tank:vm-100-disk-0,backup=0,size=32G' });
  const given = { details: details(one), jobs: [job('nightly')], volumes: { all: [], of: () => [], has: () => false } };
  expect(gradesOf('B13', given)).toEqual([usage === 'off' ? 'info' : 'critical']);
  expect(gradesOf('G29', given)).toEqual([usage === 'off' ? 'warning' : 'critical']);
  expect(usageOf(one.guest, one.config)).toBe(usage);
});

test.each<[Partial<Guest>, GuestUsage]>([
  [{ status: 'stopped' }, 'off'],
  [{ status: 'stopped', haState: 'error' }, 'in use'],
  [{ status: 'unknown' }, 'unknown'],
  [{ status: 'unknown', template: true }, 'off'],
])('without its configuration, %j is %s', (state, usage) => {
  expect(usageOf(guest(100, state), undefined)).toBe(usage);
});

test("a death stays a warning if the guest's settings couldn't be read", () => {
  expect(gradeUnexpectedStop(guest(100, { status: 'stopped' }), undefined)).toBe('warning');
});
