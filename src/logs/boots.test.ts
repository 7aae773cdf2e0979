import { expect, test } from 'vitest';
import { NOW } from '../../test/support/digest.ts';
import { journalEntry } from '../../test/support/journal-entry.ts';
import { digestOf } from './make-digest.ts';
import { createTally } from './tally.ts';

test.each([
  ['keeps only warnings', 'kernel: ACPI Warning: SystemIO range conflicts', 4, 'unknown'],
  ['has a milder line', 'systemd[1]: Started cron.service', 6, 'abrupt'],
])('a boot without a shutdown before it, in a journal that %s', (_, line, priority, previousEnd) => {
  const period = { from: NOW - 3_600, to: NOW };
  const tally = createTally(period);
  tally.add(journalEntry(NOW - 600, line, { priority, boot: 0 }));
  tally.add(journalEntry(NOW - 900, 'pvestatd[5]: storage is not online', { priority: 4, boot: 1 }));
  expect(digestOf(tally.buckets(), period).boots).toMatchObject([{ previousEnd }]);
});
