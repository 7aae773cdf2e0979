import { expect, test } from 'vitest';
import { digestOfRows } from '../../../test/support/digest.ts';
import { levelOfLine } from '../../logs/line-level.ts';
import type { FoundLine } from '../../pve/logs/find-lines.ts';
import { foundEvents } from './found-events.ts';

test.each([
  ['pvestatd[9]', "storage 'nas' is not online", 4],
  ['systemd[1]', "certbot.service: Failed with result 'exit-code'.", 4],
  ['kernel', 'ata3: hard resetting link', 6],
])('a search gives %s: %s the same level as the digest', (who, text, priority) => {
  const [lines] = digestOfRows([[900, `${who}: ${text}`, priority]]).unusual;
  // The level rests on these fields alone.
  const found = { program: lines?.program, family: lines?.family, priority, text } as FoundLine;
  expect(levelOfLine(found)).toBe(lines?.level);
});

const countsOf = (...texts: readonly string[]) =>
  foundEvents(
    'n1',
    texts.map((text, time) => ({ program: 'x', family: 'cluster', text, time }) as FoundLine),
  ).map(({ count }) => count);

test.each([
  ['2026-01-02T10:09:52.960+0100 7efca99226c0 -1 no reply', '2026-01-02T10:15:15.736+0100 7fcbd94d46c0 -1 no reply'],
  ['no reply since 2026-01-02T10:08:49.285656Z', 'no reply since 2026-01-03T00:00:01.000001Z'],
  ['Fri Jan  2 23:59:58 2026: path is down', 'Sat Jan  3 00:00:03 2026: path is down'],
  ['[ 1767348592.123] stalled', '[ 1767348599.456] stalled'],
  ['ovs|00041|bridge|WARN|no such port', 'ovs|00042|bridge|WARN|no such port'],
  ['in thread 7fcbd94d46c0 thread_name:ceph-osd', 'in thread 7efca99226c0 thread_name:ceph-osd'],
])('a search folds lines whatever their own times and threads: %s', (one, other) => {
  expect(countsOf(one, other)).toEqual([2]);
});

test.each([
  ['no reply from osd.2', 'no reply from osd.3'],
  ['address 52:54:00:12:34:56', 'address 52:54:00:12:34:57'],
  ['device 0000:00:01.0 failed', 'device 0000:00:02.0 failed'],
])('it keeps other numbers apart: %s', (one, other) => {
  expect(countsOf(one, other)).toEqual([1, 1]);
});
