import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DemoBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import type { DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { startBareNode } from './mornings.ts';
import { runCliInProcess } from './run-cli.ts';

/** Starts two clusters with the same host, names, guests and findings. Only their certificate authorities differ. */
export async function startNamesakes(): Promise<readonly [DemoCluster, DemoCluster]> {
  const [one, other] = await Promise.all([startBareNode(), startBareNode()]);
  other.faults.add({
    kind: 'changed',
    match: /certificates\/info$/,
    change: ({ body }) => ({ body: body?.replace(/(?<="fingerprint":")\w\w:\w\w/g, '00:00') }),
  });
  return [one, other];
}

const REFUSED_SECRET = '00000000-0000-4000-8000-000000000000';

/** A new home folder with a settings file, in which the clusters can be set up one way and then another. */
export function createSite() {
  const folder = mkdtempSync(join(tmpdir(), 'site-'));
  const inHome = (name: string): string => join(folder, name);
  const write = (name: string, text: string): void => writeFileSync(inHome(name), text, { mode: 0o600 });
  return {
    folder,
    inHome,
    run: (...args: string[]) => runCliInProcess([...args, '--settings', inHome('site.env')], { HOME: folder }),
    useVariables({ url, fingerprint, token }: DemoCluster): void {
      const { id, secret } = token('auditor');
      const values = { URL: url, TOKEN_ID: id, TOKEN_SECRET: secret, TLS_FINGERPRINT: fingerprint };
      const lines = Object.entries(values).map(([name, value]) => `PROXMOX_${name}=${value}\n`);
      write('site.env', lines.join(''));
    },
    /** @param refusing the clusters that get a wrong secret, and so can't be read */
    useClusters(demos: Readonly<Record<string, DemoCluster>>, refusing: readonly string[] = [], server?: DemoBackupServer): void {
      function toEntry([name, { url, fingerprint, token }]) {
        const { id, secret } = token('auditor');
        const tokenSecret = refusing.includes(name) ? REFUSED_SECRET : secret;
        return [name, { urls: [url], tokenId: id, tokenSecret, fingerprints: [fingerprint] }];
      }
      const clusters = Object.fromEntries(Object.entries(demos).map(toEntry));
      const backupServers = server && Object.fromEntries([toEntry(['pbs', server])]);
      write('clusters.json', JSON.stringify({ clusters, backupServers }));
      write('site.env', 'PROXMOX_CONFIG=clusters.json\n');
    },
  };
}
