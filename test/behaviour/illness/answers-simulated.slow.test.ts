import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { TOOL_INDEX } from '../../../src/server/tool-index.ts';
import { simulated } from './scenes.ts';
import { prepareReports, sweepAnswers } from './sweeps.ts';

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

test.each(TOOL_INDEX.map(({ name }) => name))('%s keeps its answer, and that stays true', async (tool) => {
  const { wrong, endpoints } = await sweepAnswers(scene, tool);
  expect(endpoints.size).toBeGreaterThan(0);
  expect(wrong).toEqual([]);
});

test('the sweeps reach every endpoint', async () => {
  const reached = new Set((await prepareReports(scene, '')).endpoints);
  for (const { name } of TOOL_INDEX)
    for (const endpoint of (await sweepAnswers(scene, name, () => [])).endpoints) reached.add(endpoint);
  const all = [...Object.keys(pve.endpoints), ...Object.keys(pbs.endpoints).map((path) => `pbs:${path}`)];
  expect(all.filter((endpoint) => !reached.has(endpoint)).sort()).toEqual(Object.keys(UNREACHED).sort());
});
