/** Causes that no check judges must still be in the first answer. */

import { afterEach, beforeEach, expect, test } from 'vitest';
import { z } from 'zod';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { headlineOf, linesOf, recordOf, sectionsOf, tableOf } from '../../support/read-answer.ts';

const GIB = 2 ** 30;
const VM = 101;

let h: Harness;
beforeEach(async () => {
  h = await openHarness();
});
afterEach(() => h.close());

function serve(match: RegExp, data: unknown): void {
  h.demo.faults.add({ kind: 'changed', match, change: () => ({ status: 200, body: JSON.stringify({ data }) }) });
}

function configure(config: Record<string, unknown>): void {
  serve(/\/101\/config/, config);
  serve(
    /\/101\/pending/,
    Object.entries(config).map(([key, value]) => ({ key, value })),
  );
}

/** Serves one backup job as the only task of pve1, which lists it under no guest. Without a status, it is running. */
function serveJob(status: string | undefined, log: readonly string[]): string {
  const starttime = Math.floor(h.demo.now() / 1000) - 600;
  const upid = `UPID:pve1:00001234:00ABCDEF:${starttime.toString(16).toUpperCase()}:vzdump::root@pam:`;
  const job = { upid, node: 'pve1', type: 'vzdump', starttime, ...(status && { status, endtime: starttime + 60 }) };
  h.demo.faults.add({
    kind: 'changed',
    match: /\/(?:pve1|cluster)\/tasks$/,
    change: () => ({ body: JSON.stringify({ data: h.demo.requests.at(-1)?.query['vmid'] === undefined ? [job] : [] }) }),
  });
  serve(/00ABCDEF.*\/status/, { ...job, status: status ? 'stopped' : 'running', exitstatus: status });
  serve(
    /00ABCDEF.*\/log/,
    log.map((t, at) => ({ n: at + 1, t })),
  );
  return upid;
}

async function field(name: string, tool: string, args: Record<string, unknown>): Promise<string> {
  return z.string().parse((await h.call(tool, args, { form: 'structured' })).structured?.[name]);
}

test("get_guest shows a guest's other settings, and the options of its disks and interfaces", async () => {
  configure({
    kvm: 0,
    vmgenid: '1',
    scsi0: 'local-lvm:vm-101-disk-0,mbps_wr=5',
    efidisk0: 'local-lvm:vm-101-disk-1,pre-enrolled-keys=1',
    net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,mtu=9000',
  });
  const { text } = await h.call('get_guest', { vmid: VM });
  expect(recordOf(text, 'options')).toEqual({ kvm: '0', scsihw: 'lsi (default)' });
  expect(tableOf(text, 'disks').map(({ options }) => options)).toEqual(['mbps_wr=5', 'pre-enrolled-keys=1']);
  expect(tableOf(text, 'nics')).toMatchObject([{ mtu: '9000' }]);
});

test.each([
  [GIB, '1 GiB'],
  [4 * GIB, undefined],
])('get_guest shows a balloon that leaves %d bytes of 4 GiB as %s', async (actual, shown) => {
  configure({ memory: 4096, balloon: 1024 });
  serve(/\/101\/status\/current/, { status: 'running', maxmem: 4 * GIB, ballooninfo: { actual } });
  const { text } = await h.call('get_guest', { vmid: VM });
  expect(recordOf(text, 'guest')['balloon']).toBe(shown);
  expect(headlineOf(text).includes('Ballooning')).toBe(shown !== undefined);
});

test.each([
  [{}, 1],
  [{ ide2: 'local-lvm:vm-101-cloudinit,media=cdrom' }, 0],
])('addresses for cloud-init with the drives %j get %d notes', async (drives, count) => {
  configure({ net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0', ipconfig0: 'ip=dhcp', ...drives });
  for (const tool of ['get_guest_network', 'get_guest']) {
    const notes = linesOf((await h.call(tool, { vmid: VM })).text, 'Note');
    expect(
      notes.filter((note) => note.includes('ipconfig0')),
      tool,
    ).toHaveLength(count);
  }
});

test('get_guest quotes the backup job that holds the lock', async () => {
  Object.assign(worldOf(h.demo).guests.get(VM) ?? {}, { lock: 'backup' });
  serveJob(undefined, ['INFO: Starting Backup of VM 101 (qemu)', "INFO: issuing guest-agent 'fs-freeze' command"]);
  expect(await field('log_excerpt', 'get_guest', { vmid: VM })).toMatch(/2: .*fs-freeze/);
  expect(tableOf((await h.call('get_guest', { vmid: VM })).text, 'notable_tasks')).toMatchObject([{ type: 'vzdump' }]);
});

test("check_backup_coverage quotes a guest's own part of the job that failed to back it up", async () => {
  const failure = (vmid: number) => [
    `INFO: Starting Backup of VM ${vmid} (qemu)`,
    `ERROR: Backup of VM ${vmid} failed - because:`,
    `ERROR: disk of ${vmid} is missing`,
  ];
  serveJob('job errors', [100, VM, 102].flatMap(failure));
  expect((await field('log_excerpt', 'check_backup_coverage', { vmid: VM })).match(/^\d+/gm)).toEqual(['4', '5', '6']);
  const { text } = await h.call('check_backup_coverage', { vmid: VM }, { logExcerpts: false });
  expect(sectionsOf(text)).not.toContain('log_excerpt');
});

test("progress doesn't push a backup's settings out of get_task, unless the log's end is asked for", async () => {
  const progress = Array.from({ length: 50 }, (_, at) => `INFO: ${at}% (${at} GiB of 50 GiB) in ${at}s`);
  const upid = serveJob('OK', ['INFO: backup mode: suspend', ...progress, 'TASK OK']);
  expect((await field('log', 'get_task', { upid })).match(/^\d+/gm)).toEqual(['1', '2', '51', '52']);
  expect((await field('log', 'get_task', { upid, log: 'tail' })).split('\n')).toHaveLength(30);
});

test.each([
  [1_800, 1],
  [200_000, 0],
])('after %d s of uptime, get_node_status points to the time before the boot %d times', async (uptime, count) => {
  serve(/\/pve1\/status/, { uptime });
  const steps = linesOf((await h.call('get_node_status', { node: 'pve1' })).text, 'Next');
  expect(steps.filter((step) => step.startsWith('get_incident_timeline node=pve1 since=24h'))).toHaveLength(count);
});

test('a busy node leads to the guest that uses most of its CPUs', async () => {
  const onNode = { node: 'pve1', maxcpu: 4, mem: GIB, maxmem: 8 * GIB, uptime: 900_000 };
  const vm = (vmid: number, cpu: number) => ({ ...onNode, id: `qemu/${vmid}`, type: 'qemu', status: 'running', vmid, cpu });
  serve(/\/cluster\/resources/, [
    { ...onNode, id: 'node/pve1', type: 'node', status: 'online', cpu: 0.8 },
    vm(100, 0.1),
    vm(VM, 0.6),
  ]);
  expect((await h.call('get_node_status', { node: 'pve1' })).text).toContain('Next: get_guest vmid=101 ');
});

test("a storage's state is in doubt if its node doesn't confirm it", async () => {
  h.demo.faults.add({
    kind: 'changed',
    match: /\/nodes\/pve1\/storage$/,
    change: () => ({ status: 500, body: '{"data":null}' }),
  });
  expect((await h.call('list_storage', { node: 'pve1' })).text).toContain("states couldn't be confirmed");
});
