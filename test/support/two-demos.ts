/** Two demo clusters and a backup server, as one server is configured for them, all in this process. */
import { createLocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { demoClusterSettings, demoServerSettings } from '../../src/cli/demo-settings.ts';
import { dispatch } from '../../src/server/dispatch.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { settingsForAll } from './http.ts';
import { inProcess } from './in-process.ts';
import { toolNamed } from './tool-named.ts';

/** Both names lead to the same demo, so every node and VMID exists twice. `down` refuses connections, and `rewrite` changes the body of a response. */
export async function openTwoDemos({ role = 'auditor', down = undefined, rewrite = undefined, frozenClock = false } = {}) {
  const demo = await createLocalCluster({ authDelayMs: 20, now: Date.UTC(2026, 10, 30, 12), coarseHistory: true, frozenClock });
  const server = createLocalBackupServer(demo, { authDelayMs: 20 });
  const clusters = ['north', 'south'].map((name) =>
    demoClusterSettings({ ...demo, entryNodes: [{ url: `https://${name}.invalid:8006` }], ca: '' }, role, name),
  );
  const pbs = demoServerSettings({ url: 'https://pbs.invalid:8007', fingerprint: server.world.fingerprint, token: server.token });
  const settings = settingsForAll(clusters, { backupServers: new Map([['pbs', pbs]]) });
  const runtime = createRuntime(settings, { ...demo.clock, now: demo.now }, (sender) => {
    const target = sender.help.prefix === 'PBS' ? server : demo;
    const get = async (path: string, ...rest) => {
      const answer = await target.get(path, ...rest);
      return rewrite && answer?.status === 200 ? { ...answer, body: rewrite(path.split('?')[0], answer.body) } : answer;
    };
    const live = inProcess({ get })(sender);
    const dead = inProcess({ get: async () => 'refused' })(sender);
    return { ...live, get: (url, ...rest) => (new URL(url).hostname === `${down}.invalid` ? dead : live).get(url, ...rest) };
  });
  return {
    demo,
    ask: (tool: string, args = {}, options = {}) =>
      dispatch(toolNamed(tool), args, runtime, { form: 'text', maxChars: 10_000, configured: 2, ...options }),
    close: () => runtime.close(),
  };
}
