import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { RECORDED_ROLES } from '../../recorded/recording-set.ts';
import { openReplaySessions, type ReplaySessions } from '../../recorded/replay-session.ts';
import { recordOf, tableOf } from '../../support/read-answer.ts';

const TOOLS = ['get_guest_config', 'get_guest_status', 'list_snapshots', 'get_guest_network'];
const VMIDS = [100, 101, 102, 103, 104, 105, 110, 111, 112, 200, 201, 202, 203, 999];

describe('guest tools with responses recorded from a real API', () => {
  let sessions: ReplaySessions;
  beforeAll(async () => {
    sessions = await openReplaySessions();
  });
  afterAll(() => sessions.close());
  const ask: ReplaySessions['ask'] = (...what) => sessions.ask(...what);

  test.each(RECORDED_ROLES)('as %s, every guest gets an answer or a known error, and no secret is shown', async (role) => {
    for (const tool of TOOLS) {
      for (const vmid of VMIDS) {
        const { text, errorKind } = await ask(role, tool, { vmid });
        expect(['node-unreachable', 'not-found', 'forbidden', undefined], `${tool} ${vmid}: ${text}`).toContain(errorKind);
      }
    }
    // The only unrecorded response is container 200's running configuration for the `full` token.
    expect(sessions.server.missing.filter((what) => what !== 'GET /nodes/pve1/lxc/200/config?current=1 as full')).toEqual([]);
  });

  test('shows the configuration and addresses of VM 100', async () => {
    const { text } = await ask('readonly', 'get_guest_config', { vmid: 100 });
    expect(recordOf(text, 'config')).toMatchObject({ cpus: '8', memory: '8 GiB', cpu_limit: '2.5', agent: 'yes' });
    expect(tableOf(text, 'pending').map((p) => p['key'])).toEqual(['cores', 'memory', 'net1', 'searchdomain']);
    const network = await ask('readonly', 'get_guest_network', { vmid: 100 });
    expect(tableOf(network.text, 'addresses').map((a) => [a['address'], a['source']])).toEqual([
      ['192.0.2.10/24', 'agent'],
      ['2001:db8::10/64', 'config'],
    ]);
  });

  test('shows two snapshots of VM 101, one of them stuck', async () => {
    const { text } = await ask('readonly', 'list_snapshots', { vmid: 101 });
    expect(text.split('\n')[0]).toContain('2 snapshots');
    expect(text.split('\n')[0]).toContain('1 unfinished ("initial" in the prepare state)');
    const old = await ask('readonly', 'get_guest_config', { vmid: 101, snapshot: 'before-upgrade' });
    expect(recordOf(old.text, 'config')).toMatchObject({ cpus: '8', memory: '32 GiB' });
  });

  test('the auditor can read the addresses of container 200, but not its configuration', async () => {
    const { text } = await ask('readonly', 'get_guest_config', { vmid: 200 });
    expect(text).toContain('a Proxmox VE bug');
    const network = await ask('readonly', 'get_guest_network', { vmid: 200 });
    expect(tableOf(network.text).map((a) => a['address'])).toEqual(['192.0.2.2/24', 'fd00::2/64']);
  });

  test('reports both an offline node and an unresponsive node that is listed as online', async () => {
    const online = await ask('readonly', 'get_guest_status', { vmid: 104 });
    expect(online.text).toContain('running according to the cluster');
    expect((await ask('readonly', 'get_guest_status', { vmid: 105 })).text).toContain('Problem: pve3 (node-unreachable)');
    expect(await ask('readonly', 'get_guest_config', { vmid: 104 })).toMatchObject({
      isError: true,
      errorKind: 'node-unreachable',
    });
  });
});
