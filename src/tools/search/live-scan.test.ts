import { describe, expect, test } from 'vitest';
import { guestOf } from '../../../test/support/guest-of.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { queryableGuests, scanLive } from './live-scan.ts';

const WISH = { interfaces: true, hostNames: false };
const machines = (count: number) => Array.from({ length: count }, (_, i) => guestOf({ vmid: 100 + i }));
const withAgent = parseGuestConfig({ agent: '1' }, 'qemu');
const without = parseGuestConfig({ agent: '0' }, 'qemu');

test('queries running guests, but containers only for their addresses', () => {
  const guests = [guestOf(), guestOf({ vmid: 101, status: 'stopped' }), guestOf({ vmid: 200, type: 'lxc' })];
  expect(queryableGuests(guests, WISH).map((g) => g.vmid)).toEqual([100, 200]);
  expect(queryableGuests(guests, { interfaces: false, hostNames: true }).map((g) => g.vmid)).toEqual([100]);
});

describe('privileges and releases', () => {
  const asked = (release: string, held: object, guests = machines(40)) => {
    const paths: string[] = [];
    const call = stubCall((path) => {
      paths.push(path);
      if (path === '/access/permissions') return held;
      return /\/(interfaces|pending)$/.test(path) ? [] : { result: [] };
    }, release);
    const configs = new Map(guests.map((g) => [g.vmid, withAgent]));
    return scanLive(call, guests, configs, WISH).then((scan) => ({
      scan,
      agents: paths.filter((p) => p.includes('/agent/')).length,
      paths,
    }));
  };
  test('without the privilege, no agent is queried and the data is reported as hidden', async () => {
    const { scan, agents } = await asked('8.4', { '/vms': { 'VM.Audit': 1 } });
    expect(agents).toBe(0);
    expect(scan.gaps.hidden).toEqual([{ what: 'what guest agents report', privilege: 'VM.Monitor', path: '/vms' }]);
  });
  test('with the privilege that the release requires, all agents are queried', async () => {
    expect((await asked('8.4', { '/vms': { 'VM.Monitor': 1 } })).agents).toBe(40);
    expect((await asked('9.2.11', { '/vms': { 'VM.GuestAgent.Audit': 1 } })).agents).toBe(40);
    expect((await asked('9.2.11', { '/vms': { 'VM.GuestAgent.Unrestricted': 1 } })).agents).toBe(40);
  });
  test('a few agents are tried, because the privilege may be granted on individual guests', async () => {
    expect((await asked('8.4', { '/vms': {} }, machines(5))).agents).toBe(5);
  });
  test('a release that does not report container addresses leaves a gap', async () => {
    const { scan, paths } = await asked('7.4', { '/vms': { 'VM.Monitor': 1 } }, [guestOf({ vmid: 200, type: 'lxc' })]);
    expect(paths).not.toContain('/nodes/{node}/lxc/{vmid}/interfaces');
    expect(summed(scan.gaps).why?.[0]).toContain('addresses of containers');
  });
});

test('an unresponsive agent does not affect others, disabled agents are skipped, and configurations are read once', async () => {
  const paths: string[] = [];
  const call = stubCall((path, params) => {
    paths.push(`${path} ${params['vmid']}`);
    if (path.endsWith('/config')) return { agent: 'enabled=1' };
    if (path.endsWith('/pending')) return [];
    if (params['vmid'] === 100) return new ApiError('timeout', 'The guest agent is not responding');
    return { result: [{ name: 'eth0', 'ip-addresses': [{ 'ip-address': '10.0.0.1' }] }] };
  });
  const configs = new Map([
    [100, withAgent],
    [101, without],
  ]);
  const scan = await scanLive(call, machines(3), configs, WISH);
  expect(scan.answers.map((a) => [a.guest.vmid, a.asked, a.live?.interfaces.length])).toEqual([
    [101, false, undefined],
    [102, true, 1],
  ]);
  expect(scan.gaps.problems.map((p) => [p.where.vmid, p.kind])).toEqual([[100, 'timeout']]);
  expect(paths.filter((p) => p.includes('/config'))).toEqual(['/nodes/{node}/qemu/{vmid}/config 102']);
  expect(scan.stoppedAfter).toBeUndefined();
});
