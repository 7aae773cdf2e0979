/** one-judge.slow.test.ts makes the same comparison on the office, and on the demo with an auditor's token. */
import { test } from 'vitest';
import { openRecording } from '../../recorded/open-recording.ts';
import { openHarness } from '../../support/harness.ts';
import { expectSameAlarms } from './guest-verdicts.ts';

test('both tools find the same alarms for every guest of the demo, with all privileges', async () => {
  const harness = await openHarness({ role: 'full' });
  await expectSameAlarms(harness).finally(harness.close);
});

test.each(['barn', 'mill', 'garage'])('both tools find the same alarms for every guest of %s', async (role) => {
  const recording = openRecording(role);
  await expectSameAlarms(recording).finally(recording.close);
});
