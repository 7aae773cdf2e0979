import { describe, expect, test } from 'vitest';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { LOST_PORT, useBridge } from '../../../test/support/lab-networks.ts';
import { headlineOf, linesOf, tableOf } from '../../../test/support/read-answer.ts';
import { rows } from '../../view/answers.ts';

/** A lab whose guest 100 reports 10.0.0.100/24. */
function labWith(plant = (_lab) => {}, guest = {}) {
  const lab = new HomeLab();
  lab.addGuest(100, guest);
  plant(lab);
  return lab;
}
const container = (settings: string, own = {}) => ({
  type: 'lxc',
  config: { net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:64${settings}` },
  ...own,
});
const callsOf = ({ text }) => suggestedCalls(text).map(({ call }) => call);
/** The tool with which each `Next:` line begins. */
const toolsOf = ({ text }) => linesOf(text, 'Next').map((line) => line.split(' ')[0]);
const nodeAddressOf = ({ viewData }) => rows(viewData, 'nics')[0]?.node_address;

describe.each([
  ['get_guest_network', { vmid: 100 }],
  ['get_guest', { vmid: 100, sections: ['network'] }],
])('%s', (tool, args) => {
  const ask = (plant = undefined, guest = {}) => labWith(plant, guest).ask(tool, args);

  test("leads to a clone that has the guest's address", async () => {
    const lab = labWith((lab) => lab.addGuest(102, { address: '10.0.0.100' }));
    const [, search] = callsOf(await lab.ask(tool, args)).find(([name]) => name === 'search_inventory');
    const { text } = await lab.ask('search_inventory', search);
    expect(tableOf(text).map(({ id }) => id)).toEqual(['100', '102']);
  });

  test("shows the node's address to a guest in the same subnet, and leaves it at that", async () => {
    const answer = await ask((lab) => useBridge(lab, { cidr: '10.0.0.2/24' }));
    expect(nodeAddressOf(answer)).toEqual(['10.0.0.2/24']);
    expect(toolsOf(answer)).not.toContain('list_node_network');
    expect(linesOf(answer.text, 'Note')).toEqual([]);
  });

  test.each([
    ['another subnet', { cidr: '10.11.0.2/24' }],
    ['no port, as for NAT', { cidr: '10.0.0.1/24', bridge_ports: '' }],
  ])("shows the node's address if the bridge has %s", async (_, bridge) => {
    const answer = await ask((lab) => useBridge(lab, bridge));
    expect(nodeAddressOf(answer)).toEqual([bridge.cidr]);
  });

  test("shows a tagged card only the node's address in that VLAN", async () => {
    const tag = (lab) => useBridge(lab, { cidr: '10.11.0.2/24', bridge_vlan_aware: 1, bridge_vids: '2-4094' }, ',tag=30');
    const answer = await ask(tag);
    expect(nodeAddressOf(answer)).toBeUndefined();
    expect(toolsOf(answer)).not.toContain('list_node_network');

    const withVlan = await ask((lab) => {
      tag(lab);
      lab.interfaces.push({ iface: 'vmbr1.30', type: 'vlan', active: 1, autostart: 1, cidr: '10.0.0.3/24' });
    });
    expect(nodeAddressOf(withVlan)).toEqual(['10.0.0.3/24']);
    expect(toolsOf(withVlan)).not.toContain('list_node_network');
  });

  test('offers no other lead once a finding explains the outage', async () => {
    expect(toolsOf(await ask((lab) => useBridge(lab, LOST_PORT)))).not.toContain('search_inventory');
  });

  test('keeps its leads beside a warning that explains no outage, and repeats none', async () => {
    const tools = toolsOf(await ask((lab) => useBridge(lab, { cidr: '10.11.0.2/24', bridge_ports: 'eno2 eno9' })));
    const firewallLead = tool === 'get_guest' ? [] : ['get_guest'];
    expect(tools).toEqual(['list_node_network', 'check_health', 'search_inventory', ...firewallLead]);
  });

  test.each([
    ['an address', {}],
    ['no agent', { config: { agent: '0' } }],
  ])('for a guest with %s, a pulled cable is at most one call away, and costs no line of its own', async (_, guest) => {
    const lab = labWith(undefined, guest);
    const first = await lab.ask(tool, args);
    const [name, { vmid, sections }] = callsOf(first)[0];
    const answer = tool === 'get_guest' ? first : await lab.ask(name, { vmid: Number(vmid), sections: sections.split(',') });
    expect(linesOf(answer.text, 'Next')).toEqual([expect.stringMatching(/list_node_network node=pve1 .*pulled cable/)]);
  });

  test('mentions no cable for a guest that is off', async () => {
    expect((await ask(undefined, { status: 'stopped' })).text).not.toContain('cable');
  });

  test.each([',ip=manual', ',ip6=auto', ',ip6=dhcp'])('says that a container with%s has no IPv4 setting', async (settings) => {
    const { text } = await ask(undefined, container(settings, { address: '169.254.0.9' }));
    expect(linesOf(text, 'Note').join()).toContain('net0 has neither an address nor DHCP configured for IPv4');
  });

  test('misses no gateway if another card is set up inside the guest', async () => {
    const net1 = 'name=eth1,bridge=vmbr0,ip=10.9.0.100/24';
    expect((await ask((lab) => Object.assign(lab.guests[0].config, { net1 }), container(''))).text).not.toContain('No gateway');
  });

  test("says that a container's card has no address setting", async () => {
    const answer = await ask(undefined, container('', { address: '169.254.0.9' }));
    expect(linesOf(answer.text, 'Note').join()).toContain('net0 has neither');
    expect(toolsOf(answer)).toContain('list_node_network');
    expect(toolsOf(answer)).not.toContain('search_inventory');
  });

  test.each([
    ['a container that has set its own address', container('')],
    ['a container without a lease', container(',ip=dhcp', { address: '169.254.0.9' })],
    ['a container with only IPv6', container(',ip6=2001:db8::7/64', { status: 'stopped' })],
    ['a stopped container that sets its own address', container(',ip=manual', { status: 'stopped' })],
    ['a VM without cloud-init', { address: '169.254.0.9' }],
  ])('misses no address setting in %s', async (_, guest) => {
    expect((await ask(undefined, guest)).text).not.toContain('has neither');
  });

  test.each([
    [',ip=10.0.0.100/24', undefined, true],
    [',ip=10.0.0.100/24,gw=10.0.0.1', undefined, false],
    [',ip=10.0.0.100/24', 'name=eth1,bridge=vmbr0,ip=dhcp', false],
    [',ip=10.0.0.100/24', 'name=eth1,bridge=vmbr0,ip=manual', false],
    ['', undefined, false],
  ])('with net0%s and net1 %s, a gateway is missed: %s', async (settings, net1, isMissed) => {
    const { text } = await ask((lab) => Object.assign(lab.guests[0].config, net1 && { net1 }), container(settings));
    expect(text.includes('No gateway')).toBe(isMissed);
  });
});

test("plain get_guest names an absent address setting, but not the node's address", async () => {
  const { text } = await labWith(undefined, container('', { address: '169.254.0.9' })).ask('get_guest', { vmid: 100 });
  expect(linesOf(text, 'Note').join()).toContain('net0 has neither');
  expect(text).not.toContain('node_address');
});

test("a card's subnet is compared with its own bridge only", async () => {
  const lab = labWith((lab) => {
    lab.interfaces.push({ iface: 'vmbr1', type: 'bridge', bridge_ports: 'eno1.5', active: 1, autostart: 1, cidr: '10.9.0.2/24' });
    lab.guests[0].config.net1 = 'virtio=BC:24:11:00:01:64,bridge=vmbr1';
  });
  expect(toolsOf(await lab.ask('get_guest_network', { vmid: 100 }))).not.toContain('list_node_network');
});

test('a guest that reports no address keeps its configured one', async () => {
  const lab = labWith(undefined, container(',ip=10.0.0.100/24,gw=10.0.0.1', { address: '169.254.0.9' }));
  expect(headlineOf((await lab.ask('get_guest_network', { vmid: 100 })).text)).toContain('10.0.0.100');
});

describe("a VM with only Docker's addresses", () => {
  const withOnly = (name: string, mac = '02:42:00:00:00:01') =>
    labWith((lab) => {
      lab.addGuest(102);
      const inner = { name, 'hardware-address': mac, 'ip-addresses': [{ 'ip-address': '172.17.0.1', prefix: 16 }] };
      const card = { name: 'eth0', 'hardware-address': 'bc:24:11:00:00:66', 'ip-addresses': [{ 'ip-address': '10.0.0.102' }] };
      lab.responses['/nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'] = (job) => ({
        result: [lab.guestOf(job).vmid === 100 ? inner : card],
      });
    });

  test('has none on its cards, alone and among several', async () => {
    const lab = withOnly('docker0');
    expect(headlineOf((await lab.ask('get_guest_network', { vmid: 100 })).text)).toContain('no IP address');
    const several = await lab.ask('get_guest_network', { vmid: [100, 102] });
    expect(headlineOf(several.text)).toMatch(/1 without .*\(100\)/);
  });

  test('leads to no search for them, because every Docker host has the same', async () => {
    expect(toolsOf(await withOnly('docker0').ask('get_guest_network', { vmid: 100 }))).not.toContain('search_inventory');
  });

  test("is marked in get_guest's table of several, unlike its neighbour", async () => {
    const { text } = await withOnly('docker0').ask('get_guest', { vmid: [100, 102] });
    const cells = tableOf(text, 'guest_details').map(({ addresses }) => addresses);
    expect(cells).toEqual(['none on its cards, 172.17.0.1/16', '10.0.0.102']);
  });

  test('is found by ip=none, and its cell says so', async () => {
    const { viewData } = await withOnly('docker0').ask('list_guests', { where: ['ip=none'] });
    expect(rows(viewData, 'guests')).toMatchObject([
      { vmid: 100, ip: ['none on its cards (reported)', expect.stringContaining('172.17.0.1')] },
    ]);
  });

  test("does have an address if a bridge inside it has the card's MAC address", async () => {
    const { text } = await withOnly('virbr1', 'bc:24:11:00:00:64').ask('get_guest_network', { vmid: 100 });
    expect(headlineOf(text)).toContain('172.17.0.1');
  });
});
