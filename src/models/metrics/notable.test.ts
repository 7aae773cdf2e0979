import { expect, test } from 'vitest';
import { between, historyOf, type Minutes } from '../../../test/support/histories.ts';
import { notableIn } from './notable.ts';

const guest = { kind: 'guest', node: 'pve1', vmid: 100, type: 'lxc' } as const;
const marked = (minuteAt: Minutes) => {
  const whole: Minutes = (ago) => ({ cpu: 0.1, mem: 0.4, maxmem: 1, pressurememorysome: 0, ...minuteAt(ago) });
  return notableIn(guest, historyOf('oldDay', whole), []).map(({ observation }) => observation.kind);
};

test("a guest's full memory is only news if the guest had to wait for it", () => {
  expect(marked((ago) => (between(ago, 5, 3) ? { mem: 0.99 } : {}))).toEqual([]);
  expect(marked((ago) => (between(ago, 5, 3) ? { mem: 0.99, pressurememorysome: 60 } : {}))).toEqual(['peak']);
});

test("a peak in a guest's own work must last longer than one in its waiting", () => {
  const markedAfter = (minutes: number, values: Readonly<Record<string, number>>) =>
    marked((ago) => (between(ago, 5, 5 - minutes / 60) ? values : {}));
  expect(markedAfter(30, { cpu: 0.99 })).toEqual([]);
  expect(markedAfter(120, { cpu: 0.99 })).toEqual(['peak']);
  expect(markedAfter(30, { pressurememorysome: 60 })).toEqual(['peak']);
});

test('regular peaks are only news if the guest had to wait', () => {
  const markedEveryFourHours = (values: Readonly<Record<string, number>>) =>
    marked((ago) => (between(ago % 4, 2, 1.5) ? values : {}));
  expect(markedEveryFourHours({ cpu: 0.99 })).toEqual([]);
  expect(markedEveryFourHours({ pressurememorysome: 60 })).toEqual(['rhythm']);
});
