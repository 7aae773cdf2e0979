import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { linesOf, recordOf, tableOf } from '../support/read-answer.ts';
import { openReplaySessions, type ReplaySessions } from './replay-session.ts';

let sessions: ReplaySessions;
beforeAll(async () => {
  sessions = await openReplaySessions();
});
afterAll(() => sessions.close());
const ask: ReplaySessions['ask'] = (...what) => sessions.ask(...what);

describe('with responses recorded from a real 9.2.11 cluster', () => {
  it('HA: groups, rules, a deleted guest and unresponsive managers are shown', async () => {
    const { text } = await ask('readonly', 'get_ha_status');
    expect(text).toMatch(
      /^pve2 is not responding\. HA manages 5 guests, with 1 started\. There is no heartbeat from the master on pve1, .*ct:203 .*\n.*vm:105.*vm:7777.*\n## ha\nquorum: yes/,
    );
    expect(recordOf(text, 'ha')).toMatchObject({
      placement: 'groups (not migrated to rules yet)',
      fencing: 'standby (CRM watchdog standby)',
    });
    expect(tableOf(text, 'resources').map((r) => [r['sid'], r['state'], r['requested']])).toEqual([
      ['vm:105', 'fence', 'started'],
      ['ct:203', 'error', 'started'],
      ['vm:7777', 'not found', 'disabled'],
      ['vm:100', 'started', 'started'],
      ['vm:101', 'stopped', 'stopped'],
    ]);
    // The manager's status text omits the node and the time, which are in separate columns.
    expect(tableOf(text, 'managers')[1]).toMatchObject({
      role: 'lrm',
      node: 'pve1',
      status: 'old timestamp - dead?, watchdog standby',
    });
    expect(
      tableOf(text, 'rules')
        .filter((r) => r['problem'] !== '')
        .map((r) => r['rule']),
    ).toEqual(['ha-group-prefer-pve1', 'web-on-pve1']);
  });

  it("replication: jobs are listed even if their source isn't configured or doesn't respond", async () => {
    const { text } = await ask('readonly', 'list_replication');
    expect(tableOf(text).map((r) => [r['job'], r['source'], r['state']])).toEqual([
      ['100-0', 'pve1', 'failing'],
      ['104-0', 'pve2', 'unknown'],
      ['101-0', 'pve1', 'disabled'],
    ]);
    expect(text).toContain('Problem: pve2 (node-unreachable)');
  });

  it('metrics: periods without data are gaps, and container pressure values arrive as strings', async () => {
    const node = await ask('readonly', 'get_metrics', { node: 'pve1', timeframe: 'hour' });
    expect(node.text).toMatch(
      /^[^\n]*node pve1 over the past 13 min, [^\n]*\. The measurements have a gap of 3 min\..*11 samples at 1 min intervals/s,
    );
    expect(tableOf(node.text, 'percentages')[0]?.['spark']).toContain('···');
    const guest = await ask('readonly', 'get_metrics', { vmid: 200, timeframe: 'hour', series: 'all' });
    expect(tableOf(guest.text, 'percentages').find((r) => r['series'] === 'pressureiosome')).toMatchObject({ max: '1.3%' });
    const all = await ask('readonly', 'get_metrics', { node: 'pve1', timeframe: 'hour', series: 'all' });
    expect(linesOf(all.text, 'Note')).toMatchInlineSnapshot(`[]`);
    expect(linesOf(guest.text, 'Note')).toMatchInlineSnapshot(`
      [
        "A container's disk I/O on ZFS isn't counted, so a low figure proves nothing.",
      ]
    `);
    expect((await ask('readonly', 'get_metrics', { vmid: 201, timeframe: 'hour' })).text).toContain(
      'Nothing was recorded for guest 201 (tmpl-alpine) on pve1 over the past 6 min',
    );
    expect((await ask('readonly', 'get_metrics', { storage: 'local', timeframe: 'hour', node: 'pve1' })).text).toContain(
      'used\t',
    );
    expect((await ask('noacl', 'get_metrics', { node: 'pve1', timeframe: 'hour' })).text).toContain('Sys.Audit on /nodes/pve1');
  });

  it('Ceph: OSDs without a host and pools without most settings are listed', async () => {
    const { text } = await ask('readonly', 'get_ceph_status');
    expect(text).toMatch(/^Ceph's status is HEALTH_WARN\. Ceph has OSDs down.*osds: 3 \(2 up.*full: 1\.1%/s);
    expect(tableOf(text, 'pools').map((r) => r['pool'])).toEqual(['vm-pool', '.mgr']);
    const osds = await ask('readonly', 'list_ceph_osds');
    expect(tableOf(osds.text).map((r) => [r['osd'], r['status']])).toEqual([
      ['osd.2', 'down, in'],
      ['osd.0', 'up, in'],
      ['osd.1', 'up, in'],
    ]);
  });

  it('SDN: pending objects are listed, without their tokens', async () => {
    const { text, stats } = await ask('readonly', 'get_sdn', { sections: ['zones', 'vnets', 'ipams', 'dns'] });
    expect(tableOf(text, 'zones').map((r) => [r['zone'], r['type'], r['pending']])).toEqual([
      ['ev', 'evpn', 'new'],
      ['localz', 'simple', 'changed'],
      ['vl', 'vlan', 'changed'],
      ['vx', 'vxlan', 'new'],
    ]);
    expect(tableOf(text, 'vnets').find((r) => r['vnet'] === 'lan1')?.['changes']).toBe('alias: unset -> internal LAN');
    expect(stats.redacted).toBe(3);
    expect((await ask('noacl', 'get_sdn', { sections: ['zones'] })).text).toContain(
      'Hidden: SDN objects: needs SDN.Audit on /sdn',
    );
  });

  it('logs: garbled umlauts in the cluster log are repaired, and an auditor is told which privilege is missing', async () => {
    const { text } = await ask('full', 'get_node_log', { source: 'cluster' });
    expect(text).toContain('starting task with Umlaut ü');
    expect(text).toContain('end task failed: – boom');
    expect((await ask('readonly', 'get_node_log', { node: 'pve1' })).text).toContain('Sys.Syslog on /nodes/pve1');
  });
});
