import { describe, expect, it } from 'vitest';
import { createHandlerClient, NOW } from './area-request.fixture.ts';

const { ask, reply, rows, row, world } = createHandlerClient();

describe('replication', () => {
  it('shows only jobs for guests that the caller can see', () => {
    const identity = world.areas.access.tokens.scoped.id;
    const visible = rows('/cluster/replication', { identity }).map((job) => Number(job.guest));
    expect(visible.length).toBeGreaterThan(0);
    expect(visible.every((vmid) => world.guests.get(vmid)?.pool?.startsWith('prod'))).toBe(true);
    expect(rows('/nodes/pve1/replication', { identity: world.areas.access.tokens.noacl.id })).toEqual([]);
    expect(() => ask('/cluster/replication/112-0', { identity })).toThrow('Permission check failed (/vms/112, VM.Audit)');
  });

  it('a node reports only its own jobs', () => {
    expect(rows('/nodes/pve2/replication').map((job) => job.id)).toEqual(['121-0']);
    expect(rows('/nodes/pve1/replication', { query: { guest: '203' } }).map((job) => job.id)).toEqual(['203-0']);
  });

  it("the comment stays encoded in the node's list but is decoded for a single job", () => {
    expect(rows('/nodes/pve1/replication').find((job) => job.id === '101-0')?.comment).toBe(
      'database %E2%80%93 t%C3%A4glich gepr%C3%BCft',
    );
    expect(row('/nodes/pve1/replication/101-0/status').comment).toBe('database – täglich geprüft');
  });

  it("a healthy job stays on schedule as time passes, but a hung job doesn't", () => {
    const at = NOW + 7_200_000;
    const lag = (id: string) => at / 1000 - Number(row(`/nodes/pve1/replication/${id}/status`, { at }).last_sync);
    expect(lag('101-0')).toBeLessThan(1_800);
    expect(lag('203-0')).toBeGreaterThan(27 * 3_600);
  });

  it('a job without a log file returns a single error line', () => {
    expect(reply('/nodes/pve1/replication/205-0/log')).toMatchObject({
      data: [{ n: 1, t: 'unable to open file - No such file or directory' }],
      extra: { total: 1 },
    });
    expect(rows('/nodes/pve1/replication/112-0/log').at(-1)?.t).toMatch(/112-0: end replication job with error/);
  });
});

describe('the state of a job', () => {
  const now = NOW / 1000;

  /** Changes job 101-0, which goes from pve1 to pve2 every 30 minutes, and returns a reader of the jobs on its guest's node. */
  function open(change = {}, guestNode = 'pve1') {
    const client = createHandlerClient();
    const { areas, guests, nodes } = client.world;
    Object.assign(areas.replication.jobs.find(({ id }) => id === '101-0') ?? {}, change);
    Object.assign(guests.get(101) ?? {}, { node: guestNode });
    const job = (id = '101-0') => client.rows(`/nodes/${guestNode}/replication`).find((one) => one.id === id);
    const switchOff = (name: string) => Object.assign(nodes.find(({ node }) => node === name) ?? {}, { online: false });
    return { job, switchOff, client };
  }

  it.each([
    ['in 1970 if it is new', { lastSync: 0, lastTry: 0 }, 1800],
    ['in the past while it waits', { lastSync: now - 86_400, lastTry: now - 86_400 }, now - 84_600],
    ['1 while it is being removed', { removeJob: 'full' }, 1],
    ['5 minutes after a first failure', { failCount: 1, lastTry: now - 60 }, now + 240],
    ['30 minutes after any from the fourth on', { failCount: 40, lastTry: now - 60 }, now + 1740],
  ])('has its next sync %s', (_, change, expected) => expect(open(change).job()?.next_sync).toBe(expected));

  it('is one failure, and no retry, while its target is offline', () => {
    const { job, switchOff } = open();
    switchOff('pve2');
    expect(job()).toMatchObject({ fail_count: 1, next_sync: 0, error: expect.stringContaining('exit code 255') });
  });

  it('stays as it is, without a failure, while its node runs another job', () => {
    const { job, client } = open({}, 'pve1');
    const running = client.world.areas.replication.jobs.find(({ id }) => id === '203-0');
    Object.assign(running ?? {}, { pid: 1950 });
    expect(job('203-0')?.pid).toBe(1950);
    expect(job()?.fail_count).toBe(0);
    expect(job()?.next_sync).toBeLessThan(now - 86_400);
  });

  it('is lost in a recovery, which reverses the job, until its former node is back', () => {
    const { job, switchOff } = open({}, 'pve2');
    expect(job()).toMatchObject({ source: 'pve2', target: 'pve1', last_sync: now });
    switchOff('pve1');
    expect(job()).toMatchObject({ source: 'pve2', target: 'pve1', last_sync: 0, fail_count: 1 });
  });

  it('stays lost if the job is disabled', () => {
    expect(open({ disable: 1 }, 'pve2').job()).toMatchObject({ target: 'pve1', disable: 1, last_sync: 0, last_try: 0 });
  });
});
