/** On the mill, Ceph has a scrub error that stops nothing, while guests, nodes and storages have problems of their own. */

import { afterAll, expect, test } from 'vitest';
import { openRecording } from '../../recorded/open-recording.ts';
import { tableOf } from '../../support/read-answer.ts';

const [mill, shed, garage] = [openRecording('mill'), openRecording('shed'), openRecording('garage')];
const [barn, office] = [openRecording('barn'), openRecording('office-audit')];
afterAll(() => Promise.all([mill, shed, garage, barn, office].map((one) => one.close())));

const linesOf = async (tool: string, args: Record<string, unknown>, from = mill) =>
  (await from.call(tool, args)).text.split('\n');

test.each([
  ['get_guest', { vmid: 107 }, /no stop command from Proxmox/, /HA state is "ignored"/],
  ['get_guest', { vmid: 108 }, /waits for the LRM on mill3/, /pve-ha-lrm/],
  ['get_guest', { vmid: 104 }, /backup failed/, /^VM 104's settings were changed 21 min ago by desk1@pve \(net0: \S+tag=3\)\./],
  ['get_guest', { vmid: 105 }, /is running/, /migrated 22 min ago by HA, apparently on its own/],
  ['get_guest', { vmid: 103 }, /The guest itself shows no problems/, /pve-ha-lrm/],
  ['get_guest', { vmid: [100, 107] }, /1 stopped with a problem \(107\)/, /guests/],
  ['get_node_status', { node: 'mill3' }, /pve-ha-lrm/, /ceph-archive/],
  ['list_storage', {}, /^Storage ceph-archive is inactive/, /rados_connect failed - Permission denied/],
  ['list_recent_tasks', { user: 'desk1' }, /3 tasks/, /changes of settings are not tasks/],
])('%s %j leads with its own subject', async (tool, args, first, second) => {
  expect((await linesOf(tool, args)).slice(0, 2)).toEqual([expect.stringMatching(first), expect.stringMatching(second)]);
});

test('Ceph has one row in the text, and all of its findings in the data', async () => {
  expect((await linesOf('get_guest', { vmid: 107 })).filter((line) => line.includes('PVE-E'))).toHaveLength(1);
  expect((await linesOf('list_recent_tasks', { state: 'problem' })).filter((line) => line.startsWith('Ceph'))).toHaveLength(1);
  const { text } = await mill.call('get_guest', { vmid: 107 }, { form: 'structured' });
  expect(text.match(/PVE-E/g)?.length).toBeGreaterThan(4);
});

test('a storage that has halted its guest leads', async () => {
  expect((await linesOf('get_guest', { vmid: 105 }, garage))[0]).toMatch(/is paused by an I\/O error\. .*fast.* 99%/);
});

test('a healthy guest hears so, and needs no next step', async () => {
  const lines = await linesOf('get_guest', { vmid: 103 }, shed);
  expect(lines[0]).toBe('pihole (CT 103) on pve is running. No problems found in a quick check, which skips physical disks.');
  expect(lines.filter((line) => line.startsWith('Next:'))).toEqual([]);
});

test.each([
  ['get_node_status', {}],
  ['get_node_log', {}],
  ['get_metrics', {}],
  ['get_firewall_rules', { scope: 'node' }],
])('%s needs a name only in a cluster', async (tool, args) => {
  expect((await linesOf(tool, args, garage))[0]).toBe((await linesOf(tool, { ...args, node: 'lab1' }, garage))[0]);
  expect((await linesOf(tool, args))[0]).toMatch(/^Error \(bad-argument\).*Give node/);
});

test('98 backups without sizes take one row per guest in the text, with their retention', async () => {
  const { text } = await shed.call('list_storage_content', { storage: 'synology' });
  expect(tableOf(text).map(({ backups }) => backups)).toEqual(Array(14).fill('7'));
  expect(text).toMatch(/^Note: Retention.*keep-last=7/m);
});

test('a failure and its reason are one sentence', async () => {
  const [first] = await linesOf('get_guest', { vmid: 107 }, barn);
  expect(first).toMatch(/Its migration failed 24 min ago \(can't migrate local disk 'local:iso\/virtio-win.*eject it/);
});

test.each([
  ['get_guest', { vmid: 109 }, /is running\. It has a stale lock/, barn],
  ['get_guest', { vmid: 109 }, /\nCeph mon\.hv2 is out of quorum, which can affect VM 109\.$/, barn],
  ['get_guest', { vmid: 106 }, /went down without a shutdown.*\n(?!.*without a shutdown)/, barn],
  ['get_guest', { vmid: 532 }, /It can't start.*\nBackup job .* is failing\.$/, office],
  [
    'get_guest',
    { vmid: 560 },
    /is running\. No backup of it was found, but .* qnap-alt \(disabled\).*\nNo other problems/,
    office,
  ],
  ['get_guest', { vmid: 104, sections: ['migration'] }, /can't migrate: HA has frozen it\.\n(?!In the way)/, mill],
  ['get_guest_status', { vmid: 100 }, /7% of its CPUs\.\n.*100% is the host's view/, shed],
  ['get_node_status', { node: 'hv2' }, /in maintenance mode, up .*out of quorum\.\n(?!.*mon\.hv2)/, barn],
  ['get_node_status', { node: 'mill3' }, /pve-ha-lrm is down on mill3\.\n(?!.*LRM)/, mill],
  ['list_recent_tasks', {}, /^Found 275 tasks from the last \d+ d: .*443\]\)\.\n## /, office],
  ['list_node_disks', { node: 'mill1' }, /^Proxmox VE lists no physical disks on mill1,/, mill],
  ['list_storage_content', { content: 'images' }, /^13 guests have.*\n## /, barn],
])('%s %j says each thing once, and takes nothing back', async (tool, args, lines, from) => {
  expect((await linesOf(tool, args, from)).slice(0, 2).join('\n')).toMatch(lines);
});

test('a guest without a backup hears so once', async () => {
  expect((await linesOf('get_guest', { vmid: 120 }, shed)).filter((line) => /no backup/i.test(line))).toHaveLength(1);
});

test('warnings about what a guest depends on share a row that names each, unless they may explain its trouble', async () => {
  const rowsOf = async (vmid: number) =>
    (await linesOf('get_guest', { vmid }, office)).filter((line) => /\tPVE-[NSD]/.test(line));
  expect(await rowsOf(520)).toEqual([expect.stringMatching(/89%.*also: .*local-lvm.*pve\/data/)]);
  expect(await rowsOf(552)).toHaveLength(2);
});

test("an unplugged disk is in a guest's first line only if its job writes there", async () => {
  expect((await linesOf('get_guest', { vmid: 116 }, garage))[0]).not.toContain('usb');
  expect((await linesOf('get_guest', { vmid: 201 }, garage))[0]).toContain('usb');
});

test("a finding of Ceph's that stops writes is never background", async () => {
  expect((await linesOf('list_storage', {}, barn))[0]).toMatch(/archive is unwritable.*quota/);
});

test('an address proves no working network, so the step to its DNS and firewall stays', async () => {
  expect(await linesOf('get_guest_network', { vmid: 107 }, shed)).toContainEqual(expect.stringMatching(/^Next: .*its DNS/));
});

test('a fact that has no room in the first lines becomes a note, also among several guests', async () => {
  const fact = 'Backup job offsite is failing';
  expect(await linesOf('get_guest', { vmid: 104 })).toContain(`Note: ${fact}.`);
  const { structured } = await mill.call('get_guest', { vmid: [100, 104] }, { form: 'structured' });
  expect(JSON.stringify(structured.guests)).toContain(fact);
});

test.each([
  [500, /root file system of hv01/, office],
  [103, /Ceph has found damaged data/, mill],
])('the all-clear about guest %i is followed by what is wrong beneath it', async (vmid, fault, from) => {
  const lines = (await linesOf('get_guest', { vmid }, from)).slice(0, 2);
  expect(lines).toEqual([expect.stringContaining('itself shows no problems'), expect.stringMatching(fault)]);
});
