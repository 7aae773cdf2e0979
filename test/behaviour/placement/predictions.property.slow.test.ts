/** Asks every tool that predicts about random clusters, and checks that no two of them disagree. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { nodeRule, resourceRule, type SmallCluster, type SmallGuest, type SmallNode } from '../../support/small-cluster.ts';

type Row = Record<string, unknown>;

const NODES = ['n1', 'n2', 'n3', 'n4'];
const VMIDS = [100, 101, 102, 103, 104];

/** Mostly the usual value, so that many guests do restart. */
const mostly = <T>(usual: T, ...others: T[]) =>
  fc.oneof({ weight: 3, arbitrary: fc.constant(usual) }, { weight: 2, arbitrary: fc.constantFrom(...others) });

const node = mostly<SmallNode>({}, { free: 6 }, { offline: true }, { lrm: 'maintenance mode' }, { vmbr0: { bridge_vids: '10' } });
const guest = fc
  .tuple(
    mostly('n1', 'n2', 'n3'),
    mostly<SmallGuest>({ ha: 'started' }, {}, { ha: 'error' }, { ha: 'stopped', status: 'stopped' }),
    mostly<SmallGuest>(
      {},
      { config: { scsi0: 'lvm:a' } },
      { config: { scsi0: 'tank:a' }, replicas: { n4: {} } },
      { config: { scsi0: 'tank:a' }, replicas: { n2: { fail_count: 9 }, n3: { fail_count: 9 }, n4: { fail_count: 9 } } },
      { config: { net0: 'virtio=A,bridge=vmbr0,tag=40' } },
      { config: { usb0: 'host=1-2' } },
      { config: { args: '-x' } },
      { lock: 'create' },
    ),
  )
  .map(([on, state, rest]): SmallGuest => ({ node: on, memory: 4, ...state, ...rest }));
const sids = (least: number) =>
  fc.subarray(VMIDS, { minLength: least, maxLength: 3 }).map((ids) => ids.map((id) => `vm:${id}`).join());
const rule = fc.oneof(
  fc
    .tuple(sids(1), fc.subarray(NODES, { minLength: 1 }), fc.boolean())
    .map(([ids, on, strict]) => nodeRule(ids, on.join(), { strict })),
  fc.tuple(fc.constantFrom('positive', 'negative'), sids(2)).map(([affinity, ids]) => resourceRule(affinity, ids)),
);
const cluster = fc
  .tuple(
    fc.array(node, { minLength: 2, maxLength: 3 }),
    fc.array(guest, { minLength: 5, maxLength: 5 }),
    fc.array(rule, { maxLength: 2 }),
  )
  .map(
    ([nodes, guests, rules]): SmallCluster => ({
      nodes: Object.fromEntries([{}, ...nodes].map((one, i) => [NODES[i], one])),
      guests: Object.fromEntries(guests.map((one, i) => [VMIDS[i], one])),
      rules,
      options: { ha: { shutdown_policy: 'failover' } },
    }),
  );

function rowsOf(structured: Row | undefined, section: string): readonly Row[] {
  return [structured?.[section] ?? []].flat().map((row) => ({ ...row }));
}

/** Reads a verdict from the sentence of depends_on. */
function verdictIn(effect: string): string {
  if (/once quorum|can't start|until the node|no network/.test(effect)) return 'no';
  return /can't tell/.test(effect) ? 'unknown' : /may fail|LOSING/.test(effect) ? 'risky' : 'yes';
}

test('no two tools disagree about the loss of a node', async () => {
  const seen = new Set<unknown>();
  const property = fc.asyncProperty(cluster, async (given) => {
    const ask = async (tool: string, section: string, args: Row = {}) => {
      const { structured, isError, text } = await askSmall(given, tool, args);
      expect(isError, text).toBe(false);
      return rowsOf(structured, section);
    };
    const ofNode = (rows: readonly Row[]) => rows.find((row) => row['node'] === 'n1') ?? {};
    const overview = String(ofNode(await ask('get_cluster_overview', 'nodes'))['if_node_fails']);
    const capacity = ofNode(await ask('check_capacity', 'nodes'));
    const dependents = await ask('search_inventory', 'dependents', { depends_on: 'node:n1' });
    const resources = await ask('get_ha_status', 'resources');
    const findings = await ask('check_health', 'findings', { check: ['H13', 'H14', 'H15', 'H16'], node: 'n1' });
    const { structured: plan } = await askSmall(given, 'get_node_status', { node: 'n1', sections: ['reboot'] });
    const [reboot] = rowsOf(plan, 'reboot');

    const hasQuorum = capacity['quorum_if_node_fails'] === 'kept';
    expect(reboot?.['quorum']).toBe(capacity['quorum_if_node_fails']);
    const isQuorate =
      Object.values(given.nodes ?? {}).filter((one) => !one.offline).length * 2 > Object.keys(given.nodes ?? {}).length;
    // Without quorum, the overview and the checks read next to nothing.
    if (isQuorate) expect(overview.includes('quorum would be lost')).toBe(!hasQuorum);

    let restarts = 0;
    for (const [id, { node: on, ha }] of Object.entries(given.guests ?? {})) {
      if (on !== 'n1') continue;
      const vmid = Number(id);
      const [{ ha_recovery: verdict } = {}] = await ask('get_guest', 'migration', { vmid, sections: ['migration'] });
      seen.add(verdict);
      const effect = String(dependents.find((row) => row['id'] === id)?.['effect']);
      if (hasQuorum) expect(verdictIn(effect), effect).toBe(verdict);
      else expect(verdict).toBe('no');
      if (ha !== 'started' || !hasQuorum) continue;
      if (verdict === 'yes') restarts += 1;
      const step = rowsOf(plan, 'reboot_guests').find((row) => row['vmid'] === vmid);
      expect(step?.['action'] === 'HA restarts it elsewhere').toBe(verdict === 'yes');
      expect(resources.find((row) => row['sid'] === `vm:${id}`)?.['if_node_fails'] == null).toBe(verdict === 'yes');
      const checks = findings.filter((row) => JSON.stringify(row['on']).includes(`${id} g${id}`)).map((row) => row['id']);
      expect(checks.includes('PVE-H13')).toBe(verdict === 'no');
      if (verdict === 'yes') expect(checks).toEqual([]);
      if (verdict === 'risky') expect(findings).not.toEqual([]);
      if (verdict === 'yes') expect(`${capacity['no_room']} ${capacity['pinned']}`).not.toContain(id);
    }
    expect(Number(/HA would restart (\d+)/.exec(overview)?.[1] ?? 0)).toBe(restarts);
    if (isQuorate) expect(findings.some((row) => row['id'] === 'PVE-H16')).toBe(String(capacity['no_room']).includes('(HA)'));
  });
  await fc.assert(property, { seed: 26, numRuns: 40 });
  expect(seen).toEqual(new Set(['yes', 'risky', 'unknown', 'no']));
});
