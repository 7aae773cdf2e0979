import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { TOOL_INDEX } from '../../../src/server/tool-index.ts';
import { describeSweep } from './describe-sweep.ts';
import { SWEEPS } from './plan.ts';

/** The endpoints that no call reads on this cluster, and why. */
const UNREACHED = {
  '/nodes/{node}/storage/{storage}/prunebackups': "an auditor's calls do",
  '/pools/{poolid}': 'only older releases need it',
  '/cluster/nextid': 'it only words the error about an unlisted VMID',
  '/nodes/{node}/ceph/status': 'read only if the entry node has no Ceph',
  'pbs:/admin/datastore/{store}/active-operations': 'it only decides whether another request is sent',
  'pbs:/ping': 'read only when a request hangs',
};

describeSweep('answers on the simulator', (trials) => {
  test('every tool has trials', () => {
    const untried = TOOL_INDEX.filter(({ name }) => !trials.some((trial) => trial.name.startsWith(`${name} `)));
    expect(untried.map(({ name }) => name)).toEqual([]);
  });

  test('with the report, the chosen trials make every endpoint fail', async () => {
    const chosen = [...trials, ...(await SWEEPS['reports on the simulator']())].filter(({ isChosen }) => isChosen);
    const reached = new Set(chosen.map(({ illness }) => illness.endpoint));
    const all = [...Object.keys(pve.endpoints), ...Object.keys(pbs.endpoints).map((path) => `pbs:${path}`)];
    expect(all.filter((endpoint) => !reached.has(endpoint)).sort()).toEqual(Object.keys(UNREACHED).sort());
  });
});
