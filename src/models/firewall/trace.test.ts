/** Whole paths, from the API's responses to the verdict. */
import { describe, expect, test } from 'vitest';
import { guestOf } from '../../../test/support/guest-of.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseIpRange } from '../../pve/inventory/ip-ranges.ts';
import { readPath } from './read-path-facts.ts';
import { traceAll } from './trace.ts';

const GUEST = '/nodes/{node}/lxc/{vmid}';
const RIGHTS = { 'Sys.Audit': 1, 'VM.Audit': 1, 'SDN.Audit': 1 };
const accept = (source: string) => [{ pos: 0, enable: 1, type: 'in', action: 'ACCEPT', source }];

/** Traces from an address into container 100, or from container 100 into an unfiltered one. */
async function verdict(source: string, responses: Readonly<Record<string, unknown>>) {
  const all: Readonly<Record<string, unknown>> = {
    '/access/permissions': { '/': RIGHTS, '/vms': RIGHTS, '/nodes': RIGHTS },
    '/cluster/firewall/options': { enable: 1 },
    '/cluster/status': [{ type: 'node', name: 'n1', online: 1, ip: '172.16.1.2' }],
    [`${GUEST}/config`]: { net0: 'name=eth0,bridge=vmbr0,firewall=1,ip=10.0.0.1/24' },
    [`${GUEST}/firewall/options`]: { enable: 1 },
    ...responses,
  };
  const unfiltered = (path: string) => (path.endsWith('/config') ? { net0: 'name=eth0,bridge=vmbr0' } : []);
  const call = stubCall((path, { vmid }) => (vmid === 101 ? unfiltered(path) : (all[path] ?? [])));
  const [own, other] = [100, 101].map((vmid) => guestOf({ vmid, type: 'lxc', node: 'n1', status: 'running' }));
  if (own === undefined || other === undefined) throw new Error('two guests');
  const range = parseIpRange(source);
  const ends = range === undefined ? { source: { guest: own }, target: other } : { source: { range }, target: own };
  const { data } = await readPath(call, ends.target, range === undefined ? own : undefined);
  return traceAll({ ...ends, nic: undefined, proto: 'tcp', port: 22 }, data).traces[0]?.result.verdict;
}

describe("a container's IP filter", () => {
  const option = { [`${GUEST}/firewall/options`]: { enable: 1, ipfilter: 1 } };
  const set = {
    [`${GUEST}/firewall/ipset`]: [{ name: 'ipfilter-net0' }],
    [`${GUEST}/firewall/ipset/{name}`]: [{ cidr: '10.0.0.50' }],
  };
  const using = (inet: string) => ({ [`${GUEST}/interfaces`]: [{ name: 'eth0', inet }] });

  test.each([
    ['lets its configured address pass besides the set', set, 'allowed'],
    ['lets an address in the set pass', { ...set, ...using('10.0.0.50/24') }, 'allowed'],
    ['drops another address', { ...option, ...using('10.0.0.2/24') }, 'blocked'],
    ['drops everything with DHCP', { ...option, [`${GUEST}/config`]: { net0: 'name=eth0,firewall=1,ip=dhcp' } }, 'blocked'],
  ])('%s', async (_, responses, expected) => {
    expect(await verdict('guest', responses)).toBe(expected);
  });
});

describe.each([
  [
    'a security group',
    {
      [`${GUEST}/firewall/rules`]: [{ pos: 0, enable: 1, type: 'group', action: 'admins' }],
      '/cluster/firewall/groups/{group}': accept('admin'),
    },
  ],
  [
    "a datacenter's IP set",
    {
      [`${GUEST}/firewall/rules`]: accept('+admins'),
      '/cluster/firewall/ipset': [{ name: 'admins' }],
      '/cluster/firewall/ipset/{name}': [{ cidr: 'admin' }],
    },
  ],
])('an alias in %s', (_, responses) => {
  test("is the datacenter's, though the guest has one of the same name", async () => {
    const all = {
      ...responses,
      '/cluster/firewall/aliases': [{ name: 'admin', cidr: '198.51.100.7' }],
      [`${GUEST}/firewall/aliases`]: [{ name: 'admin', cidr: '203.0.113.5' }],
    };
    expect([await verdict('198.51.100.7', all), await verdict('203.0.113.5', all)]).toEqual(['allowed', 'blocked']);
  });
});

describe('the IP set management', () => {
  const management = {
    [`${GUEST}/firewall/rules`]: accept('+management'),
    '/cluster/firewall/ipset': [{ name: 'management' }],
    '/cluster/firewall/ipset/{name}': [{ cidr: '203.0.113.0/24' }],
  };
  const network = { '/nodes/{node}/network': [{ iface: 'vmbr0', type: 'bridge', cidr: '172.16.1.2/24' }] };
  const alias = { '/cluster/firewall/aliases': [{ name: 'local_network', cidr: '10.9.0.0/16' }] };

  test.each([
    ["holds the node's network", '172.16.1.9', network, 'allowed'],
    ['holds no other network', '172.16.2.9', network, 'blocked'],
    ['holds the alias local_network', '10.9.1.1', { ...network, ...alias }, 'allowed'],
    ["doesn't hold the node's network besides that alias", '172.16.1.9', { ...network, ...alias }, 'blocked'],
    ["may hold the source if the node's network isn't known", '172.16.1.9', {}, 'unknown'],
    ['holds its own entries in any case', '203.0.113.5', {}, 'allowed'],
  ])('%s', async (_, source, responses, expected) => {
    expect(await verdict(source, { ...management, ...responses })).toBe(expected);
  });
});
