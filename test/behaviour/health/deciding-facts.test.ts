/** An answer that has read the deciding fact leads with it, or leads to it. */

import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';

const dataOf = async (...question) => (await askSmall(...question)).structured;

test.each([0, 1])('notifications reach nobody if their only target is off (%d)', async (disable) => {
  const { summary } = await dataOf(
    {},
    'get_cluster_config',
    { sections: ['notifications'] },
    {
      '/cluster/notifications/targets': [
        { name: 'unused', type: 'sendmail' },
        { name: 'relay', type: 'smtp', disable },
      ],
      '/cluster/notifications/matchers': [{ name: 'all', target: ['relay'] }],
    },
  );
  expect(summary.startsWith('Nobody')).toBe(disable === 1);
});

test.each(['OK', 'exit code 100'])('a list with updates is known to be old only if its refresh failed: %s', async (status) => {
  const task = { upid: 'UPID:n1:00000001:00000001:60000000:aptupdate::root@pam:', node: 'n1', type: 'aptupdate' };
  const { summary, updates } = await dataOf(
    {},
    'list_updates',
    { node: 'n1' },
    {
      '/nodes/n1/apt/update': [{ Package: 'curl', OldVersion: '1', Version: '2' }],
      '/nodes/n1/tasks': [{ ...task, starttime: 0x60000000, endtime: 0x60000009, status }],
    },
  );
  expect([updates.length, summary.includes('failed')]).toEqual([1, status !== 'OK']);
});

test('a node names a missing service only if it needs it', async () => {
  const services = ['qmeventd', 'corosync', 'syslog'];
  const { summary } = await dataOf(
    { nodes: { n1: {} } },
    'get_node_status',
    {},
    {
      '/nodes/n1/services': services.map((name) => ({ name, service: name, state: 'unknown', 'unit-state': 'not-found' })),
    },
  );
  expect(services.filter((name) => summary.includes(name))).toEqual(['qmeventd']);
});

test('an unused storage that is inactive leads to its finding', async () => {
  const { next } = await dataOf({ nodes: { n1: {}, n2: { unreachable: ['lvm'] } } }, 'list_storage');
  expect(next).toContainEqual(expect.stringContaining('check_health check=S01 node=n2'));
});

test.each([
  [10, true],
  [3, false],
])('with %d GiB free, a reboot plan blames its other moves: %s', async (free, isBlamed) => {
  const cluster = { nodes: { n1: {}, n2: { free }, n3: { free: 1 } }, guests: { 100: { memory: 4 }, 101: { memory: 8 } } };
  const { reboot_guests } = await dataOf(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] });
  const { action, why } = reboot_guests.find(({ vmid }) => vmid === 100);
  expect([action, String(why).includes('other moves')]).toEqual(['shut down', isBlamed]);
});

test.each([
  [31, false],
  [32, true],
  [10_000, true],
])('a matcher with %d negations is unknown: %s', async (depth, isUnknown) => {
  const expression = `${'{"not":'.repeat(depth)}{"constant":true}${'}'.repeat(depth)}`;
  const { matchers } = await dataOf(
    {},
    'get_cluster_config',
    { sections: ['notifications'] },
    {
      '/cluster/notifications/matchers': [{ name: 'deep', target: ['relay'], expression }],
    },
  );
  expect(matchers[0].when.includes('32 levels')).toBe(isUnknown);
});

test("lists count towards a matcher's depth too", async () => {
  const expression = `${'{"any-of":['.repeat(10_000)}{"constant":true}${']}'.repeat(10_000)}`;
  const responses = { '/cluster/notifications/matchers': [{ name: 'deep', target: ['relay'], expression }] };
  const { matchers } = await dataOf({}, 'get_cluster_config', { sections: ['notifications'] }, responses);
  expect(matchers[0].when).toContain('32 levels');
});
