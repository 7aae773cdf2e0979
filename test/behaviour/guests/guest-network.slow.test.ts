/** "Why has my VM no network?" That each fault is found is tested in no-false-comfort.slow.test.ts. */
import { describe, expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { fill, healthyLab, logInKernel } from '../../contract/agreement/planted-faults.ts';
import { connect, FEW_VLANS, LOST_PORT, useBond, useBridge, useVnet } from '../../support/lab-networks.ts';
import { headlineOf, linesOf, tableOf } from '../../support/read-answer.ts';

const NETWORK_CALLS = [
  ['get_guest_network', { vmid: 100 }],
  ['get_guest', { vmid: 100, sections: ['network'] }],
];
const idsOf = ({ viewData }) => rows(viewData, 'findings').map(({ id }) => id);

function labWith(plant) {
  const lab = healthyLab();
  plant(lab);
  return lab;
}

describe.each(NETWORK_CALLS)('%s', (tool, args) => {
  const ask = (plant) => labWith(plant).ask(tool, args);

  test.each([
    ['eno9', (lab) => useBridge(lab, LOST_PORT)],
    ['30-40', (lab) => useBridge(lab, FEW_VLANS, ',tag=20')],
    ['vmbr9', (lab) => connect(lab, 'vmbr9')],
    ['bond0', (lab) => useBond(lab, 'eno7 eno8')],
    ['link_down', (lab) => connect(lab, 'vmbr0,link_down=1')],
    ['zone lan', (lab) => useVnet(lab, { zone: { status: 'error' } })],
  ])('line 1 says what cuts the guest off (%s), and the opening gives its address', async (culprit, plant) => {
    const { text } = await ask(plant);
    const [headline, subline] = text.split('\n');
    expect(headline).toContain(culprit);
    expect(headline + subline).toContain('10.0.0.100');
    expect(linesOf(text, 'Next').join()).toContain('check_health check=');
  });

  test.each([
    ['Bridge vmbr1', (lab) => useBridge(lab, LOST_PORT)],
    ['Bond bond0', (lab) => useBond(lab, 'eno7 eno8')],
  ])('puts a noun before the name of what has lost its port: %s', async (subject, plant) => {
    expect(headlineOf((await ask(plant)).text)).toContain(`${subject} on pve1 has lost`);
  });

  test('follows a VLAN to its NIC, and names the NIC if it is gone', async () => {
    const askAbout = (vlan) =>
      ask((lab) => {
        useBridge(lab, { bridge_ports: 'vlan20' });
        lab.interfaces.push({ iface: 'vlan20', type: 'vlan', autostart: 1, ...vlan });
      });
    const { viewData } = await askAbout({ 'vlan-raw-device': 'eno9' });
    expect(rows(viewData, 'findings')).toMatchObject([
      { id: 'PVE-W06', severity: 'critical', evidence: expect.stringContaining('eno9') },
    ]);
    expect(idsOf(await askAbout({ 'vlan-raw-device': 'eno2', active: 1 }))).toEqual([]);
    // A VLAN that is up has its NIC, whatever the file says.
    expect(idsOf(await askAbout({ 'vlan-raw-device': 'eno9', active: 1 }))).toEqual([]);
  });

  test('says only once that a bond has lost all its members', async () => {
    const [, subline] = (await ask((lab) => useBond(lab, 'eno7 eno8'))).text.split('\n');
    expect(subline).not.toMatch(/bond0|finding/);
  });

  test("ignores the node's own port on its bridge of Open vSwitch", async () => {
    const answer = await ask((lab) => {
      useBridge(lab, { type: 'OVSBridge', bridge_ports: undefined, ovs_ports: 'eno2 stor' });
      lab.interfaces.push({ iface: 'stor', type: 'OVSIntPort', ovs_bridge: 'vmbr1', autostart: 1, cidr: '10.7.0.1/24' });
    });
    expect(idsOf(answer)).toEqual([]);
  });

  test('names lost redundancy after the address', async () => {
    expect((await ask((lab) => useBond(lab, 'eno2 eno8'))).text).toMatch(/^.*10\.0\.0\.100.*\n?.*eno8/);
  });

  test("says nothing of other topics, other guests' cards or other zones", async () => {
    const { text } = await ask((lab) => {
      fill(lab, 'tank', 0.99);
      lab.jobs = [];
      lab.guests[0].config.scsi0 += ',cache=unsafe';
      lab.addGuest(102, { config: { net0: lab.guests[0].config.net0 } });
      lab.zones.push({ zone: 'other', type: 'simple', status: 'error' });
      logInKernel(lab, 'md/raid1:md0: active with 1 out of 2 mirrors');
    });
    expect(text).toBe((await healthyLab().ask(tool, args)).text);
    expect(text.match(/^## \w+|^(?:Note|Not checked|Coverage)/gm).sort()).toEqual(['## addresses', '## nics']);
  });

  test("shows a stopped container's missing bridge, although that is no alarm", async () => {
    const lab = healthyLab();
    lab.addGuest(102, { type: 'lxc', status: 'stopped', config: { net0: 'name=eth0,bridge=vmbr9' } });
    delete lab.guests[2].config.onboot;
    const { viewData } = await lab.ask(tool, { ...args, vmid: 102 });
    expect(rows(viewData, 'findings')).toMatchObject([{ id: 'PVE-G22', severity: 'info' }]);
  });

  test("grades a stopped guest's lost port by the guests that run on it", async () => {
    const { viewData } = await ask((lab) => {
      useBridge(lab, LOST_PORT);
      lab.guests[0].status = 'stopped';
      lab.addGuest(102, { config: { net0: 'virtio=BC:24:11:00:00:02,bridge=vmbr1' } });
    });
    expect(rows(viewData, 'findings')).toMatchObject([{ id: 'PVE-W06', severity: 'critical' }]);
  });

  test('calls a bridge hidden, and not missing, if the token may not see it', async () => {
    const answer = await ask((lab) => {
      connect(lab, 'vmbr9');
      lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
    });
    expect(idsOf(answer)).toEqual([]);
    expect(answer.text).toContain('SDN.Audit');
  });

  test.each(['/network', '/sdn/zones', '/sdn/vnets'])('says once that %s failed, and invents no fault', async (path) => {
    const answer = await ask((lab) => {
      useVnet(lab);
      lab.fails = (job) => (job.path.endsWith(path) ? { status: 500, reason: 'broken on purpose' } : undefined);
    });
    expect(idsOf(answer)).toEqual([]);
    expect(headlineOf(answer.text)).toContain('10.0.0.100');
    expect(answer.text.match(/^Problem.*/gm)).toEqual([expect.stringContaining('broken on purpose')]);
  });

  test('finds a hanging NIC in the journal if the guest has no address', async () => {
    const answer = await ask((lab) => {
      lab.guests[0].address = '169.254.1.1';
      logInKernel(lab, 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:');
    });
    expect(idsOf(answer)).toEqual(['PVE-N18']);
  });

  test('follows a tunnel to the interface at which it ends', async () => {
    const zone = { type: 'vxlan', bridge: undefined, peers: '10.9.0.1,10.9.0.2' };
    expect(idsOf(await ask((lab) => useVnet(lab, { zone, bridge: { ...LOST_PORT, cidr: '10.9.0.1/24' } })))).toEqual(['PVE-W06']);
  });

  test("says if the node doesn't list a zone's bridge, and whether the token may be why", async () => {
    const { text } = await ask((lab) => {
      useVnet(lab, { zone: { bridge: 'vmbr7' } });
      lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
    });
    expect(text).toContain("doesn't list vmbr7");
    expect(text).toContain('SDN.Audit');
  });

  test("says first that Docker's address is on none of the guest's cards", async () => {
    const result = [{ name: 'docker0', 'ip-addresses': [{ 'ip-address': '172.17.0.1' }] }];
    const { text } = await ask((lab) => {
      lab.responses['/nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'] = { result };
    });
    expect(headlineOf(text)).toContain('no IP address on its network cards');
  });

  test("reads no VNets for a fault of a running guest's ordinary bridge", async () => {
    const { sent } = await ask((lab) => useBridge(lab, LOST_PORT));
    expect(sent.filter(({ path }) => path.startsWith('/cluster/sdn/'))).toEqual([]);
  });

  test("grades a stopped guest's lost port by the guests that reach it through a VNet", async () => {
    const { viewData } = await ask((lab) => {
      useVnet(lab, { bridge: LOST_PORT });
      connect(lab, 'vmbr1');
      lab.guests[0].status = 'stopped';
      lab.addGuest(102, { config: { net0: 'virtio=BC:24:11:00:00:02,bridge=office' } });
    });
    expect(rows(viewData, 'findings')).toMatchObject([{ id: 'PVE-W06', severity: 'critical' }]);
  });

  test('calls no bridge missing if the token can see only a zone', async () => {
    const answer = await ask((lab) => {
      connect(lab, 'vmbr9');
      lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
      const held = Object.fromEntries(lab.privileges.map((name) => [name, 1]));
      lab.responses['/access/permissions'] = ({ query }) =>
        query.path === undefined ? { '/': held, '/sdn/zones/lan': { ...held, 'SDN.Audit': 1 } } : { [query.path]: held };
    });
    expect(idsOf(answer)).toEqual([]);
  });

  test("ignores a disconnected card's VLAN", async () => {
    expect(idsOf(await ask((lab) => useBridge(lab, FEW_VLANS, ',tag=20,link_down=1')))).toEqual(['PVE-G34']);
  });

  test("shows the waiting changes of its VNet's zone", async () => {
    expect(idsOf(await ask((lab) => useVnet(lab, { zone: { state: 'changed', pending: { mtu: 9000 } } })))).toEqual(['PVE-W02']);
  });

  test("doesn't end a tunnel at an address that only begins like a peer's", async () => {
    const zone = { type: 'vxlan', bridge: undefined, peers: '10.9.0.1,10.9.0.2' };
    expect(idsOf(await ask((lab) => useVnet(lab, { zone, bridge: { ...LOST_PORT, cidr: '10.9.0.10/24' } })))).toEqual([]);
  });

  test("leads with a guest's use of its node's address", async () => {
    const answer = await ask((lab) => {
      Object.assign(lab.guests[0].config, { ide2: 'tank:vm-100-cloudinit,media=cdrom', ipconfig0: 'ip=10.0.0.11/24' });
    });
    expect(rows(answer.viewData, 'findings')).toMatchObject([{ severity: 'critical' }]);
    expect(headlineOf(answer.text)).toContain('10.0.0.11');
    expect(answer.text.split('\n', 2).join()).toContain('10.0.0.100');
  });

  test('runs no checks for a template', async () => {
    const { sent } = await ask((lab) => {
      useVnet(lab);
      Object.assign(lab.guests[0], { status: 'stopped', row: { template: 1 } });
    });
    expect(sent.filter(({ path }) => path.includes('/sdn/'))).toEqual([]);
  });

  test('runs no checks for several guests', async () => {
    const { sent, isError } = await labWith(useVnet).ask(tool, { ...args, vmid: [100, 101] });
    expect(isError).toBe(false);
    expect(sent.filter(({ path }) => path.includes('/sdn/'))).toEqual([]);
  });
});

test.each([
  ['a bridge', useBridge],
  ['a tag on a plain bridge', (lab) => useBridge(lab, {}, ',tag=20')],
  ['a VNet', useVnet],
  ['a VNet with waiting changes', (lab) => useVnet(lab, { vnet: { state: 'changed', pending: { tag: 30 } } })],
  ['a zone that is not loaded', (lab) => useVnet(lab, { zone: { status: 'pending' } })],
  ['a bond that has lost a member', (lab) => useBond(lab, 'eno2 eno8')],
])('with %s, the checks add at most seven cheap requests to an address', async (_, plant) => {
  const lab = labWith(plant);
  lab.privileges.push('Sys.Syslog');
  lab.guests[0].config.agent = '0';
  const { sent } = await lab.ask('get_guest_network', { vmid: 100 });
  const added = sent.map(({ path }) => path).filter((path) => !/\/resources$|\/100\/config$/.test(path));
  expect(added.filter((path) => !/\/(?:version|permissions|network|bridges|pve1\/status|zones|vnets)$/.test(path))).toEqual([]);
  expect(added.length).toBeLessThanOrEqual(7);
});

describe.each([...NETWORK_CALLS, ['get_guest', { vmid: 100 }]])('the row of a VNet in %s %j', (tool, args) => {
  test.each([
    [{}, /available.*vlan zone lan.*1500.*20 on vmbr1/],
    [{ zone: { type: 'vxlan', bridge: undefined } }, /vxlan.*1450/],
    [{ zone: { type: 'evpn', bridge: undefined } }, /evpn.*MTU 50 less/],
    [{ zone: { type: 'evpn', bridge: undefined, mtu: 8950 } }, /evpn.*8950/],
    [{ zone: { type: 'qinq', tag: 400 } }, /400 on vmbr1/],
    [{ zone: { status: 'pending' } }, /^pending/],
    [
      { zone: { mtu: 1400, state: 'changed', pending: { mtu: 9000 } }, vnet: { state: 'changed', pending: { tag: 30 } } },
      /1400.* 20 /,
    ],
  ])('has the settings in effect for %j', async (sdn, state) => {
    const { text } = await labWith((lab) => useVnet(lab, sdn)).ask(tool, args);
    expect(tableOf(text, 'depends_on')).toEqual([{ what: 'VNet office', current_state: expect.stringMatching(state) }]);
  });
});

test.each([
  [9000, 8950],
  [undefined, 1450],
])('a VXLAN over an interface with the MTU %s has %s', async (mtu, expected) => {
  const bridge = { cidr: '10.20.0.11/24', mtu };
  const zone = { type: 'vxlan', bridge: undefined, peers: '10.20.0.11,10.20.0.12' };
  const { text } = await labWith((lab) => useVnet(lab, { bridge, zone })).ask('get_guest_network', { vmid: 100 });
  expect(tableOf(text, 'depends_on')[0].current_state).toContain(`MTU ${expected}`);
});

test.each([
  ['eth0', 'fe80::1', true],
  ['docker0', '172.17.0.1', true],
  ['br0', '10.0.0.7', false],
])('get_guest notes a VM that has only %s with %s: %s', async (name, address, isNoted) => {
  const lab = healthyLab();
  const result = [{ name, 'ip-addresses': [{ 'ip-address': address }] }];
  lab.responses['/nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'] = { result };
  const answer = await lab.ask('get_guest', { vmid: 100 });
  expect(linesOf(answer.text, 'Note').some((note) => note.includes('no IP address'))).toBe(isNoted);
  expect(idsOf(answer)).toEqual(idsOf(await healthyLab().ask('get_guest', { vmid: 100 })));
});

test("get_guest says nothing of the addresses of a VM that it can't ask", async () => {
  const lab = healthyLab();
  lab.guests[0].config.agent = '0';
  expect((await lab.ask('get_guest', { vmid: 100 })).text).not.toContain('no IP address');
});

test('plain get_guest leads with a bond that has no member left', async () => {
  const { text } = await labWith((lab) => useBond(lab, 'eno7 eno8')).ask('get_guest', { vmid: 100 });
  expect(headlineOf(text)).toContain('bond0');
});

test("get_guest finds a missing bridge that only the guest's pending changes name", async () => {
  const lab = healthyLab();
  const { config } = lab.guests[0];
  const pending = { net0: config.net0.replace('vmbr0', 'vmbr9') };
  lab.responses['/nodes/{node}/qemu/{vmid}/pending'] = Object.entries(config).map(([key, value]) => ({
    key,
    value,
    pending: pending[key],
  }));
  expect(idsOf(await lab.ask('get_guest', { vmid: 100, sections: ['network'] }))).toEqual(['PVE-G22']);
});

test('the journal is read for a guest whose address is only configured', async () => {
  const lab = healthyLab();
  lab.guests[0].address = '169.254.1.1';
  Object.assign(lab.guests[0].config, { ide2: 'tank:vm-100-cloudinit,media=cdrom', ipconfig0: 'ip=10.0.0.100/24' });
  logInKernel(lab, 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:');
  expect(idsOf(await lab.ask('get_guest_network', { vmid: 100 }))).toEqual(['PVE-N18']);
});
