import { afterEach, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { createCall } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { dispatch } from '../../server/dispatch.ts';
import { checkHealth } from '../../tools/health/check-health.ts';
import { readHealthBase } from '../engine/read-base.ts';
import { examine } from './examine.ts';
import { hideForeignEntries } from './hide-entries.ts';
import { readClusterMarks } from './read-cluster-marks.ts';
import { checkOf } from './select-checks.ts';

let harness: Harness;
afterEach(() => harness.close());

/** The demo's container 203 is filling up. */
const FULL = { id: 'PVE-G03', on: '203', reason: 'r' };

async function openWith(file: object) {
  const hosts = new Map([
    ['demo', ['new.example']],
    ['production', ['prod.example']],
  ]);
  harness = await openHarness({ settings: { health: { ignore: [], thresholds: {}, hosts, accepted: async () => file } } });
}

async function verdictOf(id = FULL.id, lacksClusters = false) {
  const call = createCall(harness.session, { lacksClusters });
  return (await examine(call, await readHealthBase(call), { checks: [checkOf(id)], deep: true, isAboutAll: false })).verdict;
}

test("entries follow a cluster to its new address, and another cluster's don't apply", async () => {
  const file = { acceptances: [] };
  await openWith(file);
  const call = createCall(harness.session);
  const { identity } = await readClusterMarks(call, await readInventory(call));
  expect(identity).toEqual({ name: 'demo', ca: expect.stringMatching(/^[0-9A-F]{16}$/) });
  const outcomeOf = async (entry: object) => {
    file.acceptances = [{ ...FULL, ...entry }];
    const { accepted, lapsed } = await verdictOf();
    return lapsed[0]?.lapse ?? accepted.length;
  };
  expect(await outcomeOf({ cluster: 'old.example', clusterIdentity: identity })).toBe(1);
  expect(await outcomeOf({ cluster: 'pve3.demo.example' })).toBe(1);
  expect(await outcomeOf({ cluster: 'old.example', clusterIdentity: { ...identity, ca: '0' } })).toBe(0);
  expect(await outcomeOf({ cluster: 'old.example' })).toBe('other-address');
});

test("a consequence is judged alike if its cause's check wasn't asked for", async () => {
  const file = { acceptances: [] };
  await openWith(file);
  const [{ check, finding }] = (await verdictOf('PVE-G01')).findings;
  const cause = { id: check.id, on: finding.on.name, fault: finding.fault ?? '' };
  file.acceptances = [{ ...FULL, cause }];
  expect((await verdictOf()).lapsed).toMatchObject([{ lapse: 'cause-gone' }]);
  file.acceptances = [
    { ...FULL, cause },
    { ...cause, reason: 'r' },
  ];
  expect(await verdictOf()).toMatchObject({ findings: [], accepted: [{ check: { id: FULL.id } }], lapsed: [] });
});

test('a caller that lacks a cluster is told only of entries that name its own', async () => {
  const secrets = ['hr-database', 'acme-contract', 'broken-line'];
  await openWith({
    acceptances: [
      { ...FULL, on: 'hr-database' },
      { ...FULL, reason: 'acme-contract' },
      { ...FULL, on: 'ours', cluster: 'demo' },
    ],
    skipped: [undefined, 'production', 'demo'].map((cluster, index) => ({ position: index + 1, cluster, problem: 'p' })),
    fault: 'broken-line',
  });
  const told = async (lacksClusters: boolean) => {
    const runtime = { ...harness.runtime, lacksClusters };
    const options = { form: 'text', maxChars: 10_000, withViewData: true };
    const all = JSON.stringify(await dispatch(checkHealth, { check: ['G03'], ignored: true }, runtime, options));
    return [...secrets, 'G03 ours'].filter((word) => all.includes(word));
  };
  expect(await told(false)).toEqual([...secrets, 'G03 ours']);
  expect(await told(true)).toEqual(['G03 ours']);
  expect((await verdictOf(FULL.id, false)).entries).toMatchObject({ skipped: [{ position: 1 }, { position: 3 }] });
  expect((await verdictOf(FULL.id, true)).entries).toMatchObject({
    skipped: [{ position: 3 }],
    inForce: [{ entry: { on: 'ours' } }],
  });
});

test('a caller with its own token gets no list of entries, even for its own cluster', async () => {
  await openWith({ acceptances: [{ ...FULL, cluster: 'demo' }] });
  const verdict = await verdictOf();
  expect(verdict.entries.inForce).toHaveLength(1);
  const call = createCall({ ...harness.session, isSupplied: true });
  expect(hideForeignEntries(call, { verdict }).verdict.entries.inForce).toEqual([]);
});
