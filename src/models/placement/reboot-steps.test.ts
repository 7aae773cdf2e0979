import { describe, expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { nodeRule } from '../../../test/support/small-cluster.ts';

describe("under HA's automatic rebalancing", () => {
  const ON = { ha: 'dynamic', 'ha-auto-rebalance': 1 };
  const ha = (rest = {}) => ({ ha: 'started', ...rest });

  test.each([
    ['an HA guest', ON, {}, 'maintenance mode'],
    ['one with failback off', ON, { guests: { 100: ha({ haRow: { failback: 0 } }) } }, 'maintenance mode'],
    ['one whose rule likes another node as much', ON, { rules: [nodeRule('vm:100', 'n1,n3')] }, 'maintenance mode'],
    ['one under the static scheduler', 'ha=static,ha-auto-rebalance=1', {}, 'maintenance mode'],
    ['one that is exempt', ON, { guests: { 100: ha({ haRow: { 'auto-rebalance': 0 } }) } }, 'migrate live'],
    ['one under the basic scheduler', { 'ha-auto-rebalance': 1 }, {}, 'migrate live'],
    ['one while it is switched off', { ...ON, 'ha-auto-rebalance': 0 }, {}, 'migrate live'],
    ['one that a disarmed HA ignores', ON, { guests: { 100: { ha: 'ignore' } }, armed: 'disarmed' }, 'migrate live'],
    ['a guest outside HA', ON, { guests: { 100: {} } }, 'migrate live'],
    ["one that can't move", ON, { guests: { 100: ha({ config: { usb0: 'host=1-2' } }) } }, 'shut down'],
  ])('%s', async (_, crs, cluster, action) => {
    const step = await stepOf({ guests: { 100: ha() }, options: { crs }, ...cluster });
    expect([step.action, step.why?.includes('rebalancing') === true]).toEqual([action, action === 'maintenance mode']);
  });

  const elsewhere = (rest = {}) => ha({ node: 'n2', ...rest });
  test.each([
    ['can send it a guest', { 101: elsewhere() }, {}, false],
    ['is off', { 101: elsewhere() }, { options: { crs: { ...ON, 'ha-auto-rebalance': 0 } } }, true],
    ['is already kept away', { 101: elsewhere() }, { nodes: { n1: { lrm: 'maintenance mode' }, n2: {}, n3: {} } }, true],
    ['is disarmed', { 101: elsewhere() }, { armed: 'disarmed' }, true],
    ['has only an exempt guest', { 101: elsewhere({ haRow: { 'auto-rebalance': 0 } }) }, {}, true],
    ['has only a stopped guest', { 101: elsewhere({ ha: 'stopped', status: 'stopped' }) }, {}, true],
  ])('an empty node needs maintenance mode only if HA can send it a guest: it %s', async (_, guests, cluster, ready) => {
    const { reboot, notes = [] } = await planOf({ guests, options: { crs: ON }, ...cluster });
    expect([reboot.safe, reboot.ready, notes.join().includes('node-maintenance enable')]).toEqual(['yes', ready, !ready]);
  });

  test("maintenance mode isn't advised against arrivals if HA would get stuck in it", async () => {
    const guests = { 100: ha({ config: { usb0: 'host=1-2' } }), 101: elsewhere() };
    const { summary, notes } = await planOf({ guests, options: { crs: ON } });
    expect([summary.includes('rebalancing may send'), notes.join().includes('node-maintenance enable')]).toEqual([true, false]);
  });

  test('a failback stays the reason, as it is certain', async () => {
    const step = await stepOf({ guests: { 100: ha() }, rules: [nodeRule('vm:100', 'n1')], options: { crs: ON } });
    expect(step).toMatchObject({ action: 'maintenance mode', why: expect.stringContaining('back to n1') });
  });

  test('a guest is still migrated by hand, with a warning, if HA would get stuck on another', async () => {
    const guests = { 100: ha(), 101: ha({ config: { usb0: 'host=1-2' } }) };
    expect(await stepOf({ guests, options: { crs: ON } })).toMatchObject({
      action: 'migrate live',
      why: expect.stringContaining('rebalancing'),
    });
  });
});

async function planOf(cluster) {
  return (await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] })).structured;
}

async function stepOf(cluster) {
  return (await planOf(cluster)).reboot_guests.find(({ vmid }) => vmid === 100);
}
