import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

test('a disarmed HA goes ahead of its other problems', async () => {
  const h = await openHarness({ frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  h.demo.faults.add({
    kind: 'changed',
    match: /\/ha\/status\/current/,
    change: ({ body }) => ({ status: 200, body: String(body).replace('"armed"', '"disarmed"') }),
  });
  expect((await h.call('get_ha_status')).text).toMatch(/^HA is disarmed and recovers nothing\./);
});
