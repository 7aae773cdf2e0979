import { expect, test } from 'vitest';
import { adviceOn } from '../../../src/health/ceph/ceph-codes.ts';
import { fullPoolAdvice } from '../../../src/health/disks/zfs-states.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { access, certificate, DAY, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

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

const firedBy = (id: string) => findingsOf(id, CASES[`PVE-${id}`].fires);

test.each(['A02', 'A05'])('%s removes a token with the command that every release has', (id) => {
  expect(firedBy(id)[0].change.steps).toEqual([expect.stringMatching(/^pveum user token remove /)]);
});

test('the entry of a missing token is removed with that command too, and the sentence gets past the refusal', () => {
  const acl = [{ path: '/', type: 'token', ugid: 'ci@pve!old', role: 'Administrator', propagate: true }];
  const [{ change, remark }] = findingsOf('A10', { access: access({ acl }), users: [] });
  expect([change.steps[0], remark]).toEqual([
    expect.stringContaining('token remove'),
    expect.stringContaining('create it again'),
  ]);
});

test.each([
  [NOW + DAY, 'never', ['API Tokens']],
  ['never', NOW + DAY, ['Users']],
  [NOW + DAY, NOW + 2 * DAY, ['Users', 'API Tokens']],
])('if a token expires at %s and its user at %s, the dates to move are under %j', (tokenEnd, userEnd, places) => {
  const tokens = [{ id: 'ci@pve!deploy', user: 'ci@pve', expires: tokenEnd, privsep: true }];
  const users = [{ user: 'ci@pve', realm: 'pve', enabled: true, expires: userEnd, groups: [], tokens }];
  const [{ remark }] = findingsOf('A18', { access: access({ users }), users });
  expect(String(remark).match(/Users|API Tokens/g)).toEqual(places);
});

test('the built-in certificate, which has no button to renew it, is reissued on the node', () => {
  const certificates = new Map([['n1', [certificate('pve-ssl.pem', 'web', NOW + DAY)]]]);
  expect(findingsOf('C01', { certificates })[0].remark).toContain('pvecm updatecerts');
});

test('is_mountpoint is set to a path, as "yes" would take a storage in a subfolder offline', () => {
  expect(firedBy('S09')[0].remark).toMatch(/is_mountpoint to the path/);
});
