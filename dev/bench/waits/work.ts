/** Says which daemon a request keeps busy, and for how long. */
import type { IncomingMessage } from 'node:http';
import type { compileEndpoints } from 'fake-proxmox/endpoints.ts';
import { endpoints as allowed, isUnbounded } from '../../../src/pve/api/endpoints.ts';

interface Work {
  readonly template: string;
  /** The node that the path names. */
  readonly node: string | undefined;
  readonly daemon: string;
  readonly workMs: number;
  readonly canHang: boolean;
}

/** How long a request holds a worker, by its path's template. */
const WORK_MS: readonly (readonly [RegExp, number])[] = [
  // These follow timings of one Proxmox VE 9.2 host, as do PVEPROXY_MS and PVEDAEMON_MS.
  [/\{vmid\}\/status\/current$/, 21],
  [/\/agent\//, 25],
  [/\/interfaces$/, 61],
  [/\{node\}\/storage$/, 264],
  [/\/(content|prunebackups)$/, 33],
  [/\/snapshot$|\{upid\}\/log$/, 15],
  [/^\/cluster\/status$/, 14],
  // These are estimates.
  [/\/(disks\/list|services|apt\/versions)$/, 500],
  [/\/disks\/smart$/, 150],
  [/\/disks\/lvm|\/(journal|syslog)$/, 100],
  [/\/disks\/zfs/, 30],
];
const PVEPROXY_MS = 4;
const PVEDAEMON_MS = 14;
const BACKUP_SERVER_MS = 5;

function isAllowed(template: string): template is keyof typeof allowed {
  return template in allowed;
}

export function workOf(request: IncomingMessage, endpoints: ReturnType<typeof compileEndpoints>, entryNode: string): Work {
  const [encodedPath = ''] = (request.url ?? '').split('?');
  const path = decodeURIComponent(encodedPath).replace('/api2/json', '');
  if (request.headers.authorization?.startsWith('PBS'))
    return { template: path, node: 'pbs', daemon: 'pbs', workMs: BACKUP_SERVER_MS, canHang: false };
  const route = endpoints.match(path.split('/').slice(1));
  const template = route?.template ?? path;
  const endpoint = endpoints.get(template);
  const host = route?.params[endpoint?.proxyto ?? ''] ?? entryNode;
  const [daemon, usualMs] = endpoint?.protected ? ['pvedaemon', PVEDAEMON_MS] : ['pveproxy', PVEPROXY_MS];
  return {
    template,
    node: route?.params.node,
    daemon: `${host} ${daemon}`,
    workMs: WORK_MS.find(([pattern]) => pattern.test(template))?.[1] ?? usualMs,
    canHang: isAllowed(template) && isUnbounded(template),
  };
}
