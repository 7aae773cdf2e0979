import { expect, test } from 'vitest';
import { switchedOffGap } from './missing-data.ts';

test('the gap of a read that is switched off names the setting', () => {
  expect(switchedOffGap('smart')).toEqual({ why: 'switched off in the settings (smart)', cause: 'off' });
});
