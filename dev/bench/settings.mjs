/** The environment variables that point the program at a simulated cluster or backup server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

function settingsOf(prefix, folder, { url, ca }, { id, secret }) {
  const caFile = join(folder, `${prefix}.pem`);
  writeFileSync(caFile, ca);
  return {
    [`${prefix}_URL`]: url,
    [`${prefix}_TOKEN_ID`]: id,
    [`${prefix}_TOKEN_SECRET`]: secret,
    [`${prefix}_CA_FILE`]: caFile,
  };
}

export function clusterSettings(folder, cluster, token = cluster.auditor) {
  return settingsOf('PROXMOX', folder, cluster, token);
}

export function backupServerSettings(folder, server) {
  return settingsOf('PBS', folder, server, server.auditor);
}

/** Returns a whole environment, which keeps the program's files in `folder`. */
export function environmentFor(folder, cluster) {
  return {
    PATH: process.env.PATH,
    XDG_CACHE_HOME: folder,
    XDG_STATE_HOME: folder,
    ...clusterSettings(folder, cluster),
    ...(cluster.server && backupServerSettings(folder, cluster.server)),
  };
}
