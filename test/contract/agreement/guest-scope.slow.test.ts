import { expect, onTestFinished, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { openRecording } from '../../recorded/open-recording.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { openHarness } from '../../support/harness.ts';
import { expectSameAlarms } from './guest-verdicts.ts';

const AS_DATA = { form: 'structured', maxChars: 1e6 };

function closing(cluster) {
  onTestFinished(cluster.close);
  return cluster;
}

test.each([
  ['on a full storage', () => openRecording('barn'), 110],
  ['whose VLAN another node lacks', () => openRecording('office-audit'), 511],
  ['that is replicated from an offline node', () => openHarness(), 131],
])('both tools find the same alarms for a guest %s', async (_, open, vmid) => {
  await expectSameAlarms(closing(await open()), [vmid]);
});

test('an area has the findings on what the guest depends on, and no others', async () => {
  const { structured } = await closing(openRecording('barn')).call(
    'check_health',
    { vmid: 110, area: ['storage', 'ceph'] },
    AS_DATA,
  );
  expect(new Set(structured.findings.map(({ id }) => id.slice(0, 5)))).toEqual(new Set(['PVE-E']));
});

test("a pool that can't be read is a problem in the answer about its guest", async () => {
  const cluster = { guests: { 100: { config: { scsi0: 'tank:vm-100-disk-0' } } } };
  const { structured } = await askSmall(
    cluster,
    'check_health',
    { vmid: 100 },
    { '/nodes/n1/disks/zfs': new ApiError('upstream', 'failed') },
  );
  expect(structured.problems).toContainEqual(expect.objectContaining({ kind: 'upstream', message: 'failed' }));
});

test('get_guest names the call that compares a healthy guest with the others', async () => {
  const { text } = await closing(openRecording('barn-healthy')).call('get_guest', { vmid: 110 });
  expect(text.trim().split('\n').at(-1)).toMatch(/^Not checked.*check_health vmid=110/);
});

test.each([
  ['agents', /\/agent\//],
  ['storage-content', /\/(content|prunebackups)/],
])('check_health vmid= keeps to the setting that skips %s', async (read, pattern) => {
  async function countRequests(skip) {
    const { call, session, requests } = closing(openRecording('office-admin'));
    Object.assign(session.health, { skip });
    for (const vmid of [502, 560]) await call('check_health', { vmid });
    return requests.filter((request) => pattern.test(request)).length;
  }
  expect(await countRequests([])).toBeGreaterThan(0);
  expect(await countRequests([read])).toBe(0);
});

test('check_health vmid= finds the duplicate that get_guest skips in a large cluster, and names what it skips itself', async () => {
  const others = Object.fromEntries(Array.from({ length: 29 }, (_, at) => [102 + at, { config: { net0: undefined } }]));
  const cluster = { nodes: { n1: { vmbr0: { bridge_ports: '' } } }, guests: { 100: {}, 101: {}, ...others } };
  const idsOf = ({ structured }) => structured.findings.map(({ id }) => id);
  expect(idsOf(await askSmall(cluster, 'get_guest', { vmid: 100 }))).not.toContain('PVE-G20');
  const health = await askSmall(cluster, 'check_health', { vmid: 100 });
  expect(idsOf(health)).toContain('PVE-G20');
  expect(health.text).toContain('check_health node=n1');
});

test('an accepted fault in what a guest depends on is listed as accepted', async () => {
  const { call, session } = closing(openRecording('barn'));
  Object.assign(session.health, { ignore: [{ id: 'PVE-E01', reason: 'known' }] });
  expect((await call('check_health', { vmid: 110, ignored: true }, AS_DATA)).structured.ignored).toMatchObject([
    { id: 'PVE-E01' },
  ]);
});
