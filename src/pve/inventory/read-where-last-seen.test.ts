import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterEach, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordRounds } from '../../../test/support/record-rounds.ts';
import { rowsOf } from '../../api/lenient.ts';
import { createCall } from '../api/call.ts';

let h: Harness;
afterEach(() => h.close());

/** Lists the guests, then lets this much time pass. `then` is how guest 100 differed at the time of the listing. */
async function afterListing(ms: number, then: Record<string, unknown> = {}) {
  const { cluster, rounds } = recordRounds(await createLocalCluster({ authDelayMs: 0, frozenClock: true }));
  const listedAt = Date.now();
  let now = listedAt;
  const get: typeof cluster.get = async (path, ...rest) => {
    const response = await cluster.get(path, ...rest);
    if (response === undefined || now > listedAt || !path.endsWith('/cluster/resources')) return response;
    const data = rowsOf(JSON.parse(response.body).data).map((row) => (row['vmid'] === 100 ? { ...row, ...then } : row));
    return { ...response, body: JSON.stringify({ data }) };
  };
  h = await openHarness({ demo: { ...cluster, get }, clock: () => now });
  await h.call('list_guests');
  // A node gets three requests at a time only once it has responded.
  await createCall(h.session).get('/nodes/{node}/time', { node: 'pve1' });
  now += ms;
  rounds();
  return { rounds, guest: cluster.world.guests.get(100) };
}

const status = (args: Record<string, unknown>) => h.call('get_guest_status', args, { form: 'structured' });

test.each(['get_guest_status', 'get_guest_config', 'list_snapshots'])(
  '%s takes one round trip once the guest has been listed',
  async (tool) => {
    const { rounds, guest } = await afterListing(60_000);
    for (const args of [{ vmid: 100 }, { name: guest?.name }]) {
      expect((await h.call(tool, args)).isError).toBe(false);
      expect(rounds()).toHaveLength(1);
    }
  },
);

test('the last inventory is forgotten after a while', async () => {
  const { rounds } = await afterListing(3_600_000);
  await status({ vmid: 100 });
  expect(rounds()[0]).toEqual(['/cluster/resources']);
});

test('a guest that has moved is read from its new node', async () => {
  const { rounds } = await afterListing(60_000, { node: 'pve2' });
  expect((await status({ vmid: 100 })).structured).toMatchObject({ status: { pid: expect.any(Number) }, problems: [] });
  const asked = rounds().flat();
  expect(asked).toEqual(expect.arrayContaining(['pve2', 'pve1'].map((node) => `/nodes/${node}/qemu/100/status/current`)));
});

test('a name that now belongs to another guest gives that guest', async () => {
  const { guest } = await afterListing(60_000, { vmid: 101, id: 'qemu/101' });
  expect((await status({ name: guest?.name })).structured).toEqual((await status({ vmid: 100 })).structured);
});

test('a guest that has been deleted is not found', async () => {
  await afterListing(60_000, { vmid: 9_999 });
  expect((await status({ vmid: 9_999 })).errorKind).toBe('not-found');
});
