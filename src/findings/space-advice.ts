/** How to free space, for the checks of storages, pools, datastores and replication. */

export const DATASTORE_FILLING = {
  remark:
    'enlarge the datastore, or run garbage collection on the backup server; if that frees too little, prune, which deletes older backups for good, and collect again; it frees only what has been unused for 24 h 5 min',
} as const;

export const FREE_ZFS_SPACE =
  'see what takes the space, then move disks elsewhere, or delete snapshots and disks that you no longer need, except those of replication';

export const RELEASE_RESERVATION =
  'move a disk elsewhere, enlarge the pool, or release the space reserved for a VM disk with zfs set refreservation=none, at the risk that guests overfill the pool and stop';

export const POOL_HAS_ROOM = `its pool has room, so first look for a quota, or for space that is reserved for other disks or replicas; otherwise ${FREE_ZFS_SPACE}`;
