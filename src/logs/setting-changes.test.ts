import { expect, test } from 'vitest';
import { digestOfRows, type Row } from '../../test/support/digest.ts';

const update = (ago: number, settings: string, user = 'ann@pve'): Row => [
  ago,
  `pvedaemon[7]: <${user}> update VM 140: ${settings}`,
];
const latest = (...rows: readonly Row[]) => digestOfRows(rows).settingChanges.get(140);

test("the latest change counts, also within one minute, and a backup's lock is not one", () => {
  const rows = [update(900, '-memory 512'), update(890, '-memory 1024', 'bob@pve'), update(60, '-lock backup')];
  expect(latest(...rows)).toMatchObject({ user: 'bob@pve', settings: '-memory 1024' });
});

test('free text is withheld', () => {
  expect(latest(update(900, '-cores 2 -description the door code is swordfish'))?.settings).toBe('-cores 2 -description …');
});
