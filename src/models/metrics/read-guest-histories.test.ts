import { expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { summed } from '../../../test/support/summed.ts';
import { createCall } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { readHistoriesOf } from './read-guest-histories.ts';

test('long histories are read for fewer guests, the running first, and the others are named', async () => {
  const h = await openHarness({ release: '8.4' });
  const call = createCall(h.session);
  const inventory = await readInventory(call);
  const onNode = inventory.guests.filter(({ node, template }) => node === 'pve1' && !template);
  const { data, why } = summed(await readHistoriesOf(call, onNode, { timeframe: 'hour', cf: 'AVERAGE', points: 10_000 }));
  await h.close();
  expect(data.map(({ guest }) => guest.status === 'stopped')).toEqual([false, false, false]);
  expect(why).toEqual([expect.stringContaining(`${onNode.length - 3} of ${onNode.length} guests`)]);
});

test('of 500 guests, short histories are read for 60', async () => {
  const h = await openHarness({ release: '8.4', nodes: 1, guests: 500 });
  const call = createCall(h.session);
  const { guests } = await readInventory(call);
  const { data, why } = summed(await readHistoriesOf(call, guests, { timeframe: 'hour', cf: 'AVERAGE', points: 70 }));
  await h.close();
  expect([data.length, why?.length]).toEqual([60, 1]);
});
