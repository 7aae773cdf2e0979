/** Builds what a backup server holds for VM 100 on the storage `store`. */

import { NO_GAPS } from '../../src/api/reading.ts';
import type { CopyRoute, RouteEnd } from '../../src/models/backup-server/copy-routes.ts';
import type { ServerGroup } from '../../src/models/backup-server/read-survey.ts';
import { type ListedNamespace, listingWith, type ServerListing } from '../../src/models/backups/servers/listing.ts';
import type { SyncJob, TapeJob } from '../../src/pbs/jobs/job.ts';
import type { Snapshot } from '../../src/pbs/snapshots/read-snapshots.ts';

export function snapshotAt(time: number, state?: 'ok' | 'failed', datastore = 'main'): Snapshot {
  const verification = state && { state, time: time + 60, node: 'pbs', datastore };
  const rest = { size: 1e9, protected: false, encryption: 'none', comment: undefined, archives: [] } as const;
  return { type: 'vm', id: '100', time, finished: true, verification, ...rest };
}

export interface GivenListing {
  /** The snapshots on the storage's datastore `main`, newest first. */
  readonly home: readonly Snapshot[];
  readonly owner?: string;
  /** The VMs that have these snapshots; by default only 100. */
  readonly vmids?: readonly number[];
  /** If set, the daily job `copy` syncs `main` to `second`, which holds these. */
  readonly mirror?: readonly Snapshot[];
  /** Changes that job. */
  readonly job?: Partial<SyncJob>;
  /** The owner of the group on `second`; by default the job's. */
  readonly mirrorOwner?: string;
  /** Other jobs. */
  readonly routes?: readonly CopyRoute[];
  readonly tapeJobs?: readonly TapeJob[];
}

/** A daily sync job between two datastores. */
export function route(from: string, to: string, more: Partial<SyncJob> = {}): CopyRoute {
  const end = (datastore: string) => ({ datastore, namespace: '', remote: undefined, server: 'pbs' });
  const [source, target] = [end(from), end(to)];
  const last = { status: 'OK', start: undefined, end: undefined, upid: undefined };
  const plan = { schedule: 'daily', disabled: false, last, nextRun: undefined, maxDepth: undefined };
  const options = {
    transferLast: undefined,
    owner: 'root@pam',
    removesVanished: false,
    verifiedOnly: false,
    encryptedOnly: false,
  };
  return {
    server: 'pbs',
    source,
    target,
    job: { kind: 'sync', id: 'copy', ...end(to), source, target, filters: [], ...plan, ...options, ...more },
  };
}

/** @param now seconds since the epoch */
export function listingOf(given: GivenListing, now: number): ServerListing {
  const { home, vmids = [100], owner = 'pve@pbs', mirror, mirrorOwner = 'root@pam', job, routes = [], tapeJobs = [] } = given;
  const snapshots = new Map<ServerGroup, readonly Snapshot[]>();
  const listedAt = (datastore: string, held: readonly Snapshot[], owner: string): ListedNamespace => {
    const place = { server: 'pbs', datastore, namespace: '' };
    const common = { ...place, count: held.length, lastFinished: held[0]?.time, owner, comment: undefined };
    const groups = (held.length === 0 ? [] : vmids).map((vmid): ServerGroup => ({ ...common, type: 'vm', id: String(vmid) }));
    for (const group of groups) snapshots.set(group, held);
    return { ...place, groups: new Map(groups.map((group) => [`vm/${group.id}`, group])) };
  };
  const [listed, second] = [listedAt('main', home, owner), listedAt('second', mirror ?? [], mirrorOwner)];
  const known = {
    now,
    routes: [...(mirror === undefined ? [] : [route('main', 'second', job)]), ...routes],
    groups: [...snapshots.keys()],
    tapeJobs: new Map([['pbs', tapeJobs]]),
    isKnown: ({ datastore }: RouteEnd) => datastore === 'main' || datastore === 'second',
  };
  const joined = [{ storage: 'store', username: 'pve@pbs', listed }];
  const backupTargets = [{ place: listed, listed, mirrors: mirror === undefined ? [] : [second] }];
  const hostNames = new Map([['pbs', 'pbs']]);
  return listingWith(
    { joined, backupTargets, sitesOfUnjoinedStorages: new Map(), seesCopyJobs: true, gaps: NO_GAPS, known, hostNames },
    snapshots,
  );
}
