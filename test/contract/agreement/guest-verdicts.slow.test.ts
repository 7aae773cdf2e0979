import { test } from 'vitest';
import { openRecording } from '../../recorded/open-recording.ts';
import { openHarness } from '../../support/harness.ts';
import { expectSameAlarms } from './guest-verdicts.ts';

test.each(['auditor', 'full'])('both tools find the same alarms for every guest of the demo, as %s', async (role) => {
  const harness = await openHarness({ role });
  await expectSameAlarms(harness).finally(harness.close);
});

test.each(['barn', 'mill', 'garage', 'office-audit', 'office-admin'])(
  'both tools find the same alarms for every guest of %s',
  async (role) => {
    const recording = openRecording(role);
    await expectSameAlarms(recording).finally(recording.close);
  },
);
