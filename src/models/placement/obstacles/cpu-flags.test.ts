import { expect, test } from 'vitest';
import { askSmall } from '../../../../test/support/ask-small-cluster.ts';
import { reviewFrom, type SmallGuest } from '../../../../test/support/small-cluster.ts';
import { ApiError } from '../../../api/errors.ts';

const ALL = 'sse2 sse4_2 aes avx2 pcid pdpe1gb md_clear';
const without = (flag: string) => ({ flags: ALL.replace(flag, '').trim() });
const vm = (cpu: string, rest = {}): SmallGuest => ({ config: { cpu, ...rest } });

async function migrationOf(guest: SmallGuest, from: { flags: string }, to: { flags: string }, further = {}) {
  const cluster = { nodes: { n1: from, n2: to, n3: to }, guests: { 100: guest } };
  return (await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, further)).structured?.['migration'];
}

test.each<[SmallGuest, string, string]>([
  [vm('x86-64-v2-AES'), 'aes', 'no'],
  [vm('x86-64-v3'), 'aes', 'no'],
  [vm('x86-64-v2'), 'sse4_2', 'no'],
  [vm('kvm64,flags=+aes'), 'aes', 'no'],
  [vm('x86-64-v2,flags=+pcid;+md-clear'), 'md_clear', 'no'],
  [vm('x86-64-v2'), 'aes', 'yes'],
  [vm('x86-64-v2-AES'), 'avx2', 'yes'],
  [vm('x86-64-v2-AES,flags=-aes'), 'aes', 'yes'],
  [vm('x86-64-v2-AES', { kvm: 0 }), 'aes', 'yes'],
  [vm('host,flags=+pdpe1gb'), 'pdpe1gb', 'yes'],
  [vm('kvm64,flags=+spec-ctrl;+hv-tlbflush'), 'aes', 'yes'],
  [vm('x86-64-v2-AES'), ALL, 'yes'],
  [vm('x86-64-v2-AES'), 'sse2 sse4_2 aes', 'yes'],
])('%j on a processor without %s: %s', async (guest, flag, verdict) => {
  expect(await migrationOf(guest, { flags: ALL }, without(flag))).toMatchObject({
    offline_migration: verdict,
    ha_recovery: verdict,
  });
});

test.each<[string, SmallGuest, string]>([
  ['runs without it', vm('x86-64-v2-AES'), 'yes'],
  ['is stopped', { ...vm('x86-64-v2-AES'), status: 'stopped' }, 'no'],
  ['will need it from its next start', { ...vm('kvm64'), pending: { cpu: 'kvm64,flags=+aes' } }, 'no'],
])('no node has AES, and the VM %s', async (_, guest, verdict) => {
  expect(await migrationOf(guest, without('aes'), without('aes'))).toMatchObject({ ha_recovery: verdict });
});

test.each([
  ['x86-64-v2-AES', 'unknown'],
  ['kvm64', 'yes'],
])("%s on processors that couldn't be read: %s", async (type, verdict) => {
  const failed = new ApiError('malformed-answer', 'unreadable');
  const further = { '/nodes/n2/status': failed, '/nodes/n3/status': failed };
  expect(await migrationOf(vm(type), { flags: ALL }, { flags: ALL }, further)).toMatchObject({ live_migration: verdict });
});

test("HA's review tells VMs of the same type apart by their flags", () => {
  const guests = { 100: { ...vm('kvm64'), ha: 'started' }, 101: { ...vm('kvm64,flags=+aes'), ha: 'started' } };
  const { recoveries } = reviewFrom({ nodes: { n1: { flags: ALL }, n2: without('aes'), n3: without('aes') }, guests });
  expect(recoveries.map(({ verdict }) => verdict)).toEqual(['yes', 'no']);
});

test("HA's status reads the processors for a VM that needs a flag", async () => {
  const nodes = { n1: { flags: ALL }, n2: without('aes'), n3: without('aes') };
  const { structured } = await askSmall({ nodes, guests: { 100: { ...vm('x86-64-v2-AES'), ha: 'started' } } }, 'get_ha_status');
  expect(JSON.stringify(structured)).toContain('lacks aes');
});

test.each<[SmallGuest, string]>([
  [vm('Haswell'), 'yes'],
  [{ ...vm('Haswell'), pending: { cpu: 'Icelake-Server' } }, 'unknown'],
])('between nodes that are alike, only a model that has run is known to start: %j', async (guest, verdict) => {
  expect(await migrationOf(guest, { flags: ALL }, { flags: ALL })).toMatchObject({
    live_migration: 'yes',
    offline_migration: verdict,
  });
});
