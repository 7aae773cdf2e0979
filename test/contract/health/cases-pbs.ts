/** The cases for the backup server's own checks are the recorded server, whose truths are known, and a server that is in order. */
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import { createCallContext } from '../../../src/api/call.ts';
import type { GroupVerdict } from '../../../src/models/backup-server/group-verdict.ts';
import type { ProblemTask } from '../../../src/models/backup-server/read-problem-tasks.ts';
import { readReports, type ServerReport } from '../../../src/models/backup-server/read-reports.ts';
import type { ServerGroup } from '../../../src/models/backup-server/read-survey.ts';
import { backupServersOf } from '../../../src/pbs/api/call.ts';
import type { Host } from '../../../src/pbs/host/read-host.ts';
import { openRecordedServer } from '../../recorded/pbs/replay.ts';
import { openHarness } from '../../support/harness.ts';
import { DAY, type GivenFacts, NOW } from '../../support/health-facts.ts';
import type { Case, Cases } from './case.ts';

const factsOf = (reports: readonly ServerReport[]): GivenFacts => ({
  unreadServers: [],
  serverDatastores: reports,
  serverJobs: reports,
  serverSnapshots: reports,
  serverHosts: reports,
});

const { reports } = await readReports([openRecordedServer().reader()]);
const harness = await openHarness({ guests: 4, now: NOW * 1000, backupServer: {} });
for (const store of harness.backupServer().world.datastores) store.namespaces = new Map([['', []]]);
const healthy = factsOf((await readReports(backupServersOf(createCallContext(harness.runtime.backupServers())))).reports);
await harness.close();

const host: Host = {
  version: '4.2.0',
  certificateExpires: NOW + 5 * DAY,
  status: { uptime: DAY, cpu: 0, ioWait: 0, memory: { used: 1, total: 2 }, root: { used: 9, total: 10 } },
  services: [{ name: 'postfix', state: 'failed', isDown: true }],
  zfsPools: [{ name: 'tank', health: 'DEGRADED' }],
};

/** The recorded server, on a machine with every kind of trouble. The checks run weeks after the recording. */
const troubled = reports.map((report) => ({ ...report, host }));

/** The same troubles once more, on another server. */
const twice = (some: readonly ServerReport[]): GivenFacts =>
  factsOf([...some, ...some.map((report) => ({ ...report, survey: { ...report.survey, server: 'offsite' } }))]);

const changed = (change: (report: ServerReport) => Partial<ServerReport>): GivenFacts =>
  factsOf(troubled.map((report) => ({ ...report, ...change(report) })));

/** Beside each group that matches there is a like one, with this id or in this namespace. */
const withSibling = (matches: (verdict: GroupVerdict) => boolean, other: Partial<ServerGroup>): GivenFacts =>
  changed(({ groups }) => ({
    groups: [
      ...groups,
      ...groups
        .filter(matches)
        .slice(0, 1)
        .map((verdict) => ({ ...verdict, group: { ...verdict.group, ...other } })),
    ],
  }));

const withRestores = (...ids: string[]): GivenFacts =>
  changed(({ survey }) => {
    const restore = (id: string): ProblemTask => ({
      ...serverTask('reader', `main:vm/${id}/6A000000`, NOW - 9 * DAY, { status: null }),
      node: 'pbs1',
      hang: { runningFor: 9 * DAY, silence: undefined },
    });
    return { survey: { ...survey, problemTasks: ids.map(restore) } };
  });

const moreDamage = changed(({ groups }) => ({
  groups: groups.map((verdict) => ({
    ...verdict,
    damaged: verdict.damaged.flatMap((snapshot) => [snapshot, { ...snapshot, time: snapshot.time - 90 * DAY }]),
  })),
}));

const anotherGroupFails = changed(({ jobs }) => ({
  jobs: jobs.map((verdict) =>
    verdict.job.id === 'copy-customers'
      ? { ...verdict, errorLines: [...verdict.errorLines, 'sync group vm/999 failed - locked'] }
      : verdict,
  ),
}));

/** The garbage collection of `main` has lost its schedule, and has never run. */
const uncollected = reports.map((report) => ({
  ...report,
  datastores: report.datastores.map(({ garbageCollection, ...store }) => ({
    ...store,
    garbageCollection:
      garbageCollection && store.datastore === 'main'
        ? { ...garbageCollection, job: { ...garbageCollection.job, schedule: undefined, figures: undefined } }
        : garbageCollection,
  })),
}));

const misdated = reports.map((report) => ({
  ...report,
  groups: report.groups.slice(0, 1).map((verdict) => ({ ...verdict, group: { ...verdict.group, lastFinished: NOW + 9 * DAY } })),
}));

const refusing = {
  server: 'pbs',
  addresses: [],
  fingerprints: [],
  kind: 'unauthenticated',
  reason: 'It refused the token.',
} as const;

/** The recorded server's objects, each in good order. */
const repaired = changed(({ survey, datastores, jobs, groups }) => {
  const space = { used: 1, free: 9, total: 10 };
  return {
    survey: { ...survey, problemTasks: [] },
    host: {
      ...host,
      certificateExpires: NOW + 300 * DAY,
      status: { ...host.status, root: space },
      services: [{ name: 'postfix', state: 'running', isDown: false }],
      zfsPools: [{ name: 'tank', health: 'ONLINE' }],
    },
    datastores: datastores.map((store) => ({ ...store, state: 'online', namespaces: store.namespaces ?? [''], space })),
    jobs: jobs.filter(({ job }) => job.kind !== 'prune').map((verdict) => ({ ...verdict, state: 'ok' })),
    groups: groups.map((verdict) => ({
      ...verdict,
      state: 'ok',
      damaged: [],
      verified: new Map(),
      failedTask: undefined,
      copies: {
        ...verdict.copies,
        synced: verdict.copies.synced.map((copy) => ({ ...copy, state: 'current', isOverdue: false })),
      },
    })),
  };
});

const finds = (...on: string[]): Case => ({
  fires: factsOf(troubled),
  second: twice(troubled),
  on: on.map((name) => `pbs ${name}`.replace(/ (?=:|$)/, '')),
  near: [healthy],
  repaired,
});

export const PBS_CASES: Cases = {
  'PBS-V01': { ...finds('main/customers/acme vm/300', 'main/office vm/101:warning'), second: moreDamage },
  'PBS-V02': finds('verify job verify-customers'),
  'PBS-V03': {
    ...finds('main', 'main', 'main', 'partner', 'second'),
    second: withSibling(({ group }) => group.namespace === 'lab', { namespace: 'new' }),
  },
  'PBS-V04': finds('archive'),
  'PBS-B01': finds('main/office vm/104:warning', 'main/office vm/105', 'main/office vm/108:warning'),
  'PBS-B02': finds('main/office vm/102', 'main/office vm/107'),
  'PBS-B03': finds('main vm/100', 'main/office vm/106'),
  'PBS-B04': { ...finds('archive vm/900'), fires: factsOf(misdated), second: twice(misdated) },
  'PBS-D01': finds('oldnas'),
  'PBS-D02': finds('archive', 'cold'),
  'PBS-D03': finds('second'),
  'PBS-D04': { ...finds('archive:info', 'main'), fires: factsOf(uncollected), second: twice(uncollected) },
  'PBS-S01': {
    ...finds(
      'verify job verify-office',
      'sync job copy-customers',
      'sync job pull-dead',
      'tape job tape-lab',
      'garbage collection of main',
      'garbage collection of partner',
    ),
    second: anotherGroupFails,
  },
  'PBS-S02': finds(
    'verify job verify-cold:info',
    'verify job verify-oldnas',
    'prune job prune-archive:info',
    'garbage collection of cold:info',
    'garbage collection of oldnas',
  ),
  'PBS-S03': finds('sync job copy-office'),
  'PBS-S04': {
    ...finds('sync job copy-office', 'sync job copy-office'),
    second: withSibling(({ group }) => group.datastore === 'main' && group.id === '550', {
      id: '999',
    }),
  },
  'PBS-S05': finds('prune job prune-lab'),
  'PBS-S06': { ...finds('restore of main vm/100'), fires: withRestores('100'), second: withRestores('100', '101') },
  'PBS-H01': finds('pool tank'),
  'PBS-H02': finds(':warning'),
  'PBS-H03': finds('service postfix'),
  'PBS-H04': finds(''),
  'PBS-H05': {
    ...finds(''),
    fires: { unreadServers: [refusing] },
    second: { unreadServers: [refusing, { ...refusing, server: 'offsite' }] },
  },
};
