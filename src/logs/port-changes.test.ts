import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row } from '../../test/support/digest.ts';
import { DAY } from '../util/time/durations.ts';
import { problemLinesIn } from './digest-lines.ts';

const up = (ago: number, mode: string, port = 'eno2'): Row => [ago, `kernel: igc ${port}: NIC Link is Up ${mode}`];
const FAST = up(2 * DAY, '2500 Mbps Full Duplex');
const SLOW = '100 Mbps Full Duplex';
const BOOT: Row = [3_010, 'kernel: Linux version 6.14.0'];
const LATER: Row = [5, 'systemd[1]: Starting fstrim.service - Discard unused blocks...'];

function slowLinksIn(rows: readonly Row[]) {
  return problemLinesIn(digestOfRows([...ordinaryDays(), ...rows, LATER]).unusual).filter(({ example }) =>
    example?.includes('is Up'),
  );
}

test.each([SLOW, '- 10Mbps/Full', '2500 Mbps Half Duplex'])('a port that was faster and boots at %s is trouble', (mode) => {
  expect(slowLinksIn([FAST, BOOT, up(3_000, mode)])).toMatchObject([{ example: expect.stringContaining(mode) }]);
});

test.each<[string, readonly Row[]]>([
  ['was always slow', [up(2 * DAY, SLOW), up(3_000, SLOW)]],
  ['has only a faster neighbour', [FAST, up(3_000, SLOW, 'eno3')]],
  ['recovers', [FAST, up(3_000, SLOW), up(2_000, '2500 Mbps Full Duplex')]],
  ['recovers within seconds', [FAST, up(3_000, SLOW), up(2_995, '2500 Mbps Full Duplex')]],
  ['slows down as the node goes down', [FAST, up(3_100, SLOW), BOOT]],
  ['has only just slowed down', [FAST, up(20, SLOW)]],
])('a port that %s is not', (_, rows) => {
  expect(slowLinksIn(rows)).toEqual([]);
});
