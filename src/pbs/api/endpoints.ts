import type { Endpoint } from '../../api/allow-list.ts';

export type Privilege = 'Datastore.Audit' | 'Datastore.Backup' | 'Remote.Audit' | 'Sys.Audit' | 'Tape.Audit';

export interface BackupServerEndpoint extends Endpoint {
  /** The privilege and ACL path that the server demands. Without this, it filters the response by privilege instead. */
  readonly needs?: readonly [Privilege, string];
  /**
   * Whether the server's handler opens a datastore, and on which thread. The server has few worker threads, and a dead mount
   * blocks one for good: see worker-guard.ts.
   * - `off-the-workers`: opens one datastore on a separate thread
   * - `on-a-worker`: opens one datastore on a worker
   * - `all-on-a-worker`: opens every datastore on a worker
   */
  readonly opens: 'no-datastore' | 'off-the-workers' | 'on-a-worker' | 'all-on-a-worker';
}

/** Lets the readers of one call, and of calls that follow each other closely, share a response. */
const SHORT_CACHE_MS = 2_000;

/**
 * Every request that can be sent to a Proxmox Backup Server. This list is the security boundary: on this product a GET can also
 * delete a tape, contact another host, or return a backup's content or a password. Before adding a route, read its handler,
 * also for what it `opens`.
 */
export const endpoints = {
  '/ping': { opens: 'no-datastore' },
  // A call of any length reads the version and the time only once.
  '/version': { opens: 'no-datastore', cacheMs: 300_000 },
  '/access/permissions': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },
  '/access/acl': { opens: 'no-datastore', cacheMs: 10_000 },

  '/admin/datastore': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },
  '/admin/datastore/{store}/namespace': {
    opens: 'on-a-worker',
    cacheMs: SHORT_CACHE_MS,
    needs: ['Datastore.Audit', '/datastore/{store}'],
  },
  '/admin/datastore/{store}/status': {
    opens: 'on-a-worker',
    query: { verbose: 'bool' },
    needs: ['Datastore.Audit', '/datastore/{store}'],
  },
  '/admin/datastore/{store}/groups': { opens: 'on-a-worker', query: { ns: 'text' }, cacheMs: SHORT_CACHE_MS },
  '/admin/datastore/{store}/snapshots': {
    opens: 'off-the-workers',
    query: { ns: 'text', 'backup-type': ['vm', 'ct', 'host'], 'backup-id': 'text' },
  },
  '/admin/datastore/{store}/active-operations': { opens: 'no-datastore', needs: ['Datastore.Audit', '/datastore/{store}'] },
  '/status/datastore-usage': { opens: 'all-on-a-worker' },
  '/config/datastore': { opens: 'no-datastore' },

  '/admin/gc': {
    opens: 'on-a-worker',
    query: { store: { type: 'text', required: true } },
    since: '3.2',
    cacheMs: SHORT_CACHE_MS,
  },
  '/admin/verify': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },
  '/admin/prune': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },
  '/admin/sync': { opens: 'no-datastore', query: { 'sync-direction': { type: ['all'], since: '3.3' } }, cacheMs: SHORT_CACHE_MS },
  '/config/remote': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },
  '/tape/backup': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS },

  // `localhost` stands in for the node's name, which the server ignores and only root@pam can look up.
  '/nodes/localhost/status': { opens: 'no-datastore', cacheMs: SHORT_CACHE_MS, needs: ['Sys.Audit', '/system/status'] },
  '/nodes/localhost/time': { opens: 'no-datastore', cacheMs: 300_000 },
  '/nodes/localhost/services': { opens: 'no-datastore', needs: ['Sys.Audit', '/system/services'] },
  '/nodes/localhost/disks/zfs': { opens: 'no-datastore', needs: ['Sys.Audit', '/system/disks'] },
  '/nodes/localhost/tasks': {
    opens: 'no-datastore',
    query: { limit: 'int', errors: 'bool', running: 'bool', store: 'text', typefilter: 'text' },
  },
  '/nodes/localhost/tasks/{upid}/status': { opens: 'no-datastore', needs: ['Sys.Audit', '/system/tasks'] },
  '/nodes/localhost/tasks/{upid}/log': {
    opens: 'no-datastore',
    query: { start: 'int', limit: 'int' },
    needs: ['Sys.Audit', '/system/tasks'],
  },
} as const satisfies Readonly<Record<string, BackupServerEndpoint>>;
