import { describe, expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { TOOL_INDEX } from '../../../src/server/tool-index.ts';
import { simulated } from './scenes.ts';
import { prepareAnswers, prepareReports } from './sweeps.ts';

/** The endpoints that no call reads on this cluster, and why. */
const UNREACHED = {
  '/nodes/{node}/storage/{storage}/prunebackups': "an auditor's calls do",
  '/pools/{poolid}': 'only older releases need it',
  '/cluster/nextid': 'it only words the error about an unlisted VMID',
  '/nodes/{node}/ceph/status': 'read only if the entry node has no Ceph',
  'pbs:/admin/datastore/{store}/active-operations': 'it only decides whether another request is sent',
  'pbs:/ping': 'read only when a request hangs',
};

const scene = await simulated({ role: 'full', release: '9.3' });

const reached = new Set((await prepareReports(scene, '')).endpoints);

describe.each(TOOL_INDEX.map(({ name }) => name))('%s keeps its answer, and that stays true', async (tool) => {
  const { trials, endpoints } = await prepareAnswers(scene, tool);
  for (const endpoint of endpoints) reached.add(endpoint);
  test('it reads an endpoint', () => expect(endpoints.size).toBeGreaterThan(0));
  test.each(trials)('%s', async (_, faults) => expect(await faults()).toEqual([]));
});

test('the sweeps reach every endpoint', () => {
  const all = [...Object.keys(pve.endpoints), ...Object.keys(pbs.endpoints).map((path) => `pbs:${path}`)];
  expect(all.filter((endpoint) => !reached.has(endpoint)).sort()).toEqual(Object.keys(UNREACHED).sort());
});
