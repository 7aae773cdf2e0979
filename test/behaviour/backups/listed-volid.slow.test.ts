/** The backup to restore, where a storage lists its backups. All tools name the same one. */

import { describe, expect, test } from 'vitest';
import { mergeAnswers } from '../../../src/answer/merge-clusters.ts';
import { createCallContext } from '../../../src/api/call.ts';
import { checkBackupCoverage } from '../../../src/tools/backups/check-backup-coverage.ts';
import { restoreCells } from '../../../src/tools/common/restore-columns.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

const STRUCTURED = { form: 'structured' };
const verified = (state, age) => ({
  verification: {
    state,
    upid: `UPID:pbs:00000001:00000001:00000001:${(NOW - age).toString(16).toUpperCase()}:verify:main:root@pam:`,
  },
});

function snapshot(age, more = {}) {
  const volid = `pbs:backup/vm/100/${new Date((NOW - age) * 1000).toISOString().replace('.000', '')}`;
  return { volid, vmid: 100, content: 'backup', format: 'pbs-vm', subtype: 'qemu', size: 2 ** 30, ctime: NOW - age, ...more };
}

function labWith(backups) {
  const lab = new HomeLab();
  lab.privileges.push('Datastore.Allocate');
  lab.responses['/nodes/{node}/storage/{storage}/content'] = ({ path }) => (path.includes('/pbs/') ? backups : []);
  return lab;
}

/** Puts guest 100 on the second of two nodes, which is down. */
function labWithDeadNode(backups) {
  const lab = Object.assign(labWith(backups), { nodes: ['pve1', 'pve2'], offlineNodes: ['pve2'] });
  lab.fails = ({ path }) => (path.startsWith('/nodes/pve2/') ? { status: 595, reason: 'No route to host' } : undefined);
  lab.addGuest(100, { status: 'unknown', uptime: 0, row: { node: 'pve2' } });
  lab.responses['/cluster/backup/{id}/included_volumes'] = {
    children: [{ id: 100, children: [{ id: '100:scsi0', included: 1 }] }],
  };
  return lab;
}

const lostGuest = async (lab) => (await lab.ask('get_node_status', { node: 'pve2' }, STRUCTURED)).structured.guests_on_node[0];
const coverage = async (lab) => (await lab.ask('check_backup_coverage', { vmid: 100 }, STRUCTURED)).structured;

describe.each([
  ['is good', [snapshot(HOUR), snapshot(DAY)], 0],
  ['is unfinished', [snapshot(HOUR, { size: 1 }), snapshot(DAY)], 1],
  ['failed verification', [snapshot(2 * HOUR, verified('failed', HOUR)), snapshot(DAY, verified('ok', HOUR / 2))], 1],
  [
    'may share damaged data',
    [snapshot(3 * HOUR), snapshot(DAY, verified('failed', 2 * HOUR)), snapshot(2 * DAY, verified('ok', HOUR))],
    2,
  ],
])('if the newest backup %s', (_, backups, index) => {
  const expected = backups[index].volid;

  test('coverage and get_guest name the one to restore', async () => {
    const lab = labWith(backups);
    lab.addGuest(100);
    const { text } = await lab.ask('get_guest', { vmid: 100 });
    expect([(await coverage(lab)).guests[0].volid, ...text.match(/pbs:backup\S+/g)]).toEqual([expected, expected]);
  });

  test('so does the answer about a dead node', async () => {
    expect((await lostGuest(labWithDeadNode(backups))).volid).toBe(expected);
  });

  test('a removed guest is never given an unusable one', async () => {
    const { orphans } = await coverage(labWith(backups));
    const usable = backups.filter(({ size, verification }) => size > 1 && verification?.state !== 'failed');
    expect(usable.map(({ volid }) => volid)).toContain(orphans[0].volid);
  });
});

test("a dead node's row says if its only backup is in doubt", async () => {
  const doubtful = [snapshot(3 * HOUR), snapshot(DAY, verified('failed', 2 * HOUR))];
  expect(await lostGuest(labWithDeadNode(doubtful))).toMatchObject({ volid: doubtful[0].volid, issues: [expect.any(String)] });
  expect((await lostGuest(labWithDeadNode([snapshot(HOUR)]))).issues).toBeUndefined();
});

test("a dead node's guest isn't given the backup of an earlier guest that another node's tasks show", async () => {
  const lab = labWithDeadNode([snapshot(10 * HOUR)]);
  lab.addTask('qmdestroy', 100, 3 * HOUR);
  lab.addTask('qmcreate', 100, 2 * HOUR);
  expect([(await lostGuest(lab)).volid, (await coverage(lab)).guests[0].volid]).toEqual([undefined, undefined]);
});

test("a removal on another node doesn't hide the backups of a dead node's guest, which may have been restored there", async () => {
  const lab = labWithDeadNode([snapshot(10 * HOUR)]);
  lab.addTask('qmdestroy', 100, 3 * HOUR);
  expect((await lostGuest(lab)).volid).toBe(snapshot(10 * HOUR).volid);
});

test('a backup that is stranded below an unmounted share comes with its node', () => {
  expect(restoreCells({ volid: 'nas:backup/x', strandedOn: 'n2' }, { node: 'n1' }).backup_node).toBe('n2');
});

test.each([
  [{ vmid: 101 }, undefined],
  [{}, true],
])('asked with %j, an answer about several clusters hides the column as a single one does', async (args, isHidden) => {
  const parts = ['east', 'west'].map(async (cluster) => {
    const context = createCallContext([new BackupWorld().connect()]);
    return { cluster, answer: await checkBackupCoverage.prepare(args).run(context, { after: undefined, asked: 0 }) };
  });
  const { output } = mergeAnswers(checkBackupCoverage.output, await Promise.all(parts));
  expect(output.guests.columns.volid.detail).toBe(isHidden);
});
