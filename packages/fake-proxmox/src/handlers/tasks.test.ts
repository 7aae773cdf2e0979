import { describe, expect, it } from 'vitest';
import { createWorld } from '../world/create-world.ts';
import { createHandlers } from './create-handlers.ts';
import { call, type TestCall } from './test-request.ts';

const NOW = Date.UTC(2026, 0, 14, 11, 30);
const world = createWorld({ now: NOW });
const table = createHandlers(world);
const all = world.tasks.get('pve1') ?? [];

function tasks(options: TestCall = {}): { rows: Record<string, unknown>[]; total: unknown } {
  const { data, extra } = call(table, '/nodes/pve1/tasks', { now: NOW, ...options });
  if (!Array.isArray(data)) throw new Error('not a list');
  return { rows: data, total: extra.total };
}

const upidOf = (type: string, id = '') => all.find((task) => task.type === type && task.id === id)?.upid ?? '';
const log = (upid: string, query: Record<string, string> = {}, options: TestCall = {}) =>
  call(table, `/nodes/pve1/tasks/${upid}/log`, { query, ...options });

describe('task list', () => {
  it('returns fifty finished tasks by default, newest first, with the correct total', () => {
    const { rows, total } = tasks();
    expect(rows).toHaveLength(50);
    expect(total).toBe(all.length - 1);
    const times = rows.map((row) => Number(row.starttime));
    expect(times).toEqual([...times].sort((left, right) => right - left));
    expect(rows.every((row) => row.endtime !== undefined)).toBe(true);
  });

  it('paginates, returns only the count for a limit of 0, and omits a total of 0', () => {
    expect(tasks({ query: { start: '60', limit: '5' } }).rows).toHaveLength(5);
    expect(tasks({ query: { limit: '0' } })).toEqual({ rows: [], total: all.length - 1 });
    expect(tasks({ query: { typefilter: 'nosuch' } })).toEqual({ rows: [], total: undefined });
  });

  it('shows running tasks only on request', () => {
    expect(tasks({ query: { source: 'active' } }).rows).toEqual([
      expect.objectContaining({ status: 'RUNNING', type: 'vzdump', id: '116', saved: '0' }),
    ]);
    expect(tasks({ query: { source: 'all', limit: '1' } }).total).toBe(all.length);
  });

  it('counts warnings and unknown results as errors with `errors`, and separates them with `statusfilter`', () => {
    const statuses = (query: Record<string, string>) =>
      new Set(tasks({ query: { limit: '500', ...query } }).rows.map((row) => row.status));
    expect(statuses({ errors: '1' })).toContain('WARNINGS: 2');
    expect(statuses({ errors: '1' })).toContain('unexpected status');
    expect(statuses({ errors: '1' })).not.toContain('OK');
    expect([...statuses({ statusfilter: 'warning' })].every((status) => String(status).startsWith('WARNINGS: '))).toBe(true);
    expect(statuses({ statusfilter: 'unknown' })).toEqual(new Set(['unexpected status']));
    expect(statuses({ statusfilter: 'ok' })).toEqual(new Set(['OK']));
  });

  it('filters by user, guest, type and start time', () => {
    expect(new Set(tasks({ query: { userfilter: 'ERIK', limit: '500' } }).rows.map((row) => row.user))).toEqual(
      new Set(['erik@pve']),
    );
    expect(new Set(tasks({ query: { vmid: '104', limit: '500' } }).rows.map((row) => row.id))).toEqual(new Set(['104']));
    const since = NOW / 1000 - 86_400;
    expect(tasks({ query: { since: String(since), limit: '500' } }).rows.every((row) => Number(row.starttime) >= since)).toBe(
      true,
    );
    expect(tasks({ query: { until: String(since), limit: '500' } }).rows.every((row) => Number(row.starttime) <= since)).toBe(
      true,
    );
  });

  it('shows a token only its own tasks, matched by full token id', () => {
    const own = tasks({ rights: 'none', identity: 'ops@pve!full', query: { limit: '500' } }).rows;
    expect(own.length).toBeGreaterThan(0);
    expect(own.every((row) => row.user === 'ops@pve' && row.tokenid === 'full')).toBe(true);
    expect(tasks({ rights: 'none', identity: 'nobody@pve!x' }).rows).toEqual([]);
  });
});

describe('task log', () => {
  it('paginates with a 0-based start and 1-based line numbers', () => {
    const upid = all.find((task) => task.log()?.length === 1201)?.upid ?? '';
    expect(log(upid).extra.total).toBe(1201);
    expect(log(upid).data).toHaveLength(50);
    expect(log(upid, { start: '1199', limit: '50' }).data).toEqual([
      expect.objectContaining({ n: 1200 }),
      { n: 1201, t: 'TASK OK' },
    ]);
    expect(log(upid, { start: '5000' })).toEqual({ data: [], extra: { total: 1201 } });
  });

  it('returns a placeholder line for an empty or missing log', () => {
    expect(log(upidOf('srvreload', 'networking'))).toEqual({ data: [{ n: 1, t: 'no content' }], extra: { total: 1 } });
    expect(log(upidOf('qmclone', '103')).data).toEqual([{ n: 1, t: 'unable to open file - No such file or directory' }]);
  });

  it('is double-encoded', () => {
    const text = JSON.stringify(log(upidOf('vzdump', '104'), { limit: '500' }).data);
    expect(text).toContain('GrÃ¶Ã');
  });

  it('mentions every guest in a multi-guest backup', () => {
    const run = all.find((task) => task.type === 'vzdump' && task.status === 'job errors');
    const text = JSON.stringify(log(run?.upid ?? '', { limit: '500' }).data);
    expect(text).toContain('ERROR: Backup of VM 116 failed - ');
    expect(text).toContain('INFO: Finished Backup of VM 100 (00:05:10)');
    expect(text).toContain('TASK ERROR: job errors');
  });

  it("can't be read by another user without Sys.Audit", () => {
    expect(() => log(upidOf('vzdump', '104'), {}, { rights: 'none' })).toThrow(
      'Permission check failed (/nodes/pve1, Sys.Audit)',
    );
  });
});

describe('task status', () => {
  const status = (upid: string) => call(table, `/nodes/pve1/tasks/${upid}/status`).data;

  it('takes the result from the last line of the log', () => {
    expect(status(upidOf('vzcreate', '204'))).toMatchObject({
      status: 'stopped',
      exitstatus: 'WARNINGS: 2',
      user: 'ops@pve',
      tokenid: 'full',
    });
    expect(status(upidOf('vncproxy', '100'))).toMatchObject({ exitstatus: 'unexpected status' });
  });

  it('is `running` for a running task', () => {
    expect(status(all.find((task) => task.endtime === undefined)?.upid ?? '')).toMatchObject({ status: 'running' });
  });

  it('fails for a missing log or an invalid task id', () => {
    expect(() => status(upidOf('qmclone', '103'))).toThrow('Parameter verification failed.');
    expect(() => status('xyz')).toThrow('Parameter verification failed.');
  });
});
