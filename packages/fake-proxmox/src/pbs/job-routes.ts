import { DAY } from '../world/units.ts';
import { collectionFigures, openStore, visibleStores } from './datastore-routes.ts';
import { load } from './hanging.ts';
import { datastorePath } from './rights.ts';
import type { Schedule, ServerJob, ServerRequest, ServerRoutes } from './types.ts';

export const jobRoutes: ServerRoutes = {
  '/admin/verify': { handle: (request) => jobsOf(request, 'verify', (job) => seesStore(request, job)) },
  '/admin/prune': { handle: (request) => jobsOf(request, 'prune', (job) => seesStore(request, job)) },
  '/admin/sync': {
    query: { 'sync-direction': '3.4' },
    handle: (request) =>
      jobsOf(request, 'sync', (job) => {
        const { remote, 'remote-store': source, 'sync-direction': direction = 'pull' } = job.config;
        const seesOtherEnd =
          remote === undefined
            ? request.may(datastorePath(String(source)), 'Datastore.Audit')
            : request.may(`/remote/${remote}`, 'Remote.Audit');
        return seesStore(request, job) && seesOtherEnd && ['all', direction].includes(request.values['sync-direction'] ?? 'pull');
      }),
  },
  '/tape/backup': {
    handle: (request) => jobsOf(request, 'tape', ({ config }) => request.may(`/tape/job/${config.id}`, 'Tape.Audit')),
  },
  '/config/remote': {
    handle: ({ world, may }) => ({ data: world.remotes.filter(({ name }) => may(`/remote/${name}`, 'Remote.Audit')) }),
  },
  '/admin/gc': {
    since: '3.4',
    query: { store: '3.4' },
    handle: (request) => {
      // A datastore that can't be opened is left out without a word.
      const stores =
        request.values['store'] === undefined
          ? visibleStores(request).filter((store) => load(request.world, store, 'worker') === undefined)
          : [openStore(request, 'worker')];
      return {
        data: stores.map((store) => ({ store: store.name, ...collectionFigures(store), ...statusOf(store.gc, request.now) })),
      };
    },
  },
};

function seesStore({ may }: ServerRequest, { config }: ServerJob): boolean {
  return may(datastorePath(config.store, config.ns), 'Datastore.Audit');
}

function jobsOf(
  { world, now }: ServerRequest,
  kind: ServerJob['kind'],
  isListed: (job: ServerJob) => boolean,
): { data: unknown } {
  const jobs = world.jobs.filter((job) => job.kind === kind && isListed(job));
  return { data: jobs.map((job) => ({ ...job.config, ...statusOf(job, now), 'last-run-upid': job.last?.upid })) };
}

function statusOf({ schedule, last, nextRun }: Schedule, now: number): Record<string, unknown> {
  const from = last?.start ?? now;
  return {
    schedule,
    'last-run-state': last?.status,
    'last-run-endtime': last?.end,
    'next-run': schedule === undefined ? undefined : (nextRun ?? from + (Math.floor((now - from) / DAY) + 1) * DAY),
  };
}
