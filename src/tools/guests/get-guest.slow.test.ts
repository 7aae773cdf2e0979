import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { synchroniseClocks, worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { headlineOf, recordOf, tableOf } from '../../../test/support/read-answer.ts';
import { openTasks } from '../../pve/tasks/read-guest-tasks.ts';
import { parseTasks } from '../../pve/tasks/read-tasks.ts';

const NO_SNAPSHOTS = 'no snapshots';

describe('get_guest', () => {
  let h: Harness;
  /** On this release, an auditor can list backups. */
  let older: Harness;
  beforeAll(async () => {
    // Otherwise cached responses would expire on a slow machine, and add to the counts of requests.
    h = await openHarness({ frozenClock: true });
    older = await openHarness({ frozenClock: true, release: '9.2.11' });
  });
  afterAll(() => Promise.all([h.close(), older.close()]));

  test('every guest gets a whole first line, at most 6,000 characters, and a bounded number of requests', async () => {
    const { guests } = worldOf(h.demo);
    for (const { vmid } of guests.values()) {
      const { text, stats } = await h.call('get_guest', { vmid });
      // Nearly all of the demo's guests rest on something that is broken, so the others' configurations are read too.
      expect(stats.requests, `requests for ${vmid}`).toBeLessThanOrEqual(73 + guests.size);
      expect(text.length, `characters for ${vmid}`).toBeLessThanOrEqual(6_000);
      expect(headlineOf(text).length, `first line of ${vmid}`).toBeLessThanOrEqual(240);
      expect(headlineOf(text)).not.toMatch(/…$/);
      for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
    }
  });

  test('several guests get a line and a row each, and an unknown one does not affect the others', async () => {
    onTestFinished(synchroniseClocks(h.demo));
    const { text, isError } = await h.call('get_guest', { vmid: [203, '106', 999] });
    expect(isError).toBe(false);
    expect(text.split('\n')[0]).toContain('2 of 3 guests: 1 running with a problem (203) and 1 stopped with a problem (106).');
    expect(text).toMatch(/^pihole \(CT 203\) on pve1 is running\. /m);
    expect(tableOf(text, 'guest_details')[0]?.['addresses']).toContain('10.20.0.53/24');
    expect(text).toMatch(/^broken \(VM 106\) on pve1 is stopped/m);
    expect(tableOf(text, 'guest_details').map((row) => [row['vmid'], row['root_disk']])).toEqual([
      ['203', '94%'],
      ['106', ''],
    ]);
    expect(text).toContain('guest 999 (not-found): There is no guest 999');
    expect(text.length).toBeLessThan(1_700);
    const parts = (await h.call('get_guest', { vmid: [203, 106], sections: ['disks'] })).text;
    expect(tableOf(parts, 'disks').map((row) => [row['vmid'], row['key']])).toEqual([
      ['203', 'rootfs'],
      ['106', 'scsi0'],
    ]);
  });

  test("explains in the first line why a guest can't start", async () => {
    const first = async (harness: Harness, vmid: number) => (await harness.call('get_guest', { vmid })).text.split('\n')[0];
    expect(await first(h, 106)).toContain("stopped. It can't start: scsi0 is on nosuchstore, which is not defined");
    expect(await first(h, 110)).toContain("stopped. It can't start: locked (backup)");
    // An auditor can't list disk images, so the reason has to come from the log of the last start attempt.
    expect(await first(h, 107)).toMatch(/Its last start failed 2 d ago \(.*Could not open: No such file or directory\)\./);
    expect(await first(h, 108)).toMatchInlineSnapshot(
      `"büro-srv-ñ (VM 108) on pve1 is stopped. Its disk move failed 1.2 d ago: received interrupt."`,
    );
    expect(await first(h, 108)).not.toContain("It can't start");
    const full = h.as('full');
    expect(await first(full, 107)).toContain("It can't start: scsi0 local:107/vm-107-disk-0.qcow2 does not exist");
  });

  test('reports a device that another running guest uses, and a missing ISO image', async () => {
    const own = await openHarness();
    const config = worldOf(own.demo).guests.get(108)?.detail.config;
    if (config === undefined) throw new Error('no guest 108');
    Object.assign(config, { hostpci0: '01:00,pcie=1', ide2: 'local:iso/gone.iso,media=cdrom' });
    const { text } = await own.call('get_guest', { vmid: 108 });
    await own.close();
    expect(text.split('\n')[0]).toContain(
      "It can't start: ide2 local:iso/gone.iso does not exist, hostpci0 (01:00) is in use by 101",
    );
  });

  test('recognises that device if its address follows host=', async () => {
    const own = await openHarness();
    Object.assign(worldOf(own.demo).guests.get(108).detail.config, { hostpci0: 'host=01:00,pcie=1' });
    const { text } = await own.call('get_guest', { vmid: 108 });
    await own.close();
    expect(text.split('\n')[0]).toContain('hostpci0 (01:00) is in use by 101');
  });

  test('shows web-01 correctly in every section', async () => {
    const world = worldOf(older.demo);
    const guest = world.guests.get(100);
    const facts = guest?.detail.agent.kind === 'answers' ? guest.detail.agent.facts : undefined;
    const { text } = await older.call('get_guest', { name: 'web-01' });
    expect(headlineOf(text)).toContain('web-01 (VM 100) on pve1 is running. A disk of VM 100 is on an unavailable storage');
    expect(headlineOf(text)).toMatchInlineSnapshot(
      `"web-01 (VM 100) on pve1 is running. A disk of VM 100 is on an unavailable storage: scsi1 is on nas-media, which is not reachable."`,
    );
    expect(recordOf(text, 'guest')).toMatchObject({
      cpus: String(guest?.cpus),
      memory: '4 GiB',
      agent: 'responding',
      os: facts?.osinfo['pretty-name'],
      kernel: facts?.osinfo['kernel-release'],
      ha: 'started',
      pool: 'prod',
      tags: 'prod, web, übung',
    });
    expect(tableOf(text, 'disks').map((d) => d['key'])).toEqual(['scsi0', 'scsi1', 'scsi2', 'ide2', 'ide3', 'unused0']);
    expect(tableOf(text, 'filesystems').map((f) => f['mount'])[0]).toBe('/');
    expect(tableOf(text, 'nics').map((n) => [n['nic'], n['vlan'], n['firewall']])).toEqual([
      ['net0', '20', 'yes'],
      ['net1', '', 'no'],
    ]);
    expect(tableOf(text, 'addresses').map((a) => a['address'])).toEqual(['192.0.2.10/24', '2001:db8:2::10/64', '172.17.0.1/16']);
    expect((await older.call('get_guest', { vmid: 100, sections: ['snapshots'] })).text.split('\n')[0]).toContain(NO_SNAPSHOTS);
    expect(tableOf(text, 'pending').map((p) => p['key'])).toEqual([...(guest?.detail.changes.keys() ?? [])].sort());
    expect(recordOf(text, 'firewall')).toMatchObject({ filtered_nics: 'net0', state: expect.stringContaining('off for net1') });

    for (const row of tableOf(text, 'backups')) {
      const all = world.backups(row['storage'] ?? '', 'pve1').filter((b) => b.vmid === 100);
      expect(Number(row['backups'])).toBe(all.length);
      const newest = new Date(Math.max(...all.map((b) => b.ctime)) * 1000).toISOString().slice(0, 16);
      expect(row['newest']).toContain(newest);
    }
    expect(tableOf(text, 'backups')[0]).toMatchObject({ storage: 'pbs-main', protected: '1' });

    // Successful tasks are shown only on request.
    const tasks = (world.tasks.get('pve1') ?? []).filter((t) => t.id === '100');
    expect(tableOf(text, 'notable_tasks').map((row) => row['state'])).toEqual(['warning']);
    const shown = tableOf((await older.call('get_guest', { vmid: 100, sections: ['tasks'] })).text);
    expect(shown.length).toBe(Math.min(8, tasks.length));
    for (const row of shown) expect(tasks.map((t) => t.type)).toContain(row['type']);
  });

  test('sections= shows only the chosen sections, in more detail', async () => {
    const { text } = await h.call('get_guest', { vmid: 100, sections: ['agent', 'backups'] });
    expect(text).toContain('## users');
    expect(recordOf(text, 'guest')).toMatchObject({ host_name: 'web-01.demo.example', timezone: expect.stringContaining('UTC') });
    for (const title of ['## disks', '## tasks', '## nics', '## snapshots']) expect(text).not.toContain(title);
    // Other nodes' local storages are searched too.
    expect(h.demo.requests.some((r) => r.path === '/nodes/pve2/storage/local/prunebackups' && r.query['vmid'] === '100')).toBe(
      true,
    );
    const tasks = await h.call('get_guest', { vmid: 100, sections: 'tasks' });
    expect(tasks.text).not.toContain('## disks');
    expect(await h.call('get_guest', { vmid: 100, sections: ['nope'] })).toMatchObject({
      isError: true,
      errorKind: 'bad-argument',
    });
  });

  test('sections=agent also shows the clock and the CPUs', async () => {
    const { text, stats } = await h.call('get_guest', { vmid: 100, sections: ['agent'] });
    const { cpus } = worldOf(h.demo).guests.get(100) ?? {};
    expect(recordOf(text, 'guest')).toMatchObject({ clock_offset_from_api_node: '0 s', cpus_online: `${cpus} of ${cpus}` });
    // The running tasks and the replication jobs are read too, to see that neither is using the agent.
    expect(stats.requests).toBeLessThanOrEqual(12);
  });

  test('sections=snapshots says whether snapshots and clones are possible', async () => {
    const asked = await h.call('get_guest', { vmid: 200, sections: ['snapshots'] });
    expect(recordOf(asked.text, 'capabilities')).toMatchObject({
      can_snapshot: 'yes',
      can_clone_linked: 'no',
      can_clone_full: 'yes',
    });
    expect((await h.call('get_guest', { vmid: 200 })).text).not.toContain('## capabilities');
    const off = h.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/lxc/200/feature' });
    try {
      const failed = await h.call('get_guest', { vmid: 200, sections: ['snapshots'] });
      expect(failed.text).toMatch(/^Problem: guest 200/m);
      expect(failed.text).not.toContain('snapshot: no');
    } finally {
      off();
    }
  });

  test('sections=cloudinit shows the generated addresses, and no user secrets', async () => {
    const { text, isError } = await h.call('get_guest', { vmid: 100, sections: ['cloudinit'] });
    expect(isError).toBe(false);
    expect(text).toContain("address: '192.0.2.10'");
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
    expect(h.demo.requests.some((r) => r.path.endsWith('/cloudinit/dump') && r.query['type'] !== 'network')).toBe(false);
    const without = await h.call('get_guest', { vmid: 200, sections: ['cloudinit'] });
    expect(without.text).not.toContain('version: 1');
  });

  test('the last backup is the last good one, as in check_backup_coverage', async () => {
    const coverage = tableOf((await callAs(h.demo, 'full', 'check_backup_coverage', { vmid: 220 })).text)[0];
    const { text } = await callAs(h.demo, 'full', 'get_guest', { vmid: 220 });
    const [newest] = tableOf(text, 'backups');
    expect([newest?.['newest'], newest?.['storage']]).toEqual([coverage?.['last_backup'], coverage?.['backup_storage']]);
    const flawed = tableOf(text, 'findings').find(({ id }) => id === 'PVE-B11');
    expect(flawed?.['evidence']).toContain('only 161 bytes (backup-dir');
  });

  test('size and verification of backups are shown with the privilege', async () => {
    const { text } = await callAs(h.demo, 'logs', 'get_guest', { vmid: 101, sections: ['backups'] });
    const row = tableOf(text).find((r) => r['storage'] === 'pbs-main');
    expect(row?.['newest_size']).toMatch(/GiB$/);
    expect(row?.['verified']).toBe('none');
  });

  test('a guest on an offline node: shows its backups on shared storages, and never "none" for the rest', async () => {
    const before = older.demo.requests.length;
    const { text, isError } = await older.call('get_guest', { vmid: 130 });
    expect(isError).toBe(false);
    expect(text.split('\n')[0]).toContain('is unknown, because pve3 is offline. HA ');
    expect(tableOf(text, 'backups')).not.toEqual([]);
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(text).toContain('Problem: pve3/local (node-unreachable)');
    expect(text).not.toContain(NO_SNAPSHOTS);
    // The entry node answers for histories itself.
    const relayed = older.demo.requests.slice(before).filter(({ path }) => !path.endsWith('/rrddata'));
    expect(relayed.some((r) => r.path.startsWith('/nodes/pve3'))).toBe(false);
  });

  test('the first line says how many storages were not searched for backups', async () => {
    const { text } = await h.call('get_guest', { vmid: 104, sections: ['backups'] });
    expect(text.split('\n')[0]).toMatch(
      /\. Its newest backup in the task logs is [\d.]+ \w+ old, on [\w-]+; 2 storages not checked for newer backups/,
    );
  });

  test("an agent that the token can't query is shown as enabled, not as unresponsive", async () => {
    // On 8.4, querying the guest agent requires VM.Monitor, which an auditor lacks.
    const old = await openHarness({ release: '8.4' });
    const { text } = await old.call('get_guest', { vmid: 100 });
    await old.close();
    expect(recordOf(text, 'guest')['agent']).toBe('enabled');
  });

  test('"no backup" refers only to the storages that were searched', async () => {
    const world = worldOf(older.demo);
    expect(world.storages.some((s) => world.backups(s.storage, 'pve1').some((b) => b.vmid === 102))).toBe(false);
    const { text } = await older.call('get_guest', { vmid: 102 });
    expect(text).toMatch(/^Problem: storage pbs-offsite/m);
    expect(text).toMatch(/^Not checked\b.*other nodes' local storages/m);
    const thorough = await older.call('get_guest', { vmid: 102, sections: ['backups'] });
    expect(headlineOf(thorough.text)).toMatch(/No backup was found on the \d storages checked, but not all storages were read/);
    expect(thorough.text).toContain('local (pve2)');
    const scoped = await openHarness({ demo: older.demo, role: 'scoped' });
    try {
      for (const vmid of [105, 200]) {
        const short = await scoped.call('get_guest', { vmid });
        expect(short.text).not.toContain('It has no backup');
        expect(short.text).toMatch(/^Hidden: storages: needs Datastore\.Audit on \/storage/m);
      }
      const seen = await scoped.call('get_guest', { vmid: 105, sections: ['backups'] });
      expect(headlineOf(seen.text)).toContain('No backup was found on local (pve1) or local (pve2)');
      expect(seen.text).toMatch(/^Hidden: storages: needs Datastore\.Audit on \/storage/m);
    } finally {
      await scoped.close();
    }
  });

  test('stuck snapshots and failing replication are findings, and a failed task is in the first line', async () => {
    const idsIn = (text: string) => tableOf(text, 'findings').map(({ id }) => id);
    expect(idsIn((await h.call('get_guest', { vmid: 109 })).text)).toContain('PVE-G13');
    const replicated = await h.call('get_guest', { vmid: 112 });
    expect(idsIn(replicated.text)).toContain('PVE-R01');
    expect(tableOf(replicated.text, 'replication')).toMatchObject([
      { job: '112-0', target: 'pve2', state: 'failing', failures: '4' },
    ]);
    const failed = await h.call('get_guest', { vmid: 103 });
    expect(failed.text.split('\n')[0]).toMatch(/\. Its clone failed [\d.]+ \w+ ago: \S/);
    expect(tableOf(failed.text, 'notable_tasks')[0]).toMatchObject({
      state: 'failed',
      upid: expect.stringContaining('UPID:pve1:'),
    });
  });

  test("a container whose configuration can't be read has one problem, and still shows its addresses", async () => {
    const { text } = await h.call('get_guest', { vmid: 200 });
    expect(text.match(/^Hidden: .* on \/vms\/200/gm)?.length).toBe(1);
    expect(tableOf(text, 'addresses').length).toBe(2);
    expect(recordOf(text, 'firewall')['state']).toContain('per-interface setting unknown');
    expect(text).not.toContain('## disks');
  });

  test('an unresponsive agent is queried only once, and the other sections are still shown', async () => {
    const before = h.demo.requests.length;
    const { text } = await h.call('get_guest', { vmid: 122 });
    expect(h.demo.requests.slice(before).filter((r) => r.path.includes('/agent/')).length).toBe(1);
    expect(recordOf(text, 'guest')).toMatchObject({ agent: 'not responding', os: 'win11 (Windows 11/2022/2025)' });
    expect(tableOf(text, 'disks').length).toBe(3);
  });

  test('an old agent that does not support one command still provides the other data', async () => {
    const { text } = await h.call('get_guest', { vmid: 111 });
    expect(recordOf(text, 'guest')['os']).toContain('Windows');
    expect(text).toMatch(/^Problem: guest 111 .*guest-network-get-interfaces/m);
  });

  test.each([
    ['/nodes/pve1/qemu/100/snapshot', '## backups'],
    ['/nodes/pve1/qemu/100/firewall', '## notable_tasks'],
    ['/nodes/pve1/tasks', '## disks'],
    ['/nodes/pve1/replication', '## addresses'],
    ['/nodes/pve1/storage/pbs-main', 'nas-backup'],
    ['/nodes/pve1/qemu/100/agent', '## nics'],
    ['/nodes/pve1/qemu/100/pending', '## notable_tasks'],
  ])('if %s fails, only that part is missing', async (match, kept) => {
    const off = h.demo.faults.add({ kind: 'status-500', match });
    try {
      const { text, isError } = await h.call('get_guest', { vmid: 100 });
      expect(isError).toBe(false);
      expect(text).toMatch(/^Problem: (?!pve1\/pbs-offsite)/m);
      expect(text).toContain(kept);
      if (match.endsWith('snapshot')) expect(text).not.toContain(NO_SNAPSHOTS);
    } finally {
      off();
    }
  });

  test('if the node hangs, falls back to cluster-level data', async () => {
    const fresh = await openHarness({ demo: older.demo, cluster: { timeoutMs: 1_000 } });
    const off = older.demo.faults.add({ kind: 'hang', match: '/nodes/pve1/' });
    try {
      const { text, isError } = await fresh.call('get_guest', { vmid: 100 });
      expect(isError).toBe(false);
      for (const line of ['memory: 4 GiB', 'ha: started']) expect(text.split('\n')).toContain(line);
      expect(text).toMatch(/^Problem: .*\(timeout\)/m);
      expect(text).not.toContain(NO_SNAPSHOTS);
      expect(headlineOf(text)).toContain('on pve1 is running');
      expect(tableOf(text, 'backups')).not.toEqual([]);
    } finally {
      off();
      await fresh.close();
    }
  });

  test('reports tasks as hidden if the token lacks Sys.Audit on the node', async () => {
    try {
      const { text } = await callAs(h.demo, 'scoped', 'get_guest', { vmid: 100 });
      expect(text).toMatch(/^Hidden: other users' tasks: needs Sys\.Audit on \/nodes, \/nodes\/pve1/m);
    } finally {
    }
  });

  test('a hidden guest is an error, and a misspelt name gets a suggestion', async () => {
    try {
      expect(await callAs(h.demo, 'noacl', 'get_guest', { vmid: 100 })).toMatchObject({ isError: true, errorKind: 'forbidden' });
    } finally {
    }
    expect((await h.call('get_guest', { name: 'web-1' })).text).toContain('Did you mean web-01?');
  });

  test('structured output includes the operating system', async () => {
    const { structured } = await h.call('get_guest', { vmid: 100 }, { form: 'structured' });
    expect(JSON.stringify(structured)).toContain('Debian GNU/Linux 13');
  });
});

test('a failed task is listed until a later task of the same type succeeds', () => {
  const open = (...tasks: [type: string, status: string | undefined][]) =>
    // Newest first.
    openTasks(
      parseTasks(
        tasks.map(([type, status], i) => ({
          upid: String(i),
          node: 'pve1',
          type,
          status,
          starttime: 1_000 - i,
          endtime: status && 1_001,
        })),
      ),
    ).map(({ upid }) => Number(upid));
  expect(open(['vzdump', 'OK'], ['vzdump', 'job errors'])).toEqual([]);
  expect(open(['vzdump', 'job errors'], ['vzdump', 'OK'])).toEqual([0]);
  expect(open(['qmstart', 'OK'], ['vzdump', 'job errors'])).toEqual([1]);
  expect(open(['vzdump', 'WARNINGS: 1'], ['vzdump', 'job errors'])).toEqual([0]);
  expect(open(['qmstart', 'OK'], ['qmstart', undefined])).toEqual([1]);
});

test('a storage that fails to list the disks of a stopped guest is reported', async () => {
  const h = await openHarness({ role: 'full' });
  h.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/storage/local-lvm/content' });
  expect((await h.call('get_guest', { vmid: 117 })).text).toMatch(/^Problem: pve1\/local-lvm/m);
  await h.close();
});
