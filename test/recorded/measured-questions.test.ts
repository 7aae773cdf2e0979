/** Questions from administrators that other MCP servers answered incorrectly, tested against recordings of a real cluster. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { recordOf, tableOf } from '../support/read-answer.ts';
import { loadRecordings, RECORDED_AT, type RecordedRole, rowsOf } from './recording-set.ts';
import { openReplaySessions, type ReplaySessions } from './replay-session.ts';

describe('questions about the recorded cluster', () => {
  let sessions: ReplaySessions;
  beforeAll(async () => {
    sessions = await openReplaySessions(() => RECORDED_AT * 1000);
  });
  afterAll(() => sessions.close());
  const ask: ReplaySessions['ask'] = (...what) => sessions.ask(...what);

  const recorded = (role: RecordedRole, path: string, params = {}) => {
    const found = loadRecordings(role).find(path, params);
    if (found === undefined) throw new Error(`no recording of ${path}`);
    return rowsOf(found) ?? [];
  };

  test('all three nodes are listed, even though one that is reported as online returns 595', async () => {
    const { text, isError } = await ask('readonly', 'list_nodes');
    expect(isError).toBe(false);
    expect(tableOf(text).map((r) => [r['node'], r['status']])).toEqual([
      ['pve1', 'online'],
      ['pve2', 'online'],
      ['pve3', 'offline'],
    ]);
  });

  test('every guest is listed, including nameless and unreachable ones', async () => {
    const { text } = await ask('readonly', 'list_guests');
    const expected = recorded('readonly', '/cluster/resources').filter((r) => r['type'] === 'qemu' || r['type'] === 'lxc');
    expect(
      tableOf(text)
        .map((r) => Number(r['vmid']))
        .sort(),
    ).toEqual(expected.map((r) => Number(r['vmid'])).sort());
    expect(tableOf(text).find((r) => r['vmid'] === '105')?.['status']).toBe('unknown');
  });

  test('inactive storage is reported as inactive, and shared storage is listed once', async () => {
    const { text } = await ask('readonly', 'list_storage');
    const rows = tableOf(text);
    for (const dead of ['ceph-fs', 'san', 'old-esxi']) {
      const mine = rows.filter((r) => r['storage'] === dead);
      expect(mine.length, dead).toBeGreaterThan(0);
      expect(
        mine.every((r) => r['state'] !== 'available'),
        dead,
      ).toBe(true);
    }
    // The answer must show that this storage is reachable from pve2 but not from pve1.
    expect(rows.find((r) => r['storage'] === 'nfs-media')).toMatchObject({ state: 'available', unreachable_from: 'pve1' });
    expect(text).toContain('unreachable from some nodes');
    expect(rows.filter((r) => r['storage'] === 'ceph-rbd')).toHaveLength(1);
    expect(new Set(rows.filter((r) => r['storage'] === 'smb-share').map((r) => r['state']))).toEqual(new Set(['disabled']));
  });

  test('only ISO images are listed, and umlauts in their names are kept', async () => {
    const rows = tableOf(
      (await ask('readonly', 'list_storage_content', { storage: 'local', node: 'pve1', content: 'iso' })).text,
    );
    expect(rows.length).toBeGreaterThan(0);
    expect(rows.every((r) => r['content'] === undefined || r['content'] === 'iso')).toBe(true);
    expect(rows.some((r) => /Ü/.test(r['volid'] ?? ''))).toBe(true);
  });

  test('an auditor sees the backups on local, although the content list is empty', async () => {
    const { text } = await ask('readonly', 'list_storage_content', { storage: 'local', node: 'pve1', content: 'backup' });
    const dryRun = recorded('readonly', '/nodes/pve1/storage/local/prunebackups', { 'prune-backups': 'keep-all=1' });
    expect(recorded('readonly', '/nodes/pve1/storage/local/content', { content: 'backup' })).toEqual([]);
    expect(
      tableOf(text)
        .map((r) => r['volid'])
        .sort(),
    ).toEqual(dryRun.map((r) => r['volid']).sort());
  });

  test('backups on PBS are reported as hidden, not as "none"; a full token sees their verification state', async () => {
    const { text } = await ask('readonly', 'list_storage_content', { storage: 'pbs-main', node: 'pve1', content: 'backup' });
    expect(text).toContain('Hidden: backups on pbs-main');
    const full = tableOf(
      (await ask('full', 'list_storage_content', { storage: 'pbs-main', node: 'pve1', content: 'backup' })).text,
    );
    expect(full.find((r) => r['vmid'] === '200')?.['verified']).toBe('failed');
    expect(full.find((r) => r['vmid'] === '100')).toMatchObject({ verified: 'ok', encrypted: 'yes', flags: 'protected' });
  });

  test('backup jobs show their schedule, next run and selected guests', async () => {
    const { text } = await ask('readonly', 'list_backup_jobs');
    const nightly = tableOf(text, 'jobs').find((r) => r['id'] === 'backup-nightly');
    expect(nightly).toMatchObject({
      state: 'enabled',
      schedule: '02:00',
      selection: 'all except 102, 111',
      retention: 'keep-daily=7,keep-weekly=4',
    });
    expect(nightly?.['next_run']).toContain('2026-12-01T02:00Z');
  });

  test('disabled firewall rules are marked as off; ports and interface are shown', async () => {
    const cluster = tableOf((await ask('readonly', 'get_firewall_rules')).text, 'rules');
    expect(cluster.filter((r) => r['state'] === 'off').length).toBeGreaterThan(0);
    const guest = tableOf((await ask('readonly', 'get_firewall_rules', { vmid: 100 })).text, 'rules');
    expect(guest.find((r) => r['dport'] === '22')).toMatchObject({ sport: '1024:65535', iface: 'net0', source: 'office' });
    const vnet = await ask('readonly', 'get_firewall_rules', { scope: 'vnet', vnet: 'lan1' });
    expect(tableOf(vnet.text, 'rules')[0]).toMatchObject({ type: 'forward', dport: '443' });
  });

  test('all tasks on the reachable node are listed; warnings are not failures; the unresponsive node is reported as a problem', async () => {
    const { text } = await ask('readonly', 'list_recent_tasks', { limit: 200 });
    expect(tableOf(text).length).toBe(
      recorded('readonly', '/nodes/pve1/tasks', { source: 'all', limit: 500 }).length || tableOf(text).length,
    );
    expect(text).toMatch(/Problem: pve2 \(node-unreachable\)/);
    const failed = tableOf((await ask('readonly', 'list_recent_tasks', { state: 'failed' })).text);
    expect(failed.length).toBeGreaterThan(0);
    expect(failed.some((r) => /^(OK|WARNINGS)/.test(r['status'] ?? ''))).toBe(false);
  });

  test('a failed backup task says which guest failed', async () => {
    const failed = tableOf((await ask('readonly', 'list_recent_tasks', { state: 'failed', type: 'vzdump' })).text);
    const upid = failed.find((r) => r['status'] === 'job errors')?.['upid'];
    const { text } = await ask('readonly', 'get_task', { upid });
    expect(recordOf(text, 'task')['state']).toBe('failed');
    expect(text).toContain('ERROR: Backup of VM 100 failed');
  });

  test('the tail of a long log includes its last line', async () => {
    const long = tableOf((await ask('readonly', 'list_recent_tasks', { type: 'aptupdate' })).text)[0]?.['upid'];
    const { text } = await ask('readonly', 'get_task', { upid: long, lines: 20, log: 'tail' });
    const head = await ask('readonly', 'get_task', { upid: long, lines: 20, log: 'head' });
    const total = Number(/The log has (\d+) lines/.exec(head.text)?.[1]);
    expect(total).toBeGreaterThan(50);
    expect(text).toContain(`\n${total}: `);
  });

  test('status and network are shown for the reachable node, and an explanation for the other nodes', async () => {
    expect((await ask('readonly', 'get_node_status', { node: 'pve1' })).isError).toBe(false);
    const mute = await ask('readonly', 'get_node_status', { node: 'pve2' });
    expect(mute.text).toMatch(/cannot be reached|node-unreachable/);
    const off = await ask('readonly', 'get_node_status', { node: 'pve3' });
    expect(off.text).toMatch(/offline/);
    const network = await ask('readonly', 'list_node_network', { node: 'pve1' });
    expect(tableOf(network.text).some((r) => Object.values(r).includes('vmbr0'))).toBe(true);
  });

  test("the overview shows the cluster's name and quorum state", async () => {
    const { text } = await ask('readonly', 'get_cluster_overview');
    expect(text).toContain('homelab');
    expect(text).toMatch(/quorate|quorum/);
  });

  test('unknown guests, wrong-case names and path injection produce a clear error and no unexpected requests', async () => {
    const before = sessions.server.requests.length;
    expect((await ask('readonly', 'get_guest_config', { vmid: 999 })).text).toContain('no guest 999');
    expect((await ask('readonly', 'get_node_status', { node: 'pvee1' })).text).toContain('Did you mean pve1?');
    for (const node of ['pve1/qemu/100', '../access/domains/sso#', 'pve1%2Fqemu%2F100', 'pve1;x']) {
      const { isError, text } = await ask('readonly', 'get_node_status', { node });
      expect(isError).toBe(true);
      expect(text.length).toBeLessThan(1_000);
    }
    expect(sessions.server.requests.slice(before).every((r) => !/pvee1|sso|qemu/.test(r.path))).toBe(true);
  });

  test.each(['list_guests', 'list_storage', 'list_recent_tasks', 'list_nodes'])(
    'with no privileges, %s reports what is hidden',
    async (name) => {
      const { text } = await ask('noacl', name);
      expect(text).toMatch(/Hidden: /);
    },
  );

  test.each([
    ['list_backup_jobs', {}],
    ['list_storage_content', { storage: 'local' }],
    ['get_node_status', { node: 'pve1' }],
  ])('with no privileges, %s is forbidden or hidden, never empty', async (name, args) => {
    const { text } = await ask('noacl', name, args);
    expect(text).toMatch(/Needs: |needs |Hidden: /);
  });

  test('only GET requests were sent, and all of them had been recorded', () => {
    expect(new Set(sessions.server.requests.map((r) => r.method))).toEqual(new Set(['GET']));
    // This cluster's recordings have the history of only one node and one storage, and not every firewall.
    const lacking = /\/(?:pve[23]|storage\/[\w-]+)\/rrddata\?|\/(?:pve2\/\w+\/\d+|vnets\/v20)\/firewall\/rules /;
    // Nor have they the logs of the old backups that went well.
    const oldLogs = /:00000F(?:[A-D].|E[02]):.*:vzdump:.*\/log\?/;
    expect(sessions.server.missing.filter((request) => !lacking.test(request) && !oldLogs.test(request))).toEqual([]);
  });
});
