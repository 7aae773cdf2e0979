import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

describe('list_hardware', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists PCI devices with IOMMU group and mapping, checks mappings, and reports USB devices as hidden', async () => {
    const { text } = await h.call('list_hardware');
    const { maintenance } = worldOf(h.demo).areas;
    const expected = ['pve1', 'pve2'].flatMap((n) =>
      maintenance
        .node(n)
        .pci.filter((d) => !/^0x(05|06|0b)/.test(String(d['class'])))
        .map((d) => `${n} ${String(d['id'])}`),
    );
    const rows = tableOf(text, 'pci');
    expect(rows.map((r) => `${r['node']} ${r['address']}`).sort()).toEqual(expected.sort());
    expect(rows.find((r) => r['node'] === 'pve1' && r['address'] === '0000:01:00.0')).toMatchObject({
      kind: 'display',
      iommu_group: '12',
      mapping: 'gpu-a',
    });
    expect(
      tableOf(text, 'mappings')
        .filter((m) => m['kind'] === 'pci')
        .map((m) => m['present']),
    ).toEqual(['yes', 'yes', 'yes']);
    expect(text).toMatch(/^Not checked\b.*USB devices/m);
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(
      h.demo.requests
        .filter((r) => /^\/nodes\/\w+\/hardware/.test(r.path))
        .map((r) => r.path)
        .sort(),
    ).toEqual(['/nodes/pve1/hardware/pci', '/nodes/pve2/hardware/pci']);
    // Finding out which devices are in use takes one request per guest.
    const readable = [...worldOf(h.demo).guests.values()].filter((g) => g.node !== 'pve3');
    expect(h.demo.requests.filter((r) => r.path.endsWith('/config'))).toHaveLength(readable.length);
  });

  test('shows which guests use devices, with readable device names', async () => {
    const { text } = await h.call('list_hardware', { node: 'pve1', sections: ['guests'] });
    const card = 'NVIDIA Corporation AD102 [GeForce RTX 4090]';
    expect(tableOf(text).map((r) => [r['vmid'], r['key'], r['device']])).toEqual([
      // The guest refers to the same card twice, by address and by mapping.
      ['101', 'hostpci0, hostpci1', card],
      ['101', 'usb0', ''],
      ['101', 'usb1', 'coordinator'],
      ['101', 'virtiofs0', ''],
      ['101', 'virtio0', ''],
      ['112', 'hostpci0', 'not found on pve1'],
    ]);
    expect(text).toContain('needs VM.Config.Options on /vms/200');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"Guests 101 (db-primary.demo.example) and 112 (opnsense) use devices or host folders (1 guest not checked). This token can't see container settings."`,
    );
  });

  test('with many guests, reads configurations only on request and suggests that option', async () => {
    const large = await openHarness({ nodes: 4, guests: 400 });
    const { text, stats } = await large.call('list_hardware', { node: 'pve1' });
    await large.close();
    expect(stats.requests).toBeLessThan(20);
    expect(text).toMatch(/Next: list_hardware sections=guests shows which guests use devices \(reads \d+ guest configurations\)/);
  });

  test('with the privilege, shows USB devices, mediated device types and emulated hardware', async () => {
    const { text } = await callAs(h.demo, 'full', 'list_hardware', { node: 'pve1', sections: ['usb', 'mdev', 'emulated'] });
    expect(tableOf(text, 'usb').map((u) => [u['port'], u['ids']])).toEqual([
      ['1-2', '10c4:ea60'],
      ['1-4', '0781:5581'],
    ]);
    expect(tableOf(text, 'mdev').map((m) => [m['type'], m['available']])).toEqual([
      ['nvidia-63', '4'],
      ['nvidia-64', '0'],
    ]);
    expect(tableOf(text, 'cpu_models')[0]?.['custom']).toBe('custom-harbour');
    expect(tableOf(text, 'machines').map((m) => m['type'])).toEqual(['i440fx', 'q35']);
  });

  test('USB devices that were asked for by name come with their privilege', async () => {
    expect((await h.call('list_hardware', { sections: ['usb'] })).text).toContain('Hidden: USB devices: needs Sys.Modify on /');
  });

  test('query= filters by part of a name', async () => {
    const { text } = await h.call('list_hardware', { sections: ['pci'], query: 'NVIDIA' });
    expect(tableOf(text).map((r) => r['vendor'])).toEqual(Array.from({ length: 4 }, () => 'NVIDIA Corporation'));
    expect(text.split('\n')[0]).toBe(`Found 4 PCI devices matching "NVIDIA" on 2 nodes. Couldn't check pve3 (offline).`);
  });

  test('unreadable mappings are not reported as absent', async () => {
    const off = h.demo.faults.add({ kind: 'status-500', match: '/cluster/mapping' });
    const { text } = await h.call('list_hardware', { sections: ['mappings'] });
    off();
    expect(text.split('\n')[0]).toMatchInlineSnapshot(`"Mappings could not be read. Couldn't check pve3 (offline)."`);
    expect(text).toMatch(/^Problem \(upstream\)/m);
  });

  test('without privileges, devices and mappings are reported as hidden', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_hardware');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"PCI devices could not be read. Couldn't check pve3 (offline), and this token has no permissions, so it can't see PCI devices, PCI mappings, USB mappings or directory mappings."`,
    );
    expect(text).not.toContain('## pci');
    expect(text).toContain('Hidden: PCI devices: needs Sys.Audit or Sys.Modify on /');
    expect(text).toContain('Hidden: PCI mappings: needs Mapping.Audit on /mapping/pci');
  });

  test('7.4 has neither mappings nor a list of mediated device types, which is not a problem', async () => {
    const old = await openHarness({ release: '7.4' });
    const { text } = await old.call('list_hardware', { node: 'pve1', sections: ['pci', 'mappings', 'mdev'] });
    expect(text).not.toContain('Problem');
    expect(text).toContain('Mediated device types need Proxmox VE 8.0 or later');
    await old.close();
  });
});
