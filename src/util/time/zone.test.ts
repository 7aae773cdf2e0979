import { expect, test } from 'vitest';
import { HOUR } from './durations.ts';
import { zoneOfClock } from './zone.ts';

const WINTER = Date.parse('2026-12-24T12:00Z') / 1000;

test.each([
  ['Europe/Berlin', 1, 'Europe/Berlin'],
  ['Europe/Berlin', 2, 'UTC+2'],
  ['Mars/Olympus', -3.5, 'UTC-3:30'],
])('a server that names %s, with its clock %s hours ahead, is in %s', (name, hours, meant) => {
  expect(zoneOfClock(name, WINTER, WINTER + hours * HOUR).name).toBe(meant);
});
