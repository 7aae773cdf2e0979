import { afterEach, expect, test, vi } from 'vitest';
import { axisPosition, ticksOf } from './time-axis.ts';

afterEach(() => vi.unstubAllEnvs());

function labels(zone: string, from: string, to: string): readonly string[] {
  vi.stubEnv('TZ', zone);
  return ticksOf({ from: Date.parse(from) / 1000, to: Date.parse(to) / 1000 }).map(({ label }) => label);
}

test("ticks are round on the reader's clock, also where that is half an hour off UTC", () => {
  expect(labels('Asia/Kolkata', '2026-12-25T08:47Z', '2026-12-26T08:47Z')).toEqual(['18:00', '26 Dec', '06:00', '12:00']);
});

test("a week has a tick at each of the reader's midnights", () => {
  expect(labels('America/Chicago', '2026-12-19T02:32Z', '2026-12-26T02:32Z')).toEqual(
    [19, 20, 21, 22, 23, 24, 25].map((day) => `${day} Dec`),
  );
});

test('the end of a month crowds no labels', () => {
  expect(labels('UTC', '2026-12-26T12:00Z', '2027-01-06T12:00Z')).toEqual(['27 Dec', '29 Dec', '31 Dec', '3 Jan', '5 Jan']);
});

test('a time outside the period lies at its end', () => {
  expect([50, 125, 900].map((at) => axisPosition({ from: 100, to: 300 }, at))).toEqual(['0%', '12.5%', '100%']);
});
