import { expect, test } from 'vitest';
import { faultText } from './zfs-health.ts';

test.each([
  ['was /dev/disk/by-id/ata-DISK_123-part3', 'UNAVAIL, was ata-DISK_123-part3'],
  [undefined, 'UNAVAIL'],
])('a lost device with the message %s', (message, text) => {
  const counts = { readErrors: 0, writeErrors: 0, checksumErrors: 0 };
  expect(faultText({ name: '8811', state: 'UNAVAIL', message, children: [], ...counts })).toBe(text);
});
