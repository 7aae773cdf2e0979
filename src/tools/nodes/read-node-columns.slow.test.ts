/** Generated clusters: the table of nodes is compared with the simulator's own data. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

const COLUMNS = 'sockets physical_cores cpu_model subscription subscription_ends address gateway dns timezone'.split(' ');
const KEY = 'pve2s-0123456789';

const hardware = fc.record({
  sockets: fc.constantFrom(1, 2, 4),
  coresPerSocket: fc.integer({ min: 1, max: 96 }),
  status: fc.constantFrom('active', 'expired', 'notfound'),
  gateway: fc.option(fc.ipV4(), { nil: undefined }),
  servers: fc.array(fc.ipV4(), { maxLength: 3 }),
  timezone: fc.constantFrom('UTC', 'Europe/Berlin', 'Asia/Kolkata'),
});

/** Gives a simulated node these settings, and returns its right row. */
function equip(world, node, { sockets, coresPerSocket, status, gateway, servers, timezone }) {
  const due = status === 'notfound' ? undefined : '2027-03-01';
  Object.assign(node, { sockets, maxcpu: 2 * sockets * coresPerSocket });
  Object.assign(world.areas.maintenance.node(node.node), {
    subscription: { status, nextduedate: due, key: due && KEY },
    network: [{ iface: 'vmbr0', type: 'bridge', active: 1, method: 'static', gateway }],
    networkChanges: undefined,
    dns: Object.fromEntries(servers.map((server, i) => [`dns${i + 1}`, server])),
    timezone,
  });
  const known = { node: node.node, address: node.ip };
  if (!node.online) return { ...Object.fromEntries(COLUMNS.slice(2).map((name) => [name, 'unknown'])), ...known };
  return {
    ...known,
    sockets,
    physical_cores: sockets * coresPerSocket,
    cpu_model: node.cpuModel,
    subscription: due === undefined ? 'none' : status,
    subscription_ends: due,
    gateway: gateway ?? 'none',
    dns: servers.join(', ') || 'none',
    timezone,
  };
}

async function expectTruth(release: string, settings: readonly object[], fields: readonly string[], guests?: number) {
  const h = await openHarness({ release, nodes: settings.length, guests });
  const truth = [...h.demo.world.nodes.values()].map((node, i) => equip(h.demo.world, node, settings[i]));
  const { structured } = await h.call('list_nodes', { fields }, { form: 'structured', maxChars: 100_000 });
  await h.close();
  expect(structured.nodes).toEqual(truth.map((row) => Object.fromEntries(['node', ...fields].map((name) => [name, row[name]]))));
  expect(JSON.stringify(structured)).not.toContain(KEY.slice(0, 5));
  const cores = truth.reduce((total, row) => total + (row.physical_cores ?? 0), 0);
  if (fields.includes('physical_cores')) expect(structured.summary.replaceAll(',', '')).toContain(` ${cores} physical cores`);
}

test('any choice of columns shows the truth, in every release', async () => {
  const releases = fc.constantFrom('7.4', '8.4', '9.2.11');
  const nodes = fc.array(hardware, { minLength: 3, maxLength: 8 });
  await fc.assert(fc.asyncProperty(releases, nodes, fc.shuffledSubarray(COLUMNS, { minLength: 1 }), expectTruth), {
    numRuns: 25,
  });
});

test('50 nodes with 5,000 guests take one call', async () => {
  await expectTruth('9.2.11', fc.sample(hardware, { numRuns: 50, seed: 1 }), COLUMNS, 5_000);
});
