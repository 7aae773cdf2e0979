/** get_guest shows a guest's past and what it stands on, and stays short and cheap while all is well. */

import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { killLines } from 'fake-proxmox/world/journal-events.ts';
import { afterAll, afterEach, expect, test } from 'vitest';
import { z } from 'zod';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { headlineOf, linesOf, recordOf, sectionsOf, tableOf } from '../../support/read-answer.ts';

const h = await openHarness({ frozenClock: true, coarseHistory: true });
const withJournal = h.as('logs');
const undo: (() => void)[] = [];
function reset(): void {
  for (const step of undo.splice(0)) step();
  for (const { session } of [h, withJournal]) session.clearCache();
}
afterEach(reset);
afterAll(() => h.close());

/** On pve1: a running VM, a running container and a stopped VM. */
const [VM, CT, OFF] = [104, 203, 108];
const DISK = 'ceph-rbd:vm-104-disk-0,size=8G';
const HEALTHY_VM = {
  ostype: 'l26',
  onboot: 1,
  scsihw: 'virtio-scsi-single',
  scsi0: DISK,
  net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0',
};

/** @param data gets the body that the cluster would have sent */
function serve(match: RegExp, data: (usual: string) => unknown): void {
  undo.push(
    h.demo.faults.add({
      kind: 'changed',
      match,
      change: ({ body }) => ({ status: 200, body: JSON.stringify({ data: data(String(body)) }) }),
    }),
  );
}

/** Gives a guest this configuration, and no history or replication. */
function configure(vmid: number, { lxc, ...values }: Record<string, unknown>): void {
  serve(new RegExp(`/${vmid}/config`), () => ({ ...values, lxc }));
  serve(new RegExp(`/${vmid}/pending`), () => Object.entries(values).map(([key, value]) => ({ key, value })));
  serve(/\/rrddata|\/replication$/, () => []);
}

/** Serves a guest's only tasks, each as [node, type, seconds ago, status]. */
function giveTasks(vmid: number, ...tasks: (readonly [string, string, number, string])[]): void {
  const rows = tasks.map(([node, type, ago, status]) => {
    const starttime = Math.floor(h.demo.now() / 1000) - ago;
    const upid = `UPID:${node}:00001234:00ABCDEF:${starttime.toString(16).toUpperCase()}:${type}:${vmid}:ann@pve:`;
    return { upid, node, starttime, endtime: starttime + 5, status };
  });
  serve(/\/cluster\/tasks$/, () => []);
  serve(/00ABCDEF.*\/log/, () => []);
  for (const node of ['pve1', 'pve2']) serve(new RegExp(`/${node}/tasks$`), () => rows.filter((row) => row.node === node));
}

function giveUptime(vmid: number, uptime: number, hastate?: string): void {
  const rowsOf = (usual: string) => z.object({ data: z.array(z.looseObject({})) }).parse(JSON.parse(usual)).data;
  serve(/\/cluster\/resources/, (usual) =>
    rowsOf(usual).map((row) => (row['vmid'] === vmid ? { ...row, uptime, ...(hastate && { hastate }) } : row)),
  );
  serve(new RegExp(`/${vmid}/status/current`), (usual) => ({ ...JSON.parse(usual).data, uptime }));
}

/** The first line and the notes, which between them have each event once. */
function eventsIn(text: string): string {
  return [headlineOf(text), ...linesOf(text, 'Note')].join('\n');
}

async function textOf(vmid: number | number[], by: Harness = h): Promise<string> {
  return (await by.call('get_guest', { vmid })).text;
}

function toolsNext(text: string): string[] {
  return linesOf(text, 'Next').flatMap((line) => line.match(/\b(?:get|check|list)_\w+/g) ?? []);
}

test.each([
  ['VM quit/powerdown failed - got timeout', 1, ['on']],
  ['VM quit/powerdown failed - got timeout', 0, ['off']],
  ['VM is locked (backup)', 1, []],
])('whether a shutdown that ends in "%s" is explained by agent=%i', async (status, agent, options) => {
  configure(VM, { ...HEALTHY_VM, agent });
  giveTasks(VM, ['pve1', 'qmshutdown', HOUR, status]);
  const text = await textOf(VM);
  expect(text.match(/(?<=agent option )\w+/g) ?? []).toEqual(options);
});

test("a guest in HA's error state leads with its failed start, not with the request that HA then refused", async () => {
  configure(OFF, HEALTHY_VM);
  giveUptime(OFF, 0, 'error');
  giveTasks(OFF, ['pve1', 'hastart', HOUR, 'the request was refused'], ['pve1', 'qmstart', 2 * HOUR, 'the start broke']);
  const text = await textOf(OFF);
  expect(headlineOf(text)).toContain('the start broke');
});

test('a container that has been rebooting itself for days says so', async () => {
  const line = `systemd[1]: Started PVE LXC Container: ${CT}.`;
  const starts = Array.from({ length: 100 }, (_, at): JournalRow => [(100 - at) * HOUR - 600, line, 6]);
  giveJournal(worldOf(h.demo), 'pve1', starts);
  expect(eventsIn(await textOf(CT, withJournal))).toContain('24 times');

  reset();
  giveTasks(CT, ['pve1', 'vzdestroy', HOUR, 'OK']);
  expect(eventsIn(await textOf(CT, withJournal)), 'the starts of an earlier guest with its id').not.toContain('times');
});

test.each([
  ['has run for weeks', 20 * DAY, 'qmsnapshot', undefined, 0],
  ['is managed by HA', 20 * DAY, 'qmsnapshot', 'started', 1],
  ['failed to move', 20 * DAY, 'qmigrate', undefined, 1],
  ['was started lately', HOUR, 'qmsnapshot', undefined, 1],
])("whether the cluster's tasks are read for a guest that %s", async (_, uptime, type, haState, requests) => {
  giveUptime(VM, uptime, haState);
  giveTasks(VM, ['pve1', type, DAY, 'interrupted'], ['pve1', 'vzdump', 30 * DAY, 'OK']);
  const from = h.demo.requests.length;
  await h.call('get_guest', { vmid: VM, sections: ['tasks'] });
  expect(h.demo.requests.slice(from).filter(({ path }) => path === '/cluster/tasks')).toHaveLength(requests);
});

test('a bridge that is missing is a finding', async () => {
  configure(VM, { ...HEALTHY_VM, net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr77' });
  expect(tableOf(await textOf(VM), 'findings')).toContainEqual(expect.objectContaining({ id: 'PVE-G22' }));
});

test("a container shows its raw lines and its node's name servers", async () => {
  configure(CT, {
    net0: 'name=eth0,bridge=vmbr0',
    lxc: [
      ['lxc.cap.drop', ''],
      ['lxc.hook.pre-start', '/opt/load'],
    ],
  });
  serve(/\/pve1\/dns/, () => ({ dns1: '100.100.100.100', search: 'lan' }));
  const text = await textOf(CT);
  expect(recordOf(text, 'options')['lxc']).toBe('lxc.hook.pre-start=/opt/load, lxc.cap.drop=');
  expect(recordOf(text, 'guest')['defaults']).toContain('nameserver=100.100.100.100');
});

test('ip6=dhcp without an address is noted only on the day of a start', async () => {
  const notesAfter = async (uptime: number): Promise<string> => {
    reset();
    configure(CT, { net0: 'name=eth0,bridge=vmbr0,ip6=dhcp' });
    serve(/\/interfaces/, () => [{ name: 'eth0' }]);
    giveUptime(CT, uptime);
    return linesOf(await textOf(CT), 'Note').join();
  };
  expect(await notesAfter(HOUR)).toContain('DHCPv6');
  expect(await notesAfter(2 * DAY)).not.toContain('DHCPv6');
});

test('an address that a container should have, but lacks, is noted', async () => {
  configure(CT, { net0: 'name=eth0,bridge=vmbr0,ip=dhcp', net1: 'name=eth1,bridge=vmbr0,ip=192.0.2.9/24' });
  serve(/\/interfaces/, () => [{ name: 'eth0' }, { name: 'eth1' }]);
  expect(linesOf(await textOf(CT), 'Note').flatMap((note) => note.match(/net\d/g) ?? [])).toEqual(['net1', 'net0']);
});

test("a clock is shown only if it's wrong", async () => {
  for (const ahead of [0, HOUR]) {
    reset();
    serve(/\/agent\/get-time/, () => ({ result: (h.demo.now() + 1000 * ahead) * 1e6 }));
    expect(recordOf(await textOf(124), 'guest')['clock_offset_from_api_node']).toBe(ahead === 0 ? undefined : '1 h');
  }
});

test("a failed task on the node that it came from is shown, unless it was an earlier guest's", async () => {
  configure(OFF, HEALTHY_VM);
  const moved = [
    ['pve2', 'qmigrate', DAY, 'OK'],
    ['pve2', 'resize', 2 * DAY, 'no space left'],
  ] as const;
  giveTasks(OFF, ...moved, ['pve2', 'qmdestroy', 3 * DAY, 'OK'], ['pve2', 'qmmove', 4 * DAY, 'interrupted']);
  expect(tableOf(await textOf(OFF), 'notable_tasks')).toMatchObject([{ type: 'resize', node: 'pve2' }]);
});

test('a kill by the host is the cause, and without the journal the next step is the timeline', async () => {
  configure(OFF, HEALTHY_VM);
  giveTasks(OFF, ['pve1', 'qmstart', DAY / 2, 'OK']);
  const rows = killLines(OFF).map(([ago, line, priority]) => [ago + HOUR, line, priority] as const);
  giveJournal(worldOf(h.demo), 'pve1', rows);
  const text = await textOf(OFF, withJournal);
  expect(headlineOf(text)).toContain('out of memory');
  expect(tableOf(text, 'journal')[0]?.['line']).toMatch(/oom|Out of memory/i);
  const unread = await textOf(OFF);
  expect(toolsNext(unread)[0]).toBe('get_incident_timeline');
  // Nothing tells when it went down, so a day may be too little.
  expect(linesOf(unread, 'Next').join()).toContain('since=7d');
  expect(sectionsOf(await textOf(VM, withJournal))).not.toContain('journal');

  // A kill before its last start is not why it is down now.
  reset();
  giveTasks(OFF, ['pve1', 'qmstop', 60, 'OK'], ['pve1', 'qmstart', 600, 'OK']);
  const { structured } = await withJournal.call('get_guest', { vmid: OFF }, { form: 'structured', maxChars: 40_000 });
  expect(structured?.['last_change']).toMatchObject({ event: 'stopped', by: 'ann@pve' });
  expect(z.string().parse(structured?.['summary'])).not.toContain('ran out of memory');
});

test("an earlier guest's kill is not this one's, though they have the same id", async () => {
  configure(OFF, HEALTHY_VM);
  giveTasks(OFF, ['pve1', 'qmcreate', 500, 'OK'], ['pve1', 'qmdestroy', 600, 'OK']);
  giveJournal(
    worldOf(h.demo),
    'pve1',
    killLines(OFF).map(([ago, line, priority]) => [ago + HOUR, line, priority] as const),
  );
  expect(sectionsOf(await textOf(OFF, withJournal))).not.toContain('journal');
});

test("the journal's lines about the server of its storage are shown, and not those about another", async () => {
  configure(VM, { ...HEALTHY_VM, scsi0: 'nas-backup:104/vm-104-disk-0.qcow2,size=8G' });
  serve(/^\/storage$/, () => [{ storage: 'nas-backup', type: 'nfs', server: '192.0.2.71', export: '/vm' }]);
  const lines = [71, 72].map(
    (host) => [HOUR + host, `kernel: nfs: server 192.0.2.${host} not responding, still trying`, 5] as const,
  );
  giveJournal(worldOf(h.demo), 'pve1', lines);
  const shown = tableOf(await textOf(VM, withJournal), 'journal');
  expect(shown.map(({ line }) => line)).toEqual([expect.stringContaining('192.0.2.71')]);
});

test("a line is a guest's by the address of its interface, and not by that of a bridge inside it", async () => {
  configure(CT, { rootfs: 'local-zfs:subvol-203-disk-0', net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=dhcp' });
  serve(/\/203\/interfaces/, () => [
    { name: 'eth0', hwaddr: 'bc:24:11:00:00:01', inet: '192.0.2.91/24' },
    { name: 'docker0', hwaddr: '02:42:00:00:00:01', inet: '172.17.0.1/16' },
  ]);
  const lines = ['192.0.2.91', '172.17.0.1'].map(
    (ip, at): JournalRow => [HOUR - at, `kernel: nfs: server ${ip} not responding`, 5],
  );
  giveJournal(worldOf(h.demo), 'pve1', lines);
  const shown = tableOf(await textOf(CT, withJournal), 'journal').filter(({ line }) => line?.startsWith('kernel'));
  expect(shown).toMatchObject([{ line: expect.stringContaining('192.0.2.91') }]);
});

test("the kernel's complaints about a guest's mapped device, and about a disk that is given by its id, are shown", async () => {
  configure(VM, { ...HEALTHY_VM, hostpci0: 'mapping=card', scsi1: '/dev/disk/by-id/ata-DISK_A1' });
  giveTasks(VM);
  serve(/\/mapping\/pci$/, () => [{ id: 'card', map: ['node=pve1,path=0000:41:00.0', 'node=pve2,path=0000:42:00.0'] }]);
  serve(/\/disks\/list/, () => [{ devpath: '/dev/sdq', by_id_link: '/dev/disk/by-id/ata-DISK_A1' }]);
  const complaints = ['gfx 0000:41:00.0: engine hung', 'gfx 0000:42:00.0: engine hung', 'sd 1:0:0:0: [sdq] timed out'];
  giveJournal(
    worldOf(h.demo),
    'pve1',
    complaints.map((line, at) => [(4 - at) * HOUR, `kernel: ${line}`, 4]),
  );
  const shown = tableOf(await textOf(VM, withJournal), 'journal').map(({ line }) => line);
  expect(shown.sort()).toEqual([`kernel: ${complaints[0]}`, `kernel: ${complaints[2]}`]);
});

// The check of a guest's next start needs to know whether its mapping has an entry for its node. A disk that is passed through
// may be in one of the node's pools under another name.
test.each([
  [{ scsi1: '/dev/disk/by-id/ata-DISK_A1' }, ['/nodes/pve1/disks/list']],
  [{ hostpci0: '0000:41:00.0' }, []],
  [{ hostpci0: 'mapping=card' }, ['/cluster/mapping/dir', '/cluster/mapping/pci', '/cluster/mapping/usb']],
])('while the kernel is quiet, %j is looked up in %j', async (device, expected) => {
  configure(VM, { ...HEALTHY_VM, ...device });
  giveTasks(VM);
  giveJournal(worldOf(h.demo), 'pve1', [[HOUR, 'app[7]: tick', 6]]);
  const from = h.demo.requests.length;
  await textOf(VM, withJournal);
  const paths = h.demo.requests.slice(from).map(({ path }) => path);
  expect(paths.filter((path) => /mapping|disks\/list/.test(path)).sort()).toEqual(expected);
});

test("a guest's failed task brings its node's fault of that time, and a failure of every day stays a row", async () => {
  configure(VM, HEALTHY_VM);
  giveTasks(VM, ['pve1', 'qmsnapshot', HOUR, 'got timeout']);
  giveJournal(worldOf(h.demo), 'pve1', [
    ...Array.from({ length: 100 }, (_, at): JournalRow => [(102 - at) * HOUR, `kernel: tap${VM}i0: dropped a packet`, 4]),
    [HOUR + 200, 'kernel: INFO: task sync:9 blocked for more than 122 seconds.', 3],
  ]);
  const text = await textOf(VM, withJournal);
  expect(tableOf(text, 'journal')).toMatchObject([
    { line: expect.stringMatching(/dropped a packet.*daily since/) },
    { line: expect.stringMatching(/^node pve1 .*sync:9/) },
  ]);
});

test("lines that aren't quoted come with the way to read them", async () => {
  configure(VM, HEALTHY_VM);
  giveTasks(VM, ['pve1', 'qmsnapshot', HOUR, 'got timeout']);
  giveJournal(worldOf(h.demo), 'pve1', [
    [2 * DAY, 'app[7]: tick', 6],
    [HOUR - 1, 'gpud[7]: no such device', 3],
  ]);
  const timeline = await withJournal.call('get_incident_timeline', { node: 'pve1' });
  for (const text of [await textOf(VM, withJournal), timeline.text]) expect(linesOf(text, 'Next').join()).toContain('=gpud');
});

test('a boot that the journal of the last day lacks is the next step, if every start has failed since', async () => {
  const Resources = z.object({ data: z.array(z.looseObject({ type: z.string() })) });
  const leadsToBoot = async (firstFailure: number) => {
    reset();
    serve(/\/cluster\/resources/, (usual) =>
      Resources.parse(JSON.parse(usual)).data.map((row) => (row.type === 'node' ? { ...row, uptime: 3 * DAY } : row)),
    );
    giveTasks(OFF, ['pve1', 'qmstart', HOUR, 'no bus'], ['pve1', 'qmstart', firstFailure, 'no bus']);
    return / until=/.test(linesOf(await textOf(OFF, withJournal), 'Next').join());
  };
  expect([await leadsToBoot(3 * DAY - 60), await leadsToBoot(2 * DAY)]).toEqual([true, false]);
});

test('a container outlives a process that the host killed', async () => {
  const cgroup = `task_memcg=/lxc/${CT}/ns/system.slice/db.service,task=db,pid=77,uid=100104`;
  giveJournal(worldOf(h.demo), 'pve1', [
    [HOUR, `kernel: oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),global_oom,${cgroup}`, 6],
    [HOUR, 'kernel: Out of memory: Killed process 77 (db) total-vm:900000kB', 3],
  ]);
  const text = await textOf(CT, withJournal);
  expect(sectionsOf(text)).toContain('journal');
  expect(headlineOf(text)).not.toContain('killed it');
});

test("a token that can't see other users' tasks isn't told that no task stopped a guest", async () => {
  giveTasks(OFF, ['pve1', 'qmstart', DAY, 'OK']);
  // Without Sys.Audit, a node's row has no figures.
  const Resources = z.object({ data: z.array(z.looseObject({ type: z.string() })) });
  serve(/\/cluster\/resources/, (usual) =>
    Resources.parse(JSON.parse(usual)).data.map((row) => (row.type === 'node' ? { ...row, uptime: undefined } : row)),
  );
  const { structured } = await h.call('get_guest', { vmid: OFF }, { form: 'structured', maxChars: 40_000 });
  expect(structured).toHaveProperty('guest');
  expect(structured).not.toHaveProperty('last_change');
});

test('no request is sent twice, however many guests need its response', async () => {
  const from = h.demo.requests.length;
  await textOf([VM, 106, 107, CT]);
  const shared = h.demo.requests.slice(from).filter(({ path }) => /\/(?:network|services)$|^\/cluster\/tasks$/.test(path));
  expect(shared.map(({ path }) => path).sort()).toEqual(['/cluster/tasks', '/nodes/pve1/network', '/nodes/pve1/services']);
});

test("an agent that refuses to tell the time is no problem, unless it's asked for", async () => {
  const refusal = { status: 500, reason: 'The command guest-get-time has been disabled for this instance' };
  undo.push(h.demo.faults.add({ kind: 'changed', match: /get-time/, change: () => refusal }));
  expect(await textOf(124)).not.toContain('guest-get-time');
  expect((await h.call('get_guest', { vmid: 124, sections: ['agent'] })).text).toContain('guest-get-time');
});

test('several guests share one read of the journal, and keep their file systems', async () => {
  const reads = async (vmid: number | number[]) => {
    withJournal.session.clearCache();
    const from = h.demo.requests.length;
    const text = await textOf(vmid, withJournal);
    return { text, count: h.demo.requests.slice(from).filter(({ path }) => path.endsWith('/journal')).length };
  };
  const one = await reads(106);
  const several = await reads([VM, 106, 107, CT]);
  expect(one.count).toBeGreaterThan(0);
  expect(several.count).toBe(one.count);
  expect(tableOf(several.text, 'filesystems')).toMatchObject([{ vmid: '104', mount: '/' }]);
});

test.each([
  ['get_guest_status', { vmid: 100 }, 3],
  ['get_guest_config', { vmid: 100 }, 4],
  ['get_guest_config', { vmid: CT }, 3],
  ['list_guests', {}, 4],
])('%s %j sends at most %d requests', async (tool, args, most) => {
  await h.call('list_nodes');
  h.session.clearCache();
  expect((await h.call(tool, args)).stats.requests).toBeLessThanOrEqual(most);
});

test('list_guests takes a tag in any case', async () => {
  expect(tableOf((await h.call('list_guests', { tag: 'DNS' })).text).map(({ vmid }) => vmid)).toContain(String(CT));
});

test("a container that waits and has used up its swap shows that, and its bridge's MTU", async () => {
  const live = { swap: 500, maxswap: 512, pressureiosome: '40.00', pressurecpusome: '1.00' };
  serve(new RegExp(`/${CT}/status/current`), (usual) => ({ ...JSON.parse(usual).data, ...live }));
  serve(/\/network$/, (usual) => JSON.parse(usual).data.map((iface) => ({ ...iface, mtu: 9000 })));
  const { structured } = await h.call('get_guest', { vmid: CT }, { form: 'structured', maxChars: 40_000 });
  expect(structured).toMatchObject({
    guest: { swap_used_bytes: 500, pressure_io_pct: 40 },
    nics: [{ bridge: 'vmbr0', bridge_mtu: 9000 }, { bridge: 'voice' }],
  });
  expect(structured?.['guest']).not.toHaveProperty('pressure_cpu_pct');
});

test("a running VM's headline says that a lost image matters only at its next start", async () => {
  configure(VM, { ...HEALTHY_VM, ide2: 'local:iso/gone.iso,media=cdrom' });
  giveTasks(VM);
  const text = await textOf(VM);
  expect(tableOf(text, 'findings')).toContainEqual(expect.objectContaining({ id: 'PVE-G30' }));
  expect(headlineOf(text)).toContain('once it stops');
  reset();
  configure(VM, HEALTHY_VM);
  giveTasks(VM);
  serve(/\/cluster\/resources/, (usual) =>
    JSON.parse(usual).data.map((row) => (row.vmid === VM ? { ...row, status: 'io-error' } : row)),
  );
  serve(new RegExp(`/${VM}/status/current`), (usual) => ({ ...JSON.parse(usual).data, qmpstatus: 'io-error' }));
  const halted = await textOf(VM);
  expect(tableOf(halted, 'findings')[0]).toMatchObject({ id: 'PVE-G02' });
  expect(headlineOf(halted)).not.toContain('stopped');
});

test('the headline of a guest in a loop names the user who stops it', async () => {
  configure(VM, HEALTHY_VM);
  const cycles = [60, 660, 1_260, 1_860, 2_460, 3_060].flatMap((ago) => [
    ['pve1', 'qmstart', ago, 'OK'] as const,
    ['pve1', 'qmstop', ago + 30, 'OK'] as const,
  ]);
  giveTasks(VM, ...cycles);
  const clauses = headlineOf(await textOf(VM)).split('; ');
  expect(clauses.find((clause) => clause.includes('6 times'))).toContain('ann@pve');
});

test('a guest that came from another node without a migration says where its disk should be', async () => {
  const eventsAfter = async (...earlier: (readonly [string, string, number, string])[]): Promise<string> => {
    reset();
    configure(OFF, { ...HEALTHY_VM, scsi0: 'local-lvm:vm-108-disk-0,size=8G' });
    giveTasks(OFF, ['pve1', 'qmstart', 600, 'no such logical volume pve/vm-108-disk-0'], ...earlier);
    return eventsIn(await textOf(OFF));
  };
  const started = ['pve2', 'qmstart', HOUR, 'OK'] as const;
  expect(await eventsAfter(started)).toContain('vm-108-disk-0 should still be on pve2');
  expect(await eventsAfter(['pve2', 'qmigrate', HOUR / 2, 'OK'], started)).not.toMatch(/(?:be|started) on pve2/);
});

// Last, because later calls would share the request that hangs.
test('a journal that hangs is given up long before the call runs out of time', async () => {
  undo.push(h.demo.faults.add({ kind: 'hang', match: /\/journal/ }));
  const text = await textOf(VM, withJournal);
  expect(text).toContain('Problem (timeout): The journal of pve1');
  expect(sectionsOf(text)).toEqual(expect.arrayContaining(['guest', 'disks']));
});
