import { expect, test } from 'vitest';
import { parseNodeClock } from '../../pve/nodes/read-node-status.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { counterResetsOf } from './zfs-resets.ts';

const NOW = Date.parse('2026-01-12T12:00Z') / 1000;

test.each(['Asia/Tokyo', 'Europe/Berlin', 'Mars/Olympus'])(
  "a scan's time is read by the node's clock, whatever we know of %s",
  (timezone) => {
    const clock = parseNodeClock({ timezone, time: NOW, localtime: NOW + 9 * HOUR }, NOW * 1000, 0, 0);
    const pool = {
      name: 'tank',
      detail: { scan: 'resilvered 1G in 00:01:00 with 0 errors on Mon Jan 12 20:00:00 2026', tree: [] },
    };
    const facts = {
      nodes: { data: [{ node: 'n1', uptime: DAY }] },
      clocks: { data: new Map([['n1', clock]]) },
      zfsPools: { data: new Map([['n1', [pool]]]) },
    };
    expect(counterResetsOf(facts, NOW)).toMatchObject([{ at: NOW - HOUR }]);
  },
);
