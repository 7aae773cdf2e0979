import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { onlyGranted, stepFor } from '../../util/words/phrase.ts';
import { createCall } from '../api/call.ts';
import { parseInventory } from './parse-inventory.ts';
import { sdnSteps, withGrantedSteps } from './steps.ts';

const h = await openHarness();
afterAll(() => h.close());

test.each([
  ['localnetwork', undefined, 0],
  ['dmz', undefined, 1],
  ['dmz', [{ bridge: 'vmbr0' }], 0],
  ['dmz', [{ bridge: 'vnet1' }], 1],
])('a step leads to SDN only where it is used: zone %s, NICs %j', (network, nics, count) => {
  const inventory = parseInventory([{ type: 'network', network, node: 'a', status: 'ok', 'network-type': 'zone' }]);
  expect(sdnSteps(inventory, 'a', nics)).toHaveLength(count);
});

test("a step that needs a privilege isn't offered if the privileges can't be read, and the answer says so", async () => {
  const step = onlyGranted({ privilege: 'Sys.Audit', path: '/nodes/pve1' }, 'look');
  const offered = async () => {
    const { next, gaps } = await withGrantedSteps(createCall(h.session, {}), {
      headline: '',
      sections: {},
      gaps: NO_GAPS,
      next: [step],
    });
    return [next?.map((one) => stepFor(undefined, one)), gaps.problems.length];
  };
  expect(await offered()).toEqual([['look'], 0]);
  h.session.clearCache();
  h.demo.faults.add({ kind: 'changed', match: /\/access\/permissions/, change: () => ({ status: 500, body: '' }) });
  expect(await offered()).toEqual([[''], 1]);
});
