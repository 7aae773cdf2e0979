import { expect, test } from 'vitest';
import { config, definition, guest } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { MAX_ASKED_GUESTS, readGuestAddresses } from './read-guest-addresses.ts';
import type { StorageMap } from './storage-map.ts';
import { servedStorages } from './storage-servers.ts';

const vm = (vmid: number, raw = {}, status = 'running') => ({
  guest: guest(vmid, { status }),
  config: config('qemu', { agent: 1, net0: 'virtio', ...raw }),
});
const container = (vmid: number, ip: string) => ({
  guest: guest(vmid, { type: 'lxc' }),
  config: config('lxc', { net0: `name=eth0,ip=${ip}` }),
});
const many = Array.from({ length: 30 }, (_, index) => vm(100 + index));

/** Each guest has the address 192.0.2.VMID. */
async function search(server: string, configs: StorageMap['configs'], { silent = false, mayAsk = true, isSpared = false } = {}) {
  const asked: unknown[] = [];
  const call = stubCall((path, { vmid }, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: mayAsk ? { 'VM.GuestAgent.Audit': 1 } : {} };
    if (!path.endsWith('interfaces')) return [];
    asked.push(vmid);
    if (silent) return new ApiError('timeout', 'no answer');
    const rows = [{ name: 'eth0', 'ip-addresses': [{ 'ip-address': `192.0.2.${vmid}` }] }];
    return path.includes('/lxc/') ? rows : { result: rows };
  });
  if (isSpared) Object.assign(call.session.health, { skip: ['agents'] });
  const map = { inventory: { nodes: [], guests: [], storages: [] }, definitions: [definition('s', { server })], configs };
  const { data: guestAddresses, coverage } = summed(await readGuestAddresses(call, map, configs));
  return { asked, coverage, server: servedStorages({ ...map, guestAddresses })[0]?.guest?.vmid };
}

test.each<[string, string, StorageMap['configs'], number[], number?]>([
  ['a VM', '192.0.2.101', [vm(100), vm(101), vm(102)], [100, 101], 101],
  ['the largest VM', '192.0.2.101', [vm(100), vm(101, { scsi1: 'a:b,size=2T' })], [101], 101],
  ['a container with a lease', '192.0.2.101', [container(100, '192.0.2.100/24'), container(101, 'dhcp')], [101], 101],
  ['a container with a fixed address', '192.0.2.101', [vm(100), container(101, '192.0.2.101/24')], [], 101],
  ['another machine', '192.0.2.9', [vm(100), vm(101, { agent: 0 }), vm(102, {}, 'stopped')], [100]],
  ['known only by name', 'nas.example', [vm(100)], []],
])('if the server is %s, no more guests are asked than it takes', async (_, address, configs, asked, server) => {
  expect(await search(address, configs)).toEqual({ asked, server, coverage: 'complete' });
});

test.each([
  [{}, MAX_ASKED_GUESTS],
  [{ silent: true }, 2],
])('a search with %j gives up after %i guests, and says so', async (options, count) => {
  const { asked, coverage } = await search('192.0.2.9', many, options);
  expect([asked.length, coverage]).toEqual([count, 'partial']);
});

test("a token that can't query agents asks none", async () => {
  expect((await search('192.0.2.100', many, { mayAsk: false })).asked).toEqual([]);
});

test('no guest is asked if the settings spare them', async () => {
  expect((await search('192.0.2.100', many, { isSpared: true })).asked).toEqual([]);
});
