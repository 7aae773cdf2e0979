import type { FactData } from '../../../src/health/all-facts.ts';
import { type ClusterBackups, NO_SERVER_BACKUPS } from '../../../src/models/backups/read-coverage.ts';
import { listedCopies } from '../../../src/models/backups/servers/listing.ts';
import type { Backup } from '../../../src/pve/storage/read-backups.ts';
import { DAY, definition, detail, details, GIB, guest, HOUR, job, NOW, node, storage } from '../../support/health-facts.ts';
import { type GivenListing, listingOf, snapshotAt } from '../../support/server-listing.ts';
import type { Cases } from './case.ts';
import { withFurtherFaults } from './further-faults.ts';

const backup = (vmid: number, time: number, part: Partial<Backup> = {}): Backup => ({
  volid: `store:backup/${vmid}-${time}`,
  storage: 'store',
  vmid,
  type: 'qemu',
  time,
  size: GIB,
  format: 'vma.zst',
  protected: false,
  encrypted: false,
  verification: undefined,
  notes: undefined,
  source: 'content',
  ...part,
});
const backups = (list: readonly Backup[], state: ClusterBackups['places'][number]['state'] = 'read'): FactData['backups'] => ({
  backups: list,
  places: [{ storage: 'store', node: undefined, state, needs: undefined }],
  byGuest: [],
  server: NO_SERVER_BACKUPS,
  creationTimes: new Map(),
});
const covered = { jobs: [job('nightly')], guests: [guest(100)], nodes: [node('n1')], definitions: [definition('store')] };
const TOO_LARGE = { sign: 'too-large', used: 1, written: GIB };
/** A nightly job that works, and a weekly one whose last backup has the given age. */
const twoJobs = (age: number) => {
  const found = backups([backup(100, NOW - HOUR), backup(100, NOW - age, { storage: 'away' })]);
  return {
    ...covered,
    jobs: [job('nightly'), job('weekly', { storage: 'away', schedule: 'sun' })],
    backups: { ...found, places: found.places.flatMap((place) => [place, { ...place, storage: 'away' }]) },
  };
};
/** An encrypted backup on a backup server's storage with these settings. */
const encryptedOn = (backupServer: object) => ({
  ...covered,
  definitions: [definition('store', { plugin: 'pbs', backupServer })],
  backups: backups([backup(100, NOW - HOUR, { encrypted: true, key: 'aa:bb' })]),
});
const onStore = {
  definitions: [definition('store'), definition('away')],
  details: details(detail(guest(100), { scsi0: 'store:100/a.raw,size=1G' })),
};
const snapshot = (age: number, state?: 'failed') => snapshotAt(NOW - age, state);
const onServer = (given: Partial<GivenListing>) => {
  const listing = listingOf({ home: [snapshot(HOUR)], ...given }, NOW);
  const guests = (given.vmids ?? [100]).map((vmid) => guest(vmid));
  return {
    ...covered,
    guests,
    serverBackups: true as const,
    backups: { ...backups([]), listing, backups: listedCopies(listing) },
  };
};

const firstFaults: Cases = {
  'PVE-B04': {
    fires: {
      jobs: [
        job('gone', { storage: 'nowhere' }),
        job('off', { storage: 'off' }),
        job('hooked', { storage: 'off', hasHook: true }),
        job('night', { storage: 'night' }),
        job('iso', { storage: 'iso' }),
        job('dead', { storage: 'dead' }),
      ],
      allStorages: [
        definition('night', { enabled: false, plugin: 'pbs' }),
        definition('off', { enabled: false }),
        definition('iso', { content: ['iso'] }),
        definition('dead'),
      ],
      storages: [storage('dead', { state: 'inactive' })],
      guests: [guest(100)],
    },
    on: ['dead', 'gone', 'hooked:info', 'iso', 'night', 'off'],
    near: [
      {
        jobs: [job('a'), job('b', { enabled: false, storage: 'nowhere' }), job('c', { storage: undefined })],
        allStorages: [definition('store')],
        storages: [storage('store')],
      },
    ],
    repaired: { jobs: [job('dead', { storage: 'dead' })], allStorages: [definition('dead')], storages: [storage('dead')] },
  },
  'PVE-B05': {
    fires: { jobs: [job('a', { selection: { kind: 'guests', vmids: [100, 999] } })], allGuests: [guest(100)] },
    on: ['a'],
    near: [{ jobs: [job('a', { selection: { kind: 'guests', vmids: [100] } }), job('b')], allGuests: [guest(100)] }],
  },
  'PVE-B06': {
    fires: {
      jobs: [job('a'), job('b', { storage: 'default' })],
      definitions: [definition('store'), definition('default', { retention: 'keep-all=1' })],
    },
    on: ['default', 'store'],
    near: [
      { jobs: [job('a', { retention: 'keep-last=3' })], definitions: [definition('store')] },
      { jobs: [job('a')], definitions: [definition('store', { retention: 'keep-daily=7' })] },
      { jobs: [job('a', { enabled: false })], definitions: [definition('store')] },
    ],
  },
  'PVE-B08': {
    fires: {
      jobs: [job('a', { selection: { kind: 'pool', pool: 'empty', hidden: false } })],
      allGuests: [guest(100, { pool: 'p' })],
    },
    on: ['a'],
    second: {
      jobs: ['a', 'b'].map((id) => job(id, { selection: { kind: 'pool', pool: 'empty', hidden: false } })),
      allGuests: [guest(100, { pool: 'p' })],
    },
    near: [
      { jobs: [job('a', { selection: { kind: 'pool', pool: 'p', hidden: false } })], allGuests: [guest(100, { pool: 'p' })] },
    ],
  },
  'PVE-B09': {
    fires: { ...covered, backups: backups([backup(100, NOW - 3 * DAY)]) },
    on: ['100'],
    near: [
      { ...covered, backups: backups([backup(100, NOW - 20 * HOUR)]) },
      // If not all backups could be read, there may be newer ones.
      { ...covered, backups: backups([backup(100, NOW - 3 * DAY)], 'hidden') },
      { ...covered, backups: backups([backup(100, NOW - 3 * DAY)], 'guests') },
    ],
  },
  'PVE-B10': {
    fires: {
      ...covered,
      guests: [guest(100), guest(101)],
      // 101 was created since the job last ran.
      backups: { ...backups([backup(100, NOW - HOUR, { verification: 'failed' })]), creationTimes: new Map([[101, NOW - HOUR]]) },
    },
    on: ['100', '101:info'],
    near: [
      { ...covered, backups: backups([backup(100, NOW - HOUR)]) },
      { ...covered, backups: backups([], 'hidden') },
      { ...covered, jobs: [], backups: backups([]) },
      // The archive that doesn't fit is old, and a newer one may be hidden.
      { ...covered, backups: backups([backup(100, NOW - 3 * DAY, { source: 'log', mayBeGone: TOO_LARGE })], 'hidden') },
      // A backup server's empty datastore has a check of its own.
      { ...covered, backups: backups([backup(100, NOW - HOUR, { source: 'log', mayBeGone: { sign: 'empty-datastore' } })]) },
    ],
  },
  'PVE-B11': {
    fires: { guests: [guest(100)], backupDetails: true, backups: backups([backup(100, NOW, { verification: 'failed' })]) },
    on: ['100:warning'],
    near: [
      {
        guests: [guest(100)],
        backupDetails: true,
        backups: backups([backup(100, NOW, { verification: 'ok' }), backup(100, NOW, { size: undefined })]),
      },
    ],
  },
  'PVE-B12': {
    fires: { allGuests: [guest(100)], backups: backups([backup(999, NOW)]) },
    on: ['store'],
    near: [{ allGuests: [guest(100)], backups: backups([backup(100, NOW)]) }],
  },
  'PVE-B15': {
    fires: twoJobs(40 * DAY),
    on: ['away'],
    near: [twoJobs(6 * DAY)],
  },
  'PVE-B18': {
    fires: encryptedOn({}),
    on: ['store'],
    near: [encryptedOn({ key: 'aa:bb' })],
  },
  'PVE-B16': {
    fires: { ...onStore, jobs: [job('a', { node: 'n1' })] },
    on: ['store'],
    near: [
      { ...onStore, jobs: [job('a'), job('b', { storage: 'away' })] },
      { ...onStore, jobs: [] },
    ],
  },
  'PBS-J01': {
    fires: onServer({ home: [snapshot(HOUR, 'failed'), snapshot(DAY)] }),
    on: ['100'],
    second: onServer({ home: [snapshot(HOUR, 'failed'), snapshot(DAY)], vmids: [100, 101] }),
    near: [onServer({ home: [snapshot(HOUR), snapshot(DAY, 'failed')] })],
  },
  'PBS-J02': {
    fires: onServer({ job: { filters: ['type:ct'] }, mirror: [] }),
    on: ['sync job copy'],
    second: onServer({ job: { filters: ['type:ct'] }, mirror: [], vmids: [100, 101] }),
    near: [
      onServer({ job: { filters: ['type:vm'] }, mirror: [] }),
      onServer({ job: { filters: ['type:ct'], schedule: undefined }, mirror: [] }),
      onServer({}),
    ],
  },
  'PBS-J03': {
    fires: onServer({ home: [snapshot(HOUR), snapshot(3 * DAY)], mirror: [snapshot(9 * DAY)] }),
    on: ['sync job copy'],
    second: onServer({ home: [snapshot(HOUR), snapshot(3 * DAY)], mirror: [snapshot(9 * DAY)], vmids: [100, 101] }),
    near: [onServer({ home: [snapshot(HOUR), snapshot(3 * DAY)], mirror: [snapshot(3 * DAY)] }), onServer({ mirror: [] })],
  },
  'PBS-J04': {
    fires: onServer({ owner: 'lab@pbs' }),
    on: ['100'],
    second: onServer({ owner: 'lab@pbs', vmids: [100, 101] }),
    near: [onServer({ owner: 'pve@pbs!token' })],
  },
  'PVE-B13': {
    fires: {
      jobs: [job('a')],
      details: details(
        detail(guest(100), { scsi0: 'store:100/a.raw,backup=0,size=1G' }),
        detail(guest(101), { scsi0: 'store:101/a.raw,size=32G', scsi1: 'store:101/b.raw,backup=0,size=2G' }),
        detail(guest(200, { type: 'lxc' }), { rootfs: 'store:200/a.raw,size=8G', mp0: '/tank/shares,mp=/x' }),
      ),
    },
    on: ['100', '101:info', '200:info'],
    near: [
      {
        jobs: [job('a')],
        details: details(
          detail(guest(100), {
            scsi0: 'store:100/a.raw,size=1G',
            ide2: 'none,media=cdrom',
            tpmstate0: 'store:x,size=4M',
            ide0: 'store:vm-100-cloudinit,media=cdrom',
          }),
        ),
      },
      { jobs: [], details: details(detail(guest(100), { scsi0: 'store:100/a.raw,backup=0,size=1G' })) },
    ],
  },
};

export const cases = withFurtherFaults(firstFaults, {
  'PVE-B04': { jobs: [job('another', { storage: 'dead' })] },
  'PVE-B09': { guests: [guest(101)], backups: backups([100, 101].map((vmid) => backup(vmid, NOW - 3 * DAY))) },
  'PVE-B10': { guests: [guest(102)] },
  'PVE-B11': { backups: backups([backup(100, NOW, { verification: 'failed' }), backup(100, NOW - HOUR, { size: 161 })]) },
  'PVE-B13': {
    details: details(
      detail(guest(100), { scsi0: 'store:100/a.raw,backup=0,size=1G', scsi1: 'store:100/b.raw,backup=0,size=1G' }),
    ),
  },
  'PVE-B15': {
    jobs: [job('monthly', { storage: 'far', schedule: 'monthly' })],
    backups: {
      ...twoJobs(0).backups,
      places: [
        ...twoJobs(0).backups.places,
        ...twoJobs(0)
          .backups.places.slice(0, 1)
          .map((place) => ({ ...place, storage: 'far' })),
      ],
      backups: [...twoJobs(40 * DAY).backups.backups, backup(100, NOW - 200 * DAY, { storage: 'far' })],
    },
  },
  'PVE-B16': { details: details(detail(guest(101), { scsi0: 'store:101/a.raw,size=1G' })) },
});
