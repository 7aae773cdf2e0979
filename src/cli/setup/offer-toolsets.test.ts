import { expect, test } from 'vitest';
import { offerToolsets } from './offer-toolsets.ts';

const ONE_BOX = { nodes: [{ node: 'pve' }], storages: [{ plugin: 'dir' }], networks: [{ id: 'localnetwork' }] };
const OFFICE = { nodes: [{ node: 'a' }, { node: 'b' }], storages: [{ plugin: 'rbd' }], networks: [{ id: 'vlans' }] };

/** Presses Enter at each question. */
const enter = { confirm: async (_, yes = true) => yes };
const offered = async (cluster, saved = {}, ui = enter) => (await offerToolsets(ui, cluster, saved)).PROXMOX_TOOLSETS;

test('the tools for what a cluster uses are added by default, and logs is not among them', async () => {
  expect(await offered(OFFICE)).toBe('default,ceph,sdn');
});

test('one box is asked nothing', async () => {
  expect(await offered(ONE_BOX, {}, { confirm: () => expect.unreachable() })).toBeUndefined();
});

test("nothing is offered for a cluster that couldn't be listed", async () => {
  expect(await offered({})).toBeUndefined();
});

test('no means no', async () => {
  expect(await offered(OFFICE, {}, { confirm: async () => false })).toBeUndefined();
});

test.each([
  ['default,logs,ceph', 'default,logs,ceph,sdn'],
  ['default,maintenance', 'default,maintenance,ceph,sdn'],
  ['all', undefined],
  ['small', undefined],
])('an earlier choice of %s is kept', async (saved, after) => {
  expect(await offered(OFFICE, { PROXMOX_TOOLSETS: saved })).toBe(after);
});
