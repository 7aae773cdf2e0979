import { expect, test } from 'vitest';
import { prioritiesAmong } from '../../../src/findings/priority.ts';
import { checkOf } from '../../../src/health/run/select-checks.ts';

const critical = (id: string, vmid?: number, more = {}) => ({
  check: checkOf(id),
  severity: 'critical',
  finding: { on: { vmid }, ...more },
});

function orderOf(...all) {
  const priorityOf = prioritiesAmong(all, new Set([101]));
  return all.toSorted((a, b) => priorityOf(a) - priorityOf(b)).map(({ check }) => check.id.slice(4));
}

test.each(['G02', 'G24', 'G30', 'G37', 'G40', 'G41', 'H01', 'H02'])(
  '%s precedes even a guest without backup and replica',
  (id) => {
    const others = [critical('B10', 100), critical('H14', 100), critical('D09'), critical('Q01')];
    expect(orderOf(...others, critical(id, 101))).toEqual(['Q01', 'D09', id, 'B10', 'H14']);
  },
);

test.each([
  [{}, 'B10'],
  [{ hindersIo: true }, 'E01'],
  [{ stopsWrites: 'all' }, 'E01'],
])('of a missing backup and a fault of Ceph with %j, %s leads', (effect, first) => {
  expect(orderOf(critical('B10', 100), critical('E01', undefined, effect))[0]).toBe(first);
});

test.each(['D02', 'D04', 'H14'])('%s damages no data yet, so it yields to a guest that is down, and to nothing else', (id) => {
  const [risk, down] = [critical(id, 100), critical('G37', 101)];
  expect(orderOf(risk, down)).toEqual(['G37', id]);
  expect(orderOf(critical('B02'), { ...down, severity: 'warning' }, risk)).toEqual([id, 'B02', 'G37']);
});
