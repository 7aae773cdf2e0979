import { expect, test } from 'vitest';
import { backupsByGuest } from './backups-by-guest.ts';

test("an unfinished snapshot is neither counted nor a guest's newest backup", () => {
  const whole = { vmid: 100, storage: 'pbs', time: 1_000 };
  const volumes = [whole, { ...whole, time: 2_000, unfinished: true }].map((backup) => ({ backup, guest: 'app' }));
  expect(backupsByGuest(volumes, 3_000)).toMatchObject([{ backups: 1, newest: 1_000 }]);
});
