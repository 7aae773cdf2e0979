import { describe, expect, test } from 'vitest';
import { modelFrom, type SmallGuest } from '../../../test/support/small-cluster.ts';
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

function verdictsOf(guest: SmallGuest) {
  const model = modelFrom({ guests: { 100: guest } });
  const cluster = clusterWithout(model, 'n1');
  const obstacles = model.facts.inventory.guests.flatMap((entry) => moveOptions(cluster, entry, 'migration').general);
  return {
    live: verdictOf(obstacles, 'live'),
    offline: verdictOf(obstacles, 'offline'),
    recovery: verdictOf(obstacles, 'recovery'),
  };
}
