import { createScene, type Scene } from 'fake-proxmox/incidents/scene.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { HOUR } from '../../util/time/durations.ts';

const BEGAN = 5 * HOUR;
const BACKUP = { type: 'vzdump', id: '401', ago: BEGAN, seconds: HOUR };

test.each<[string, string, Scene, boolean]>([
  ['that holds its disk', 'local-lvm', {}, true],
  ["that it doesn't use", 'usb', {}, false],
  ['that its backup may have written to', 'usb', { tasks: [BACKUP] }, true],
  ['that its bind mount may lie on', 'usb', { guests: { 401: { config: { mp0: '/srv/films,mp=/films' } } } }, true],
])("whether a guest's peak quotes the failure of a storage %s", async (_, storage, changes, isQuoted) => {
  const scene = createScene({
    release: '8.4',
    history: { 401: (ago) => (ago <= BEGAN && ago > BEGAN - HOUR ? { cpu: 1 } : undefined) },
    journal: [
      [BEGAN + 60, 'kernel: widget: read failed'],
      [BEGAN + 50, `pvestatd[4]: unable to activate storage '${storage}' - directory does not exist`],
    ],
    ...changes,
  });
  const h = await openHarness({ role: 'logs', demo: await createLocalCluster({ frozenClock: true }, scene) });
  onTestFinished(() => h.close());
  const { text } = await h.call('get_metrics', { vmid: 401 });
  expect(text).toContain('widget');
  expect(text.includes(`storage '${storage}'`)).toBe(isQuoted);
});
