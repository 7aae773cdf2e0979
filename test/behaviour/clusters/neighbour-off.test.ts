/** While one cluster is off, what does its neighbour's report say about the backups on the server that they share? */

import { beforeAll, expect, test } from 'vitest';
import { createProvider } from '../../support/provider.ts';

/** Each group has stopped (a warning), or its newest backup is damaged (critical). Some damage has an entry of south's. */
const CASES = [
  ["a warning in south's namespace", 'PBS-B02', 'main/b vm/100', false],
  ['a warning in its own', 'PBS-B02', 'main/a vm/100', true],
  ['its own synced copy, whatever south accepts', 'PBS-V01', 'offsite/a vm/101', true, {}],
  ["a warning about a host's backups", 'PBS-B02', 'main/b host/laptop', true],
  ['a critical finding', 'PBS-V01', 'main/b vm/201', true],
  ['an accepted one', 'PBS-V01', 'main/b vm/202', false, {}],
  ['one that is accepted with its cause', 'PBS-V01', 'main/b vm/203', false, { cause: { id: 'PVE-Q02', on: 'pve9' } }],
  ['one that was accepted as a warning', 'PBS-V01', 'main/b vm/204', true, { severity: 'warning' }],
  ['one whose acceptance has expired', 'PBS-V01', 'main/b vm/205', true, { until: '2020-01-01' }],
  ['one beside accepted damage', 'PBS-V01', 'main/b vm/206', true, { fault: 'another snapshot' }],
];

const provider = await createProvider({
  north: { place: 'main/a', guests: [100, 101] },
  south: { place: 'main/b', guests: [100] },
});
const BREAK = {
  'PBS-B02': provider.stopBackups,
  'PBS-V01': provider.setDamage,
};
let whileOff = [];

async function reportAlarms() {
  const { saved } = await provider.report('north');
  return saved.findings.filter(({ severity }) => severity !== 'info').map(({ check, on }) => `${check} ${on}`);
}

beforeAll(async () => {
  provider.addSync('main/a');
  for (const [, id, object, , entry] of CASES) {
    BREAK[id](provider.group(...object.split(' ')));
    if (entry) provider.health.ignore.push({ id, on: `pbs ${object}`, cluster: 'south', reason: 'known', ...entry });
  }
  // Nothing verifies these. `main` also holds north's own backups, and no cluster writes to `second`.
  for (const neglected of [provider.group('second/c', 'vm/300'), provider.group('main/b', 'vm/300')]) {
    provider.stopBackups(neglected, 40);
    for (const snapshot of neglected.snapshots) snapshot.verification = undefined;
  }
  provider.setLastRun('gc', 'second', 'it failed', 'error: it failed');
  provider.clusters.south.isOff = true;
  whileOff = await reportAlarms();
});

test.each(CASES)('%s (%s on %s) is reported: %s', (_, id, object, isReported) => {
  expect(whileOff.includes(`${id} pbs ${object}`)).toBe(isReported);
});

test("a datastore's own warning is reported", () => {
  expect(whileOff).toContain('PBS-S01 pbs garbage collection of second');
});

test('a warning that also covers its own guests is reported', () => {
  expect(whileOff).toContain('PBS-V03 pbs main');
});

test('an answer lists what the report leaves out', async () => {
  const { findings } = await provider.ask('check_health', { check: ['PBS-B02', 'PBS-V01'] });
  expect(findings.flatMap(({ on }) => on)).toEqual(expect.arrayContaining(['pbs main/b vm/100', 'pbs main/b vm/202']));
});

test('a warning that no cluster claims waits until all are read, and then stays', async () => {
  provider.clusters.south.isOff = false;
  const whileOn = await reportAlarms();
  provider.clusters.south.isOff = true;
  const reports = [whileOff, whileOn, await reportAlarms()];
  expect(reports.map((alarms) => alarms.includes('PBS-V03 pbs second'))).toEqual([false, true, true]);
});
