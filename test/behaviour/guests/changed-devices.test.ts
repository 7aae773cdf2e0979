import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { HomeLab } from '../../support/home-lab.ts';
import type { SmallGuest } from '../../support/small-cluster.ts';

const CARD = { vendor: '0x10de', device: '0x2504', subsystem_vendor: '0x1458', subsystem_device: '0x3863', iommugroup: 14 };
const MAP = 'node=n1,path=0000:01:00.0;0000:02:00.0,id=10de:2504,iommugroup=14,subsystem-id=1458:3863';

test.each([
  [{}, 'yes'],
  [{ iommugroup: 15 }, 'differs'],
  [{ iommugroup: -1 }, 'differs'],
  [{ subsystem_device: '0x0001' }, 'differs'],
  [{ subsystem_vendor: undefined, subsystem_device: undefined }, 'yes'],
])('the first of two mapped cards with %j is present: %s', async (change, present) => {
  const devices = [
    { id: '0000:01:00.0', ...CARD, ...change },
    { id: '0000:02:00.0', ...CARD, iommugroup: 20 },
  ];
  const cluster = { mappings: { pci: [{ id: 'gpu', map: [MAP] }] } };
  const { structured } = await askSmall(cluster, 'list_hardware', { node: 'n1' }, { '/nodes/n1/hardware/pci': devices });
  expect(structured?.['mappings']).toMatchObject([{ present }]);
});

test('a card in another IOMMU group is still listed with its mapping', async () => {
  const cluster = { mappings: { pci: [{ id: 'gpu', map: [MAP.replace(';0000:02:00.0', '')] }] } };
  const further = { '/nodes/n1/hardware/pci': [{ id: '0000:01:00.0', ...CARD, iommugroup: 15 }] };
  const { structured } = await askSmall(cluster, 'list_hardware', { node: 'n1' }, further);
  expect(structured).toMatchObject({ pci: [{ mapping: ['gpu'] }], mappings: [{ present: 'differs' }] });
});

test.each([
  [15, 'until the mapping is saved again'],
  [0, 'until the mapping is saved again'],
  [-1, 'until the IOMMU is switched on'],
])('for a card that is now in IOMMU group %d, no VM starts %s', async (iommugroup, remedy) => {
  const cluster = { mappings: { pci: [{ id: 'gpu', map: [MAP.replace(';0000:02:00.0', '')] }] } };
  const further = { '/nodes/n1/hardware/pci': [{ id: '0000:01:00.0', ...CARD, iommugroup }] };
  const { structured } = await askSmall(cluster, 'list_hardware', { node: 'n1' }, further);
  expect(JSON.stringify(structured)).toContain(remedy);
});

test('the summary gives the saved subsystem ID, and then the current one', async () => {
  const cluster = { mappings: { pci: [{ id: 'gpu', map: [MAP.replace(';0000:02:00.0', '')] }] } };
  const further = { '/nodes/n1/hardware/pci': [{ id: '0000:01:00.0', ...CARD, subsystem_device: '0x0001' }] };
  const { structured } = await askSmall(cluster, 'list_hardware', { node: 'n1' }, further);
  expect(structured?.['summary']).toMatch(/1458:3863.*1458:0001/);
});

test("a card that is gone doesn't count as changed", async () => {
  const cluster = { mappings: { pci: [{ id: 'gpu', map: [MAP] }] } };
  const further = { '/nodes/n1/hardware/pci': [{ id: '0000:02:00.0', ...CARD }] };
  const { structured } = await askSmall(cluster, 'list_hardware', { node: 'n1' }, further);
  expect(structured?.['mappings']).toMatchObject([{ present: 'no' }]);
});

const WITH_CARD = { config: { hostpci0: '0000:01:00.0' } };

test.each<[SmallGuest, boolean]>([
  [{ ...WITH_CARD, status: 'stopped' }, true],
  [WITH_CARD, false],
  [{ ...WITH_CARD, status: 'stopped', template: true }, false],
  [{ status: 'stopped' }, false],
])("the answer about %j leads to the node's devices: %s", async (guest, leads) => {
  const further = { '/nodes/n1/qemu/100/status/current': { status: guest.status ?? 'running' } };
  const { structured } = await askSmall({ guests: { 100: guest } }, 'get_guest', { vmid: 100 }, further);
  expect(JSON.stringify(structured).includes('list_hardware')).toBe(leads);
});

test.each([
  [1, 'yes'],
  [0, 'differs'],
])('a mapping for vGPUs whose card has mdev=%d is present: %s', async (mdev, present) => {
  const cluster = { mappings: { pci: [{ id: 'gpu', mdev: 1, map: [MAP.replace(';0000:02:00.0', '')] }] } };
  const further = { '/nodes/n1/hardware/pci': [{ id: '0000:01:00.0', ...CARD, mdev }] };
  expect((await askSmall(cluster, 'list_hardware', { node: 'n1' }, further)).structured.mappings).toMatchObject([{ present }]);
});

test('a mapped card of a class that the API hides by default is present, and bridges stay out of the list', async () => {
  const lab = new HomeLab();
  const devices = [
    { id: '0000:00:01.0', ...CARD, class: '0x060400' },
    { id: '0000:01:00.0', ...CARD, class: '0x0b4000' },
  ];
  lab.responses['/cluster/mapping/pci'] = [{ id: 'card', map: [MAP.replace('n1', 'pve1').replace(';0000:02:00.0', '')] }];
  lab.responses['/nodes/{node}/hardware/pci'] = ({ query }) => (query['pci-class-blacklist'] === '' ? devices : []);
  const { structured } = await lab.ask('list_hardware', {}, { form: 'structured' });
  expect(structured).toMatchObject({ pci: [{ address: '0000:01:00.0' }], mappings: [{ present: 'yes' }] });
});
