import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { findLrm, heartbeatAge, parseHaGroups, parseHaRules, parseHaStatus, readHa, silentFor } from './read-ha.ts';

const MIGRATED = new ApiError('not-configured', 'HA groups were migrated to rules (cannot index groups: ...).');

describe('status rows', () => {
  test('tolerates numbers and flags sent as strings, missing keys and junk rows', () => {
    const status = parseHaStatus([
      { id: 'quorum', type: 'quorum', quorate: '1', status: 'OK' },
      null,
      'junk',
      { type: 'service' },
      { id: 'service:vm:100', type: 'service', crm_state: 'started', max_restart: '3', failback: '0', node: null },
      { id: 'lrm:pve2', type: 'lrm', timestamp: '1796024957', status: 'pve2 (active, Mon Nov 30 07:49:17 2026)' },
      {
        id: 'master',
        type: 'master',
        node: 'pve1',
        timestamp: 0,
        status: 'pve1 (active, Mon Nov  2 07:49:22 2026) - static load CRS',
      },
      { id: 'fencing', type: 'fencing', 'armed-state': 'standby', status: 'standby (CRM watchdog standby)' },
      { id: 'x', type: 'something new' },
    ]);
    expect(status.quorate).toBe(true);
    expect(status.armed).toBe('standby');
    expect(status.resources).toEqual([
      expect.objectContaining({ sid: 'vm:100', vmid: 100, state: 'started', node: undefined, maxRestart: 3, failback: false }),
    ]);
    expect(status.managers).toEqual([
      { role: 'master', node: 'pve1', status: 'active - static load CRS', heartbeat: undefined },
      { role: 'lrm', node: 'pve2', status: 'active', heartbeat: 1_796_024_957 },
    ]);
  });

  test('decodes double-encoded comments', () => {
    const [resource] = parseHaStatus([{ type: 'service', sid: 'vm:100', comment: 'BÃ¼ro' }]).resources;
    expect(resource?.comment).toBe('Büro');
  });

  test("the age of a heartbeat is measured by the cluster's clock", () => {
    const status = parseHaStatus([{ id: 'lrm:a', type: 'lrm', timestamp: 1_000 }], 60_000);
    const [manager] = status.managers;
    if (manager === undefined) throw new Error('no manager');
    expect(heartbeatAge(manager, status, 1_000_000)).toBe(60);
    expect(heartbeatAge({ ...manager, heartbeat: 5_000 }, status, 1_000_000)).toBe(0);
    expect(heartbeatAge({ ...manager, heartbeat: undefined }, status, 1_000_000)).toBeUndefined();
    expect(silentFor(manager, status, 1_000_000)).toBeUndefined();
    expect(silentFor(manager, status, 1_070_000)).toBe(130);
    // Trust the API if it reports a manager as dead, even if the last heartbeat is recent.
    expect(silentFor({ ...manager, status: 'old timestamp - dead?' }, status, 1_000_000)).toBe(60);
  });
});

test('rules: reads resource lists, disabled rules and errors', () => {
  const rules = parseHaRules([
    { rule: 'b', type: 'resource-affinity', affinity: 'negative', resources: 'vm:101,ct:200', disable: '1' },
    {
      rule: 'a',
      type: 'node-affinity',
      nodes: 'pve1:2,pve2',
      resources: ['vm:100'],
      strict: 0,
      errors: { resources: ['x', 'x'], nodes: 'y' },
    },
    { type: 'node-affinity' },
    7,
  ]);
  expect(rules).toEqual([
    expect.objectContaining({
      rule: 'a',
      nodes: ['pve1:2', 'pve2'],
      strict: false,
      enabled: true,
      errors: ['x', 'y'],
      isNegative: false,
    }),
    expect.objectContaining({
      rule: 'b',
      affinity: 'apart',
      resources: ['ct:200', 'vm:101'],
      enabled: false,
      type: 'resource-affinity',
      errors: [],
    }),
  ]);
});

test('reads groups', () => {
  expect(parseHaGroups([{ group: 'g', nodes: 'pve2:1,pve1:2', restricted: '1' }, {}])).toEqual([
    { group: 'g', nodes: ['pve1:2', 'pve2:1'], restricted: true, noFailback: false, comment: undefined },
  ]);
  expect(() => parseHaGroups(null)).toThrow('not a list');
});

describe('T28 groups or rules are read on every release', () => {
  const status = [{ id: 'quorum', type: 'quorum', quorate: 1 }];

  test('9.x, with groups migrated to rules', async () => {
    const reading = await readHa(
      stubCall((path) => (path.endsWith('/groups') ? MIGRATED : path.endsWith('/rules') ? [] : status)),
      'all',
    );
    expect(summed(reading)).toMatchObject({
      coverage: 'complete',
      problems: [],
      data: { placement: 'migrated', groups: undefined, rules: [] },
    });
  });

  test.each([
    { group: 'g', placement: 'groups', requests: 1 },
    { group: undefined, placement: 'rules', requests: 0 },
  ])('9.x, with a resource in group $group: groups take $requests requests', async ({ group, placement, requests }) => {
    const asked: string[] = [];
    const reading = await readHa(
      stubCall((path) => {
        asked.push(path);
        if (path.endsWith('/groups')) return [{ group: 'g', nodes: 'a' }];
        return path.endsWith('/rules') ? [] : [...status, { type: 'service', sid: 'vm:100', group }];
      }),
    );
    expect(reading.data.placement).toBe(placement);
    expect(asked.filter((path) => path.endsWith('/groups'))).toHaveLength(requests);
  });

  test('does not request rules on 8.4', async () => {
    const asked: string[] = [];
    const reading = await readHa(
      stubCall((path) => {
        asked.push(path);
        return path.endsWith('/groups') ? [] : status;
      }, '8.4.1'),
    );
    expect(asked).not.toContain('/cluster/ha/rules');
    expect(summed(reading)).toMatchObject({ coverage: 'complete', data: { placement: 'groups', rules: undefined } });
  });
});

test('a failed request affects only one part; the call fails only if every request does', async () => {
  const broken = new ApiError('timeout', 'no answer');
  const partly = await readHa(stubCall((path) => (path.endsWith('/current') ? broken : [])));
  expect(partly.data.status).toBeUndefined();
  expect(summed(partly)).toMatchObject({ coverage: 'partial', problems: [{ kind: 'timeout' }] });
  const forbidden = new ApiError('forbidden', 'Not allowed.', { needs: { privilege: 'Sys.Audit', path: '/' } });
  await expect(readHa(stubCall(() => forbidden))).rejects.toMatchObject({
    kind: 'forbidden',
    needs: { privilege: 'Sys.Audit', path: '/' },
  });
});

test("a node's LRM is neither the master on that node nor another node's LRM", () => {
  const { managers } = parseHaStatus([
    { id: 'master', type: 'master', node: 'pve1' },
    { id: 'lrm:pve2', type: 'lrm', node: 'pve2' },
  ]);
  expect(managers).toHaveLength(2);
  expect(findLrm(managers, 'pve1')).toBeUndefined();
  expect(findLrm(managers, 'pve2')).toMatchObject({ role: 'lrm', node: 'pve2' });
});
