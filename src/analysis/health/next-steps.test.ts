import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { linesOf } from '../../../test/support/read-answer.ts';

test('the checks of notifications lead to the journal, which alone shows undelivered mail', async () => {
  const h = await openHarness({ frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  const leadsOn = async (area, journal = 'allowed') =>
    linesOf((await h.call('check_health', { area: [area] }, { journal })).text, 'Next').some((line) =>
      line.includes('get_incident_timeline'),
    );
  expect([await leadsOn('notifications'), await leadsOn('certificates')]).toEqual([true, false]);
  expect(await leadsOn('notifications', 'switched-off')).toBe(false);
});

test.each([
  ['an OSD', (status) => status, /^get_incident_timeline node=pve\d /],
  ['every manager', (status) => ({ ...status, mgrmap: { available: false } }), /^get_incident_timeline since=/],
  ['a monitor', (status) => ({ ...status, quorum_names: status.quorum_names.slice(0, -1) }), /^get_incident_timeline since=/],
])('if %s of Ceph is down, the answer leads to the journal', async (_, change, step) => {
  const h = await openHarness({ frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  h.demo.faults.add({
    kind: 'changed',
    match: /ceph\/status/,
    change: ({ body }) => ({ body: JSON.stringify({ data: change(JSON.parse(String(body)).data) }) }),
  });
  expect(linesOf((await h.call('check_health', { area: ['ceph'] })).text, 'Next')).toContainEqual(expect.stringMatching(step));
});
