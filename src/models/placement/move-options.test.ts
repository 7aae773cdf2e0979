import { describe, expect, test } from 'vitest';
import { modelFrom, type SmallGuest } from '../../../test/support/small-cluster.ts';
import type { PlacementFacts } from './model.ts';
import { clusterWithout, moveOptions } from './move-options.ts';
import { verdictOf } from './verdict.ts';

describe('pending changes count only for the ways to move that meet them', () => {
  const addsDevice = { pending: { usb0: 'host=1-2' } };
  const removesDevice = { config: { usb0: 'host=1-2' }, pending: { usb0: 'spice' } };
  const addsLocalImage = { pending: { ide2: 'local:iso/a.iso,media=cdrom' } };

  test.each<[string, string, SmallGuest, { offline: string; recovery: string }]>([
    ['running', 'gets a device', addsDevice, { offline: 'no', recovery: 'no' }],
    ['stopped', 'gets a device', addsDevice, { offline: 'yes', recovery: 'no' }],
    ['running', 'loses a device', removesDevice, { offline: 'yes', recovery: 'yes' }],
    ['stopped', 'loses a device', removesDevice, { offline: 'no', recovery: 'yes' }],
  ])('a %s VM that %s', (status, _change, guest, expected) => {
    expect(verdictsOf({ ...guest, status })).toMatchObject(expected);
  });

  test('a live migration checks a pending volume, but not a pending device', () => {
    expect([verdictsOf(addsLocalImage).live, verdictsOf(addsDevice).live]).toEqual(['no', 'yes']);
  });
});

test.each([
  ['reads and writes', { isCertain: true, stopsReads: true }, 'no'],
  ['only writes', { isCertain: true, stopsReads: false }, 'risky'],
  ['perhaps reads and writes', { isCertain: false, stopsReads: true }, 'unknown'],
])("Ceph has stopped %s on a guest's storage", (_name, stoppage, verdict) => {
  const stoppages = new Map([['nas', { why: 'its pool is full', ...stoppage }]]);
  expect(verdictsOf({}, { stoppages })).toEqual({ live: verdict, offline: verdict, recovery: 'unknown' });
});

function verdictsOf(guest: SmallGuest, facts: Partial<PlacementFacts> = {}) {
  const model = modelFrom({ guests: { 100: guest } }, facts);
  const cluster = clusterWithout(model, 'n1');
  const obstacles = model.facts.inventory.guests.flatMap(
    (entry) => moveOptions(cluster, entry, 'migration').obstaclesOnEveryTarget,
  );
  return {
    live: verdictOf(obstacles, 'live'),
    offline: verdictOf(obstacles, 'offline'),
    recovery: verdictOf(obstacles, 'recovery'),
  };
}
