import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { createCall } from '../../pve/api/call.ts';
import { readAptRuns } from '../../pve/maintenance/read-apt-history.ts';
import { updateEvent } from './update-events.ts';

const HISTORY = '/nodes/{node}/apt/history';
const upgrade = (name: string) => ({ action: 'upgrade', package: name, 'old-version': '1', 'new-version': '2' });
const RUN = { 'start-time': 1_000, packages: [upgrade('curl')] };

async function eventsOf(history: unknown, version = '9.2.31') {
  const call = stubCall((path) => (path === HISTORY ? history : { version }), '9.3.1');
  return (await readAptRuns(call, 'n1', { from: 0, to: 2_000 })).map(updateEvent);
}

test.each([
  [{ 'end-time': 1_100 }, 'info'],
  [{ running: 1 }, 'info'],
  [{ running: 0 }, 'warning'],
  [{}, 'info'],
  [{ 'end-time': 1_100, error: 'dpkg returned an error code (1)' }, 'error'],
])('a run with %j is one event of the level %s', async (rest, level) => {
  expect(await eventsOf([{ ...RUN, ...rest }])).toMatchObject([{ time: 1_000, node: 'n1', source: 'update', level }]);
});

test('a long run names the new kernel first, then what guests run on, then what it removed', async () => {
  const packages = [
    ...['acl', 'bash', 'curl', 'proxmox-kernel-helper', 'pve-docs', 'pve-qemu-kvm', 'tzdata'].map(upgrade),
    { action: 'remove', package: 'ntp', 'old-version': '1' },
    { action: 'install', package: 'proxmox-kernel-7.0.6-1-pve-signed', 'new-version': '7.0.6-1' },
  ];
  const [event] = await eventsOf([{ ...RUN, 'end-time': 1_100, 'requested-by': 'anna', packages }]);
  expect(event?.what).toMatchInlineSnapshot(
    `"package update, run by anna, 9 changes: install proxmox-kernel-7.0.6-1-pve-signed, pve-qemu-kvm 1 to 2, remove ntp, proxmox-kernel-helper 1 to 2, pve-docs 1 to 2, acl 1 to 2 and 3 more"`,
  );
});

test('only a node that lacks the history has no runs', async () => {
  expect(await eventsOf([RUN], '9.2.30')).toEqual([]);
  expect(await eventsOf(new ApiError('unsupported-by-this-release', 'No such path.'))).toEqual([]);
  await expect(eventsOf(new ApiError('forbidden', 'Refused.'))).rejects.toMatchObject({ kind: 'forbidden' });
});

test("an auditor's timeline has the updates, and no reader gets their command lines", async () => {
  const h = await openHarness({ release: '9.3' });
  onTestFinished(() => h.close());
  const { structured } = await h.call(
    'get_incident_timeline',
    { node: 'pve1', since: '6d', until: '4d' },
    { form: 'structured' },
  );
  expect(structured?.['events']).toContainEqual(expect.objectContaining({ source: 'update', node: 'pve1' }));
  const { data } = await createCall(h.session).get(HISTORY, { node: 'pve1' });
  expect(data).toHaveProperty([0, 'packages']);
  expect(data).not.toHaveProperty([0, 'command-line']);
});
