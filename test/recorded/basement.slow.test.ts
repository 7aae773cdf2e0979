/**
 * A recorded cluster with known problems: pve3 is down, storage `usbdisk` is not mounted, guest 302 has had no good backup for nine
 * days, and guest 305 is missing a disk. Tools are called with three different tokens, and their answers must reflect these
 * problems.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { clusterTools } from '../support/cluster-tools.ts';
import { headlineOf, linesOf, tableOf } from '../support/read-answer.ts';
import { BASEMENT_QUESTIONS } from './basement-questions.ts';
import { type Asked, compareWithRaw } from './raw-truth.ts';
import { BASEMENT_AT, BASEMENT_ROLES, type RecordedRole } from './recording-set.ts';
import { openReplaySessions, type ReplaySessions } from './replay-session.ts';

const Cells = z.array(z.string());
const Incomplete = z.object({ checks: Cells, run: Cells, why: Cells });

let sessions: ReplaySessions;
const answers = new Map<string, Asked>();
const keyOf = (role: RecordedRole, tool: string, args = {}): string => `${role} ${tool} ${JSON.stringify(args)}`;

function answer(role: RecordedRole, tool: string, args = {}): string {
  const found = answers.get(keyOf(role, tool, args));
  if (found === undefined) throw new Error(`${keyOf(role, tool, args)} is not among the questions`);
  return found.text;
}

beforeAll(async () => {
  sessions = await openReplaySessions(() => BASEMENT_AT * 1000);
  for (const role of BASEMENT_ROLES)
    for (const [tool, list] of Object.entries(BASEMENT_QUESTIONS))
      for (const args of list) answers.set(keyOf(role, tool, args), { tool, args, ...(await sessions.ask(role, tool, args)) });
});
afterAll(() => sessions.close());

it('every tool except those for Ceph is tested, and its unrecorded requests are known', () => {
  // There is no Ceph in this cluster.
  const left = clusterTools.map(({ name }) => name).filter((name) => BASEMENT_QUESTIONS[name] === undefined);
  expect(left).toEqual(['get_ceph_status', 'list_ceph_osds']);
  const missing = new Set(sessions.server.missing.map((request) => request.replace(/(?<=journal)\?.*/, '')));
  expect([...missing].sort()).toEqual(unrecorded().sort());
});

function unrecorded(): string[] {
  const historiesOf = (guest: string) => ['day', 'week'].map((span) => `${guest}/rrddata?cf=AVERAGE&timeframe=${span}`);
  const withoutHistory = [
    ...[302, 340].map((vmid) => `pve1/qemu/${vmid}`),
    ...[401, 402].map((vmid) => `pve1/lxc/${vmid}`),
    'pve2/qemu/310',
    'pve3/qemu/330',
  ];
  const ofWholeCluster = [
    ...withoutHistory.flatMap(historiesOf),
    // The replay serves a stopped guest's week without points.
    ...['pve1/qemu/303', 'pve1/qemu/305', 'pve2/qemu/312', 'pve2/lxc/405'].map((guest) => historiesOf(guest)[0]),
    // The log of a deletion.
    'pve1/tasks/UPID:pve1:00001F4F:00016C2C:6B237C7E:imgdel:302@vault:root@pam!boot:/log?limit=5000&start=0',
    // The live status and the clock of these VMs.
    ...['pve1/qemu/301', 'pve1/qemu/302', 'pve2/qemu/310'].flatMap((vm) => [`${vm}/status/current`, `${vm}/agent/get-time`]),
    // The live status of these.
    ...['pve1/qemu/303', 'pve1/qemu/305', 'pve2/qemu/311', 'pve2/qemu/312', 'pve2/lxc/405'].map((one) => `${one}/status/current`),
    // The histories of the absent disk and of the offline node.
    'pve1/storage/usbdisk/rrddata?cf=AVERAGE&timeframe=month',
    'pve3/rrddata?cf=AVERAGE&timeframe=week',
    'pve3/rrddata?cf=MAX&timeframe=day',
    // The history of a stopped VM, which dates its end where the journal can't.
    'pve1/qemu/304/rrddata?cf=AVERAGE&timeframe=day',
    // The memory pressure of a container that uses most of its memory.
    'pve1/lxc/402/rrddata?cf=AVERAGE&timeframe=hour',
    // The history of a container whose disk is nearly full.
    'pve1/lxc/402/rrddata?cf=AVERAGE&timeframe=month',
    // The log of a migration that ended OK.
    'pve2/tasks/UPID:pve2:00005646:0001D29E:6B237D84:qmigrate:312:root@pam!boot:/log?limit=5000&start=0',
    // The first line of these starts, which says whether HA ran them.
    ...[
      'pve1:00001E9D:000320E6:6B2380DC:vzstart:401',
      'pve1:000043BC:0001B803:6B237D40:vzstart:401',
      'pve1:00007A88:000218EB:6B237E38:vzstart:401',
      'pve1:00007FFE:0001161C:6B237BA1:vzstart:401',
      'pve2:000002B8:00011A4F:6B237BAC:vzstart:404',
      'pve2:00001EB0:00032134:6B2380DC:vzstart:404',
      'pve2:000043CA:0001B814:6B237D40:vzstart:404',
      'pve2:00007AC1:00021906:6B237E38:vzstart:404',
    ].map((task) => `${task.split(':')[0]}/tasks/UPID:${task}:root@pam:/log?limit=5000&start=0`),
    // The defaults of vzdump.conf, which can exclude paths from a container's backup.
    'pve1/vzdump/defaults',
    'pve1/vzdump/defaults?storage=vault',
  ];
  return [
    // At most the last 500 lines of a journal were recorded, which is less than a page.
    'pve1/journal',
    'pve2/journal',
    ...ofWholeCluster.flatMap((request) => [`${request} as admin`, `${request} as audit`]),
    ...[...historiesOf('pve1/lxc/401'), 'pve1/qemu/301/agent/get-time'].map((request) => `${request} as saver`),
  ].map((request) => `GET /nodes/${request}`);
}

it.each(BASEMENT_ROLES)('as %s every answer agrees with the raw data', (role) => {
  const own = [...answers].flatMap(([key, asked]) => (key.startsWith(`${role} `) ? [asked] : []));
  const { wrong, compared } = compareWithRaw(role, own);
  expect(wrong).toEqual([]);
  expect(compared).toBeGreaterThan(500);
});

describe.each(['admin', 'audit'] as const)('as %s', (role) => {
  it('no deep check is suggested for an offline node', () => {
    expect(linesOf(answer(role, 'check_health', { node: 'pve3' }), 'Next').join()).not.toContain('deep=true');
  });

  it('no backup command is suggested for a guest on an offline node', () => {
    const health = answer(role, 'check_health', { vmid: 330 });
    expect(health).toMatch(/^critical\tPVE-Q02\t.*\tB10 .*330/m);
    expect(health).not.toContain('vzdump 330');
  });

  it("a guest's findings cover its backup jobs but not other guests", () => {
    const health = answer(role, 'check_health', { vmid: 302 });
    expect(health).toMatch(/^critical\tPVE-B04\t.*\tusb-monthly\t/m);
    expect(health).toMatch(/^critical\tPVE-B14\t.*\toffice-nightly\t.*302 fileserv: .*No space left on device/m);
    expect(answer(role, 'check_health', { vmid: 402 })).not.toContain('PVE-B14');
    expect(health).not.toContain('F10');
  });

  it('every node is listed with the failed tasks that nothing has made up for', () => {
    expect(answer(role, 'check_health')).toMatch(/\tpve1: vzdump 9101 \([^()]*\); pve2: vzdump 311 \(6 times.*qmrestore 310 /);
  });

  it('a replica that was never created is reported as missing', () => {
    expect(answer(role, 'list_replication')).toContain('Note: No replica has been created yet for 305-0.');
  });

  it('task rows label a template as a template', () => {
    const clone = answer(role, 'get_task', { upid: 'UPID:pve1:00004D93:0001C7D3:6B237D68:qmclone:320:root@pam!boot:' });
    expect(clone).toContain('guest 320 tpl-debian13\ttemplate on pve1');
  });

  it("the health check and the access review agree on root's tokens", () => {
    expect(answer(role, 'check_health', { deep: true })).toContain('root@pam!admin, root@pam!boot\twith full privileges');
    expect(answer(role, 'review_access')).toContain('root@pam!admin\tprivilege separation is off');
  });

  it('an informational log line is not given as the reason for a failed replication', () => {
    expect(answer(role, 'list_replication')).toContain('dataset does not exist');
    expect(answer(role, 'list_replication')).not.toContain('volumes =>');
  });

  it('a backup job whose storage is missing is reported as failing', () => {
    expect(answer(role, 'list_backup_jobs')).toContain("Job usb-monthly will fail: usbdisk on pve1 can't be reached.");
  });

  it('the first overview already reports the pool that has lost a disk', () => {
    expect(answer(role, 'get_cluster_overview')).toMatch(/^critical\tZFS pool degraded\t/m);
  });

  it('every answer reports the same number of failures', () => {
    expect(answer(role, 'get_cluster_overview')).toContain('33 tasks failed');
    expect(answer(role, 'list_recent_tasks', { state: 'failed', since: '24h' })).toMatch(/33 failed|^33 tasks/);
  });

  it('every answer reports the same number of guests and storages', () => {
    expect(answer(role, 'get_cluster_overview')).toContain('16 guests (8 running) and 2 templates');
    expect(answer(role, 'list_guests')).toMatch(/^Found 18 guests: 8 running/);
    expect(answer(role, 'list_storage')).toMatch(
      /^Storage .* is inactive\..*\n.* are in an unknown state\.\n[\s\S]*\tdisabled\t/,
    );
    expect(answer(role, 'list_storage', { node: 'pve1' })).toMatch(/^Storage .* is inactive\./);
  });

  it('a task that failed and then succeeded is not reported as failed', () => {
    // The backup of 401, the start of 402 and the migration of 312 all succeeded at the second attempt.
    const failuresOf = (vmid: number) => headlineOf(answer(role, 'get_guest', { vmid })).match(/\w+ failed/g);
    // The last backup of 312 did fail.
    expect([401, 402, 312].map(failuresOf)).toEqual([null, null, ['backup failed']]);
  });

  it('the overview and the search both say that HA fences the other node', () => {
    expect(answer(role, 'get_cluster_overview')).toContain('HA would also fence pve2');
    expect(answer(role, 'search_inventory', { depends_on: 'node:pve1' })).toContain('HA would then also fence pve2,');
  });

  it("a missing disk for monthly backups doesn't hide nine failed nightly ones", () => {
    expect(answer(role, 'check_backup_coverage', { state: 'stale' })).toMatch(/^302\t/m);
    expect(answer(role, 'check_health', { vmid: 302 })).toMatch(/\tPVE-B14\t.*\tB09 /);
    const nights =
      /office-nightly\W+9 failures in a row since 2026-12-08 on pve1, last run: 302 fileserv: .*No space left on device/;
    expect(answer(role, 'get_cluster_overview')).toMatch(nights);
  });

  it('a successful backup that has since been deleted is reported as deleted', () => {
    expect(answer(role, 'check_backup_coverage')).toMatch(
      /^302\t.*the successful backup from 2026-12-17T06:08Z has been deleted/m,
    );
  });

  it('a guest on the offline node is listed, with an unknown state', () => {
    expect(answer(role, 'get_guest_status', { name: 'edge-router' })).toContain(
      "Guests on pve3 can't be looked up by name right now",
    );
    expect(answer(role, 'list_guests')).toMatch(/^330\t.*\tpve3\tunknown/m);
  });

  it("a pool doesn't count a guest on the offline node as stopped", () => {
    expect(answer(role, 'list_pools', { pool: 'infra' })).toMatch(/^Pool infra has 2 guests \(0 running, 1 unknown\)/);
    expect(answer(role, 'list_pools')).toMatch(/^infra\t.*\t2\t(?:\d*\t)?0\t1\t/m);
  });

  it('pool members show the same state as in every other answer', () => {
    const office = answer(role, 'list_pools', { pool: 'office' });
    expect(office).toMatch(/^vault\tavailable\t/m);
    expect(office).toMatch(/^302\t.*\t89%\t/m);
    expect(answer(role, 'list_guests', { pool: 'office' })).toMatch(/^302\t.*\t89%\t/m);
  });

  it('a search by name says that names on the offline node are unknown', () => {
    const nameless = "Guests on pve3 can't be looked up by name right now: 330, 420.";
    expect(answer(role, 'search_inventory', { query: 'edge' })).toContain(nameless);
    expect(answer(role, 'list_guests', { tag: 'network' })).toMatch(/^330\t/m);
    expect(answer(role, 'list_guests', { tag: 'network' })).not.toContain(nameless);
  });

  it("a replication that never succeeded doesn't count as a replica", () => {
    const lost = answer(role, 'search_inventory', { depends_on: 'node:pve1' });
    expect(lost).toMatch(/^stopped\tguest\t304\t.*from its replica/m);
    expect(lost).toMatch(
      /^stopped\tguest\t305\t.*replication to pve2 never succeeded\twould be unavailable until the node is back/m,
    );
    expect(answer(role, 'search_inventory', { depends_on: 'node:pve2' })).toMatch(
      /\t305-0\t.*no effect: the job has never succeeded/,
    );
  });

  it('no answer lists deleted guests as existing', () => {
    expect(answer(role, 'check_backup_coverage')).toMatch(/^777\t.*\t\(no such guest\)$/m);
    expect(answer(role, 'list_storage_content', { storage: 'vault' })).toMatch(/\t777\t\(no such guest\)\t/);
  });

  it('a backup is reported as definitely missing only if every storage that could hold it was read', () => {
    // A job excludes this guest by name, so its finding is info, and has a row only in the data.
    const { viewData } = answers.get(keyOf(role, 'get_guest', { vmid: 310 })) ?? {};
    const { id, evidence } = z.object({ id: Cells, evidence: Cells }).parse(viewData?.['findings']);
    // Storage pbs-attic is disabled, so it wasn't read.
    expect(evidence[id.indexOf('PVE-B01')]).toBe('excluded from job weekly-rest; no backup found in what could be read');
    expect(answer(role, 'get_guest', { vmid: 340 })).toContain("there may be a backup on a storage that couldn't be read");
  });

  it("a guest's task list has the runs of jobs that failed for it", () => {
    const run = 'UPID:pve1:00002B94:01EE6759:6B21F7A9:vzdump::root@pam:';
    expect(answer(role, 'list_recent_tasks', { vmid: 302 })).toContain(run);
    expect(answer(role, 'get_guest', { vmid: 303, sections: ['tasks'] })).toContain(run);
  });

  it('no answer claims that the cluster can lose a node', () => {
    for (const args of BASEMENT_QUESTIONS['check_capacity'] ?? [])
      expect(answer(role, 'check_capacity', args).split('\n')[0]).toContain(
        args['node'] === 'pve3' ? 'pve3 (offline)' : 'quorum is lost and no guest can start',
      );
  });

  it('a failed backup of one guest gives the reason from its log, not "job errors"', () => {
    expect(answer(role, 'check_backup_coverage')).toMatch(/^311\t.*\tlast 7 runs failed: job failed with err -5 - Input/m);
  });

  it("a job with no retention settings inherits the storage's", () => {
    expect(answer(role, 'list_backup_jobs')).toMatch(
      /^weekly-rest\t.*\tkeep-daily=7,keep-monthly=6,keep-weekly=4 \(set on vault\)\t/m,
    );
  });

  it('notes explain only columns that appear in the answer', () => {
    expect(answer(role, 'check_capacity', { node: 'pve3' })).not.toContain('if_node_fails');
  });

  it('a shared storage has the same forecast with and without node=', () => {
    const forecast = (args: object) =>
      tableOf(answer(role, 'check_capacity', args), 'storages').find((row) => row['storage'] === 'vault')?.['full_in'];
    expect([{}, { node: 'pve2' }, { node: 'pve3' }].map(forecast)).toEqual(['79 d', '79 d', '79 d']);
  });

  it('tasks that began in the same second keep their order', () => {
    expect(answer(role, 'get_incident_timeline', { since: '24h', severity: 'info' })).toMatch(
      /06:12Z.*stop of 311.*\n.*start of 311/,
    );
    expect(answer(role, 'list_recent_tasks')).toMatch(/:0001C76D:.*\n.*:0001C750:/);
  });

  it("an offline node isn't reported as missing data for a storage that it doesn't have", () => {
    expect(answer(role, 'list_storage_content', { storage: 'mirror' })).not.toContain('pve3');
  });

  it("an offline node's health check starts by reporting that it is offline", () => {
    expect(answer(role, 'check_health', { node: 'pve3' })).toMatch(/^pve3 is offline/);
  });

  it("guest permissions don't mention propagation", () => {
    expect(answer(role, 'review_access', { on: '310' })).not.toContain('propagates');
  });

  it('a paused guest that HA ignores is neither managed nor running', () => {
    expect(answer(role, 'get_ha_status')).toContain('manages 2 guests (and ignores 1)');
    expect(answer(role, 'get_guest_status', { vmid: 340 })).toContain('ha: ignored');
    expect(answer(role, 'search_inventory', { depends_on: 'node:pve1' })).toContain('9 guests (4 running)');
  });

  it('free space is the space that the nodes report as available', () => {
    expect(answer(role, 'list_storage', { node: 'pve1' })).toMatch(/\t75\.1 GiB\t/);
  });

  it("a pool administrator isn't reported as a cluster administrator", () => {
    expect(answer(role, 'review_access')).not.toMatch(/^(?:warning|administrators).*dora@pve/m);
  });
});

it('a container depends on the storage whose directory it mounts', () => {
  expect(answer('admin', 'search_inventory', { depends_on: 'storage:vault' })).toMatch(
    /^running\tguest\t402\t.*would get I\/O errors on mp1$/m,
  );
});

it("if access to a guest's configuration is denied, its checks are skipped rather than partly run", () => {
  const health = answer('audit', 'check_health', { vmid: 402 });
  const data = answers.get(keyOf('audit', 'check_health', { vmid: 402 }))?.viewData;
  const { checks, run, why } = Incomplete.parse(data?.['incomplete_checks']);
  const row = checks.findIndex((ids) => ids.includes('G11'));
  expect([run[row], why[row]]).toEqual(['no', expect.stringContaining('guest 402: needs VM.Config.Options')]);
  expect(health).toMatch(/^Not checked: .* Hidden from this token: settings \(guest 402\); /m);
  expect(health).toContain('PVE-F06');
});

it("answers to a token that sees two guests don't claim to cover all guests", () => {
  expect(answer('saver', 'list_guests')).toMatch(/^Found 2 visible guests/);
  expect([headlineOf(answer('saver', 'list_pools')), ...linesOf(answer('saver', 'list_pools'), 'Note')]).toMatchInlineSnapshot(`
    [
      "Found 0 visible pools. 2 visible guests are not in any visible pool. This token can't see all pools or guests.",
    ]
  `);
  expect(linesOf(answer('saver', 'check_backup_coverage'), 'Note')).toMatchInlineSnapshot(`
    [
      "On shared storage, backups whose guest isn't here may belong to another cluster.",
    ]
  `);
});

describe('as saver, who can see two guests and a storage', () => {
  it('checks that could not be run are not reported as passed', () => {
    expect(headlineOf(answer('saver', 'check_health', { area: ['backups'] }))).toBe(
      "pve3 is offline, so it couldn't be checked, and this token can't see everything. Nothing could be checked. This token sees only guests 301, 401 and storage vault.",
    );
  });

  it('data that needs another privilege is reported as hidden', () => {
    const timeline = answer('saver', 'get_incident_timeline', { since: '24h' });
    expect(timeline).toContain('Hidden: HA status: needs Sys.Audit on /');
    expect(timeline).not.toContain('Hidden: some');
  });
});

describe('data that only an administrator can see is reported as hidden for an auditor', () => {
  it.each([
    ['check_health', { deep: true }, /PVE-B11.*only 1041 bytes/, /^Not checked\b.*backup sizes and verification/m],
    ['get_guest', { vmid: 401 }, /only 1041 bytes/, /^Not checked\b.*backup size/m],
    ['get_guest', { vmid: 305 }, /It can't start/, /^Not checked\b.*whether the guest's disks exist/m],
  ])('%s %j', (tool, args, found, hidden) => {
    expect(answer('admin', tool, args)).toMatch(found);
    expect(answer('admin', tool, args)).not.toMatch(hidden);
    expect(answer('audit', tool, args)).toMatch(hidden);
  });
});

describe('a token with privileges on individual guests', () => {
  it('gets guest agent checks for those guests', () => {
    expect(answer('saver', 'check_health', { deep: true })).not.toContain('VM.GuestAgent.Audit');
  });

  it('is warned where its existing permissions would override a suggested grant', () => {
    const direct = 'set directly';
    expect(answer('saver', 'check_token_access', { risky: true })).toContain(`${direct} on /storage/vault override`);
    expect(answer('saver', 'check_token_access', { risky: true })).toContain(`${direct} on /vms/301, /vms/401 override`);
    expect(answer('audit', 'check_token_access', { risky: true })).not.toContain(direct);
  });

  it('does not see backups of hidden guests as orphans', () => {
    expect(answer('saver', 'check_backup_coverage')).toContain('backups of 2 deleted or foreign guests');
    expect(
      tableOf(answer('saver', 'check_backup_coverage'), 'orphans')
        .map((row) => row['vmid'])
        .sort(),
    ).toEqual(['450', '777']);
  });
});
