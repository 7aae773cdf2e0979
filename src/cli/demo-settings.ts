import type { DemoBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import type { ServerRole } from 'fake-proxmox/pbs/types.ts';
import type { DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import type { ClusterSettings, ConnectionSettings } from '../config/settings.ts';
import { Secret } from '../redact/secret.ts';

/** Settings for the demo cluster, with one of its tokens. */
export function demoClusterSettings(
  demo: Pick<DemoCluster, 'ca' | 'token'> & { readonly entryNodes: readonly { readonly url: string }[] },
  role: DemoRole = 'auditor',
  name = 'demo',
): ClusterSettings {
  const { id, secret } = demo.token(role);
  return {
    name,
    urls: demo.entryNodes.map(({ url }) => url),
    tokenId: id,
    tokenSecret: new Secret(secret),
    tls: { verify: true, caPem: demo.ca, fingerprints: [] },
    timeoutMs: 10_000,
    stateFolder: undefined,
  };
}

/** Settings for the demo's backup server, with one of its tokens. */
export function demoServerSettings(
  server: Pick<DemoBackupServer, 'url' | 'fingerprint' | 'token'>,
  role: ServerRole = 'auditor',
  name = 'pbs',
): ConnectionSettings {
  const { id, secret } = server.token(role);
  const tls = { verify: true, fingerprints: [server.fingerprint] };
  return {
    name,
    urls: [server.url],
    tokenId: id,
    tokenSecret: new Secret(secret),
    tls,
    timeoutMs: 10_000,
    stateFolder: undefined,
  };
}
