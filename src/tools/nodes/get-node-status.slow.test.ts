import { createScene } from 'fake-proxmox/incidents/scene.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { headlineOf, linesOf, recordOf, sublineOf, tableOf } from '../../../test/support/read-answer.ts';
import { FIRST_PAGE, stubCall } from '../../../test/support/stub-call.ts';
import { formatBytes } from '../../answer/units.ts';
import { getNodeStatus } from './get-node-status.ts';

describe('get_node_status', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ settings: { notes: true } });
  });
  afterAll(() => h.close());

  test('the default sections of a healthy node take 23 requests, plus privilege lookups, and none twice', async () => {
    const healthy = await openHarness({ demo: await createLocalCluster({ frozenClock: true }, createScene({})) });
    await healthy.call('get_node_status', { node: 'pve1' });
    await healthy.close();
    const { requests } = healthy.demo;
    const asked = requests.filter(({ path }) => !path.startsWith('/access/')).map(({ path, query }) => [path, query]);
    expect(asked).toHaveLength(23);
    expect(new Set(asked.map((one) => JSON.stringify(one))).size).toBe(asked.length);
    expect(requests.length).toBeLessThanOrEqual(28);
  });

  test('the default sections show its figures', async () => {
    const { text } = await h.call('get_node_status', { node: 'pve1' });
    const node = worldOf(h.demo).nodes.find((n) => n.node === 'pve1');
    const status = recordOf(text, 'status');
    expect(status).toMatchObject({
      cpus: String(node?.maxcpu),
      cpu_model: node?.cpuModel,
      memory: formatBytes(node?.maxmem ?? 0),
      load: node?.loadavg.map(String).join(', '),
      boot: 'efi',
    });
    expect(text.split('\n')[0]).toMatch(/^Node pve1 is online, up .* memory \(83%; .*\)\. Disk \/dev\/sdd .*is worn out/);
  });

  test('sections=backup_defaults shows the backup defaults, with nested settings on one line', async () => {
    const { text } = await h.call('get_node_status', { node: 'pve1', sections: ['backup_defaults'] });
    for (const line of ['mode: snapshot', 'bwlimit: 0', 'fleecing: enabled=0']) expect(text.split('\n')).toContain(line);
    expect(text).not.toContain('## status');
  });

  test('reports failed and stopped services, and clock skew', async () => {
    const { text } = await h.call('get_node_status', { node: 'pve2' });
    expect(tableOf(text, 'services_not_running').map((s) => [s['service'], s['state']])).toEqual([
      ['pve-ha-lrm', 'failed'],
      ['chrony', 'dead'],
    ]);
    expect(tableOf(text, 'findings').map((row) => row['id'])).toEqual(expect.arrayContaining(['PVE-N08', 'PVE-N10', 'PVE-N11']));
    const skew = worldOf(h.demo).areas.maintenance.node('pve2').clockSkew;
    const skewNote = /clock is (\d+) s (ahead|behind)/;
    const clock = (await h.call('get_node_status', { node: 'pve2', sections: ['time'] })).text;
    expect(skewNote.exec(headlineOf(clock))?.[2]).toBe('ahead');
    const told = Number(skewNote.exec(clock)?.[1]);
    expect(Math.abs(told - skew)).toBeLessThanOrEqual(1);
    expect((await h.call('get_node_status', { node: 'pve1' })).text).not.toMatch(skewNote);
    expect((await h.call('get_node_status', { node: 'pve2', sections: ['time', 'reboot'] })).text).toMatch(skewNote);
  });

  test('reports a new kernel awaiting a reboot, and package updates', async () => {
    h.session.clearCache();
    const before = h.demo.requests.length;
    const { text } = await h.call('get_node_status', { node: 'pve2', sections: ['versions'] });
    expect(recordOf(text, 'versions')['reboot_pending']).toBe('yes');
    expect(tableOf(text, 'packages').find((p) => p['package'] === 'pve-manager')).toMatchObject({
      installed: '9.2.41',
      available: '9.3.1',
    });
    const asked = h.demo.requests.slice(before).map(({ path }) => path);
    expect(asked.filter((path) => path.startsWith('/nodes/'))).toEqual(['/nodes/pve2/apt/versions']);
    const current = await h.call('get_node_status', { node: 'pve1', sections: ['versions'] });
    expect(recordOf(current.text, 'versions')['reboot_pending']).toBe('no');
    expect(linesOf(current.text, 'Note')).toMatchInlineSnapshot(`[]`);
  });

  test('the subscription key is redacted, but its expiry date is not', async () => {
    const { text } = await h.call('get_node_status', { node: 'pve1', sections: ['subscription', 'dns'] });
    expect(recordOf(text, 'subscription')).toMatchObject({ status: 'active', due: '2026-06-01' });
    expect(recordOf(text, 'subscription')['key']).toContain('[redacted]');
    const none = await h.call('get_node_status', { node: 'pve2', sections: ['subscription', 'dns'] });
    expect(recordOf(none.text, 'subscription')['status']).toBe('none');
  });

  test('sections=all shows everything, without secrets', async () => {
    for (const node of ['pve1', 'pve2']) {
      const all = await h.call('get_node_status', { node, sections: ['all'] });
      const structured = await h.call('get_node_status', { node, sections: ['all'] }, { form: 'structured' });
      for (const section of ['status', 'time', 'versions', 'packages', 'dns', 'pressure', 'config', 'notes', 'hosts', 'netstat'])
        expect(all.text, section).toContain(`## ${section}`);
      for (const canary of h.demo.canaries) {
        expect(all.text).not.toContain(canary);
        expect(JSON.stringify(structured.structured)).not.toContain(canary);
      }
      expect(all.isError || structured.isError).toBe(false);
    }
  });

  test('notes are shown only on request', async () => {
    const usual = await h.call('get_node_status', { node: 'pve1' });
    expect(usual.text).not.toContain('facilities');
    expect((await h.call('get_node_status', { node: 'pve1', sections: ['config'] })).text).not.toContain('facilities');
    expect((await h.call('get_node_status', { node: 'pve1', sections: ['notes'] })).text).toContain('Call facilities');
  });

  test('an offline node: lists its guests and their backups, after one request to the node', async () => {
    const older = await openHarness({ release: '9.2.11' });
    const { text, isError } = await older.call('get_node_status', { node: 'pve3' });
    await older.close();
    expect(isError).toBe(false);
    expect(text).toMatch(/^Node pve3 is offline\./);
    const guests = [...worldOf(older.demo).guests.values()].filter((g) => g.node === 'pve3').map((g) => String(g.vmid));
    expect(headlineOf(text)).toContain(`It has ${guests.length} guests, 1 managed by HA.`);
    expect(sublineOf(text)).toBe(
      'No backup or replica of guest 230 was found on the storages that could be read. Guest 131 may have a replica, but no backup was found.',
    );
    const lost = tableOf(text, 'guests_on_node');
    // Guests with no backup or replica come first.
    expect(lost.map((r) => r['vmid'])).toEqual(['230', '130', '131']);
    expect(lost[1]).toMatchObject({
      vmid: '130',
      last_backup: expect.stringMatching(/, \d(?:\.\d)? d ago$/),
      backup_storage: 'pbs-main',
      volid: expect.stringMatching(/^pbs-main:backup\/vm\/130\/[\dT:-]{19}Z$/),
    });
    expect(lost[2]).toMatchObject({
      vmid: '131',
      last_backup: '',
      volid: '',
      replication: 'replication to pve1, last sync unknown',
    });
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    // The entry node answers for a history from its own files.
    const sent = older.demo.requests.filter(({ path }) => !path.endsWith('/rrddata'));
    expect(sent.filter((r) => r.path.startsWith('/nodes/pve3'))).toMatchObject([{ path: '/nodes/pve3/status' }]);
  });

  test("an offline node's guests aren't called lost when only its own logs could show their backups", async () => {
    const { text } = await h.call('get_node_status', { node: 'pve3' });
    expect(tableOf(text, 'guests_on_node').map((row) => row['backup_storage'])).toEqual([
      'not checked',
      'not checked',
      'not checked',
    ]);
  });

  test('the suggested call returns results for a node that has been down for over a day', async () => {
    const { text } = await h.call('get_node_status', { node: 'pve3' });
    expect(text).toContain('Next: get_metrics node=pve3 timeframe=week shows');
    expect(tableOf((await h.call('get_metrics', { node: 'pve3', timeframe: 'week' })).text, 'percentages')).not.toEqual([]);
  });

  test('in a large cluster, guests that were not looked up on backup servers are not reported as lost', async () => {
    const large = await openHarness({ nodes: 4, guests: 400, release: '9.2.11' });
    const { text, stats } = await large.call('get_node_status', { node: 'pve3' });
    await large.close();
    // That includes a list of volumes for each of the twelve jobs, and the logs of backups that were made on other nodes.
    expect(stats.requests).toBeLessThan(150 + 12 + 11);
    expect(text).toMatch(/guests were not checked on backup servers; use check_backup_coverage node=pve3/);
    expect(tableOf(text, 'guests_on_node').at(-1)?.['backup_storage']).toBe('not checked');
  });

  test('without privileges, the answer states which privilege is needed', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    const { text } = await blind.call('get_node_status', { node: 'pve1' });
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"Node pve1 is online, but this token can't read its status. This token has no permissions, so it can't see guests or details (the status, services, the clock)."`,
    );
    expect(text).toContain('needs Sys.Audit on /nodes/pve1');
    expect(text).not.toContain('## status');
    // As with an online node, no guest count is shown if the token can't see the guests.
    expect(headlineOf((await blind.call('get_node_status', { node: 'pve3' })).text)).toMatchInlineSnapshot(
      `"Node pve3 is offline. This token has no permissions, so it can't see guests, storages or backup jobs."`,
    );
    await blind.close();
  });

  test.each([
    ['noacl', 'pve3', undefined],
    ['scoped', 'pve3', '1'],
    ['blind-one', 'pve1', '23'],
  ] as const)('%s: hidden guests on %s are reported, and never counted as zero', async (role, node, guests) => {
    const { text } = await callAs(h.demo, role, 'get_node_status', { node });
    expect(
      /^guests: (.*)$|(\d+) visible guests?,/m
        .exec(text)
        ?.slice(1)
        .find((n) => n !== undefined),
    ).toBe(guests);
    expect(text).toMatch(/^Hidden: guests.*: needs VM\.Audit on/m);
  });

  test('a failed request affects only one section', async () => {
    const withEmptyCache = h.as('auditor');
    const off = h.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/services' });
    const { text } = await withEmptyCache.call('get_node_status', { node: 'pve1' });
    off();
    expect(recordOf(text, 'status')['boot']).toBe('efi');
    expect(text).toContain('Problem: pve1 (upstream)');
    expect(text).not.toContain('## services_not_running');
  });

  test.each([
    [{ node: 'pvee1' }, /Did you mean pve1\?/],
    [{ node: 'pve1/qemu/100' }, /is not a node name/],
    [{ node: 'pve1', sections: ['moods'] }, /sections/],
    [{}, /node/],
  ])('rejects %j with a hint', async (args, words) => {
    const { text, isError } = await h.call('get_node_status', args);
    expect(isError).toBe(true);
    expect(text).toMatch(words);
  });

  test('older releases have no pressure data, which is not a problem', async () => {
    const old = await openHarness({ release: '7.4' });
    const { text } = await old.call('get_node_status', { node: 'pve1', sections: ['status', 'time', 'pressure'] });
    expect(recordOf(text, 'status')['kernel']).toBe('5.15.158-2-pve');
    expect(text).toContain('It has no pressure samples');
    expect(text).not.toContain('Problem');
    await old.close();
  });
});

test("the CPU load comes from the cluster, not from the node's own status", async () => {
  const rows = [{ type: 'node', node: 'n1', status: 'online', maxmem: 8, mem: 4, maxcpu: 2, cpu: 0.74 }];
  const call = stubCall((path) =>
    path === '/cluster/resources' ? rows : path.endsWith('/status') ? { cpu: 0, wait: 0, cpuinfo: { cpus: 2 } } : [],
  );
  const { headline, sections } = await getNodeStatus.prepare({ node: 'n1', sections: ['status'] }).run(call, FIRST_PAGE);
  expect(headline).toContain('1.5 of 2 CPUs');
  expect(sections['status']).toMatchObject({ cpu: 0.74 });
});

test('for an offline node, hidden backups and unread replication jobs are not reported as missing', async () => {
  const h = await openHarness({ release: '9.2.11' });
  const pve3 = { node: 'pve3' };
  expect((await h.as('scoped').call('get_node_status', pve3)).text).toContain(
    'of guest 130 was found on the storages that could be read',
  );
  h.demo.faults.add({ kind: 'status-500', match: '/cluster/replication' });
  const { text } = await h.call('get_node_status', pve3);
  expect(text).toContain('131, 230 may have a replica');
  expect(text).toMatch(/^Not checked\b.*backup size/m);
  await h.close();
});
