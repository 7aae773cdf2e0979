import { fileBackup, serverBackup } from './backups-data.ts';
import { plant } from './canaries.ts';
import { WEEKLY_GUESTS } from './jobs-data.ts';
import { localTime, night } from './nights.ts';
import { createRandom, type Random } from './random.ts';
import type { CanarySink, DemoTask, GuestType, TaskSpec, WorldCore } from './types.ts';
import { DAY, HOUR, MINUTE } from './units.ts';
import { type BackupRun, type BackupSite, vzdumpTask } from './vzdump-log.ts';

export type { TaskSpec };

function hex8(value: number): string {
  return value.toString(16).toUpperCase().padStart(8, '0');
}

/** Collects the tasks of one node; process ids are assigned in the order of creation. */
export class TaskList {
  readonly tasks: DemoTask[] = [];
  readonly #node: string;
  #pid = 4000;

  constructor(node: string) {
    this.#node = node;
  }

  add(spec: Omit<TaskSpec, 'node'>): void {
    const pid = this.#pid++;
    const pstart = (pid * 100) % 0xffffffff;
    const id = spec.id ?? '';
    const who = spec.who ?? 'root@pam';
    const [user = who, tokenid] = who.split('!');
    const status = spec.seconds === undefined ? undefined : (spec.status ?? 'OK');
    const log = spec.log;
    this.tasks.push({
      upid: `UPID:${this.#node}:${hex8(pid)}:${hex8(pstart)}:${hex8(spec.starttime)}:${spec.type}:${id}:${who}:`,
      node: this.#node,
      pid,
      pstart,
      starttime: spec.starttime,
      ...(spec.seconds === undefined ? {} : { endtime: spec.starttime + spec.seconds }),
      type: spec.type,
      id,
      user,
      ...(tokenid === undefined ? {} : { tokenid }),
      ...(status === undefined ? {} : { status }),
      log: () => (log === null ? undefined : log ? log() : usualLog(spec.type, id, status)),
    });
  }

  /** Newest first, as in the task index. */
  sorted(): DemoTask[] {
    return [...this.tasks].sort((left, right) => right.starttime - left.starttime || right.pid - left.pid);
  }
}

/** The last line of a worker's log. */
function lastLine(status: string): string {
  if (status === 'OK') return 'TASK OK';
  return status.startsWith('WARNINGS: ') ? `TASK ${status}` : `TASK ERROR: ${status}`;
}

function usualLog(type: string, id: string, status: string | undefined): string[] {
  const body: Record<string, string[]> = {
    qmstart: [],
    qmsnapshot: [`snapshotting 'drive-scsi0' (local-lvm:vm-${id}-disk-0)`],
    vzstart: [],
    qmigrate: [`starting migration of VM ${id} to node 'pve2' (10.20.0.12)`, 'starting VM on remote node'],
    aptupdate: ['starting apt-get update', 'Hit:1 http://deb.debian.org/debian trixie InRelease', 'Reading package lists...'],
    imgcopy: ['create full clone of drive scsi0'],
  };
  const lines = body[type] ?? [];
  return status === undefined ? [...lines, 'still at work'] : [...lines, lastLine(status)];
}

const NIGHTLY = '--pool prod --storage pbs-main --mode snapshot --quiet 1';

/** What a cluster's tasks are made from. */
export interface TaskSite extends BackupSite, CanarySink, Pick<WorldCore, 'backups' | 'guestsOn'> {}

/** Creates a node's tasks, newest first, with the `runs` that back up its generated guests. `now` is in epoch seconds. */
export function createTasks(site: TaskSite, node: string, runs: readonly BackupRun[], now: number, seed: string): DemoTask[] {
  if (node === 'pve3') return [];
  const list = new TaskList(node);
  const ids = (type: GuestType): number[] =>
    site
      .guestsOn(node)
      .filter((guest) => guest.type === type)
      .map(({ vmid }) => vmid);
  if (node === 'pve1') pve1Tasks(list, site, now);
  else if (node === 'pve2') pve2Tasks(list, site, now);
  else routine(list, createRandom(`${seed}/tasks/${node}`), now, 40, ids('qemu'), ids('lxc'));
  for (const run of runs) list.add(vzdumpTask(site, run));
  return list.sorted();
}

type NightlyRow = readonly [vmid: number, type: GuestType, minute: number, seconds: number, error?: string];

function nightlyRun(starttime: number, external: readonly number[], rows: readonly NightlyRow[]): BackupRun {
  const attempts = rows.map(([vmid, type, minute, seconds, error]) => ({
    backup: serverBackup('pbs-main', vmid, type, starttime + minute * MINUTE),
    seconds,
    error,
  }));
  return { starttime, command: NIGHTLY, external, attempts };
}

/** Adds the run with which someone made a guest's newest backup on a storage. */
function manualBackup(list: TaskList, site: TaskSite, node: string, vmid: number, storage: string): void {
  const backup = site.backups(storage, node).findLast((one) => one.vmid === vmid);
  if (backup === undefined) throw new Error(`the data set has no backup of ${vmid} on ${storage}`);
  const command = `${vmid} --storage ${storage} --node ${node} --mode snapshot --remove 0`;
  list.add(vzdumpTask(site, { starttime: backup.ctime, id: String(vmid), command, attempts: [{ backup, seconds: 80 }] }));
}

function pve1Tasks(list: TaskList, site: TaskSite, now: number): void {
  const random = createRandom('tasks/pve1');
  for (let day = 13; day >= 0; day--) list.add(vzdumpTask(site, nightlyOnPve1(now, day)));
  for (let week = 1; week >= 0; week--) list.add(vzdumpTask(site, weeklyOnPve1(now, week)));
  specialTasks(list, site, now);
  routine(list, random, now, 58, [100, 104, 111, 112, 113, 115, 116], [200, 203, 204]);
  list.add({
    type: 'vzdump',
    id: '116',
    starttime: now - 11 * MINUTE,
    who: 'root@pam',
    log: () => [
      'INFO: starting new backup job: vzdump 116 --storage pbs-main',
      'INFO: Starting Backup of VM 116 (qemu)',
      `INFO: Backup started at ${localTime(now - 11 * MINUTE)}`,
      'INFO: status = running',
      'INFO:  41% (16.4 GiB of 40.0 GiB) in 9m 50s',
    ],
  });
  list.add(vzdumpTask(site, hookedRun(now - DAY - HOUR)));
  manualBackup(list, site, 'pve1', 113, 'nas-backup');
}

function nightlyOnPve1(now: number, day: number): BackupRun {
  return nightlyRun(
    night(now, day, 2, 0),
    [120, 122, 130, 221],
    [
      [100, 'qemu', 2, 310],
      [101, 'qemu', 9, 1800],
      [111, 'qemu', 41, 640],
      [116, 'qemu', 52, 300, day < 2 ? "VM 116 qmp command 'backup' failed - got timeout" : undefined],
      [200, 'lxc', 58, 58],
      [203, 'lxc', 59, 42],
    ],
  );
}

function weeklyOnPve1(now: number, week: number): BackupRun {
  const starttime = night(now, 3 + 7 * week, 1, 0);
  const attempts = WEEKLY_GUESTS.map(([vmid, type], index) => ({
    backup: fileBackup('nas-backup', vmid, type, starttime + index * 3 * MINUTE),
    seconds: 170,
  }));
  const locked = {
    backup: fileBackup('nas-backup', 202, 'lxc', starttime + 36 * MINUTE - 5),
    seconds: 0,
    error: 'CT is locked (snapshot-delete)',
  };
  return {
    starttime,
    command: '--all 1 --exclude 102,106,117,205 --node pve1 --storage nas-backup --mode snapshot --compress zstd --quiet 1',
    attempts: [...attempts, locked].sort((left, right) => left.backup.ctime - right.backup.ctime),
  };
}

const HOOK_TOKEN = '5f0dca9a-ca9a-4a11-8a11-0ca9a47ca9a4';

/** VM 104 is backed up with a hook script that prints a secret. */
function hookedRun(starttime: number): BackupRun {
  const hookLines = [
    `HOOK: curl -H 'Authorization: PVEAPIToken=ops@pve!hook=${HOOK_TOKEN}' https://10.20.0.12:8006/`,
    'HOOK: Größe geprüft ✓',
  ];
  const attempts = [{ backup: fileBackup('local', 104, 'qemu', starttime), seconds: 90, hookLines }];
  return { starttime, id: '104', command: '104 --storage local --script /usr/local/bin/hook.pl', attempts };
}

/** Adds the edge cases: failed and interrupted tasks, and tasks whose log is long, missing or contains secrets. */
function specialTasks(list: TaskList, site: TaskSite, now: number): void {
  const signedUrl = plant(site, '/nodes/pve1/tasks log of download', 'CANARYsigMy7sY1wGj9');
  const tokenInUrl = plant(site, '/nodes/pve1/tasks log of download userinfo', 'CANARY-urluser-Nz3uZ8xHk5');
  plant(site, '/nodes/pve1/tasks log of vzdump hook', HOOK_TOKEN);
  const acmeKey = plant(site, '/nodes/pve1/tasks log of acmenewcert', 'CANARY-acmelog-Ob8vA4yIl2');
  const statusSecret = plant(site, '/nodes/pve1/tasks status', 'CANARY-status-Pc1wB9zJm6');
  const restoreSecret = plant(site, '/nodes/pve1/tasks log of qmrestore', 'CANARY-restore-Qd5xC0aKn8');
  const ticket = plant(site, '/nodes/pve1/tasks log of hookscript', 'PVE:root@pam:6A0CA9A4::CANARYticketRe7yD2bLo1');
  list.add({
    type: 'aptupdate',
    starttime: now - 5 * DAY,
    seconds: 40,
    log: () => [
      ...Array.from(
        { length: 1200 },
        (_unused, index) =>
          `Get:${index + 1} http://deb.debian.org/debian trixie/main amd64 package-${index + 1} [${900 + index} kB]`,
      ),
      'TASK OK',
    ],
  });
  list.add({
    type: 'imgdownload',
    id: 'debian-13-genericcloud-amd64.qcow2',
    starttime: now - 4 * DAY,
    seconds: 63,
    who: 'ops@pve!full',
    log: () => [
      `downloading https://deploy:${tokenInUrl}@images.demo.example/debian-13.qcow2?X-Amz-Credential=demo&X-Amz-Signature=${signedUrl}&X-Amz-Expires=900 to /var/lib/vz/import/debian-13.qcow2`,
      '--2026-01-02 10:00:00--  https://images.demo.example/debian-13.qcow2',
      'HTTP request sent, awaiting response... 200 OK',
      "download of 'https://images.demo.example/debian-13.qcow2' to '/var/lib/vz/import/debian-13.qcow2' finished",
      'TASK OK',
    ],
  });
  list.add(vzdumpTask(site, hookedRun(now - 2 * DAY - HOUR)));
  list.add({
    type: 'acmenewcert',
    starttime: now - 7 * DAY,
    seconds: 35,
    log: () => [
      'Loading ACME account details',
      'Placing ACME order',
      `plugin output: CF_Token=${acmeKey}`,
      'All domains validated!',
      'TASK OK',
    ],
  });
  list.add({
    type: 'vzcreate',
    id: '204',
    starttime: now - 7 * DAY - 600,
    seconds: 120,
    who: 'ops@pve!full',
    status: 'WARNINGS: 2',
    log: () => [
      'extracting archive',
      'WARN: Systemd 257 detected. You may need to enable nesting.',
      'WARN: second',
      'TASK WARNINGS: 2',
    ],
  });
  list.add({
    type: 'qmigrate',
    id: '104',
    starttime: now - 6 * DAY,
    seconds: 300,
    who: 'erik@pve!script',
    status: "migration aborted – can't connect to host (exit code 255)",
    log: () => [
      "starting migration of VM 104 to node 'pve3' (10.20.0.13)",
      "can't connect to host",
      'TASK ERROR: migration aborted',
    ],
  });
  list.add({
    type: 'vncproxy',
    id: '100',
    starttime: now - 3 * DAY,
    seconds: 60,
    who: 'erik@pve',
    status: 'unexpected status',
    log: () => ['starting vnc proxy'],
  });
  list.add({ type: 'srvreload', id: 'networking', starttime: now - 3 * DAY + 500, seconds: 1, log: () => [] });
  list.add({
    type: 'qmclone',
    id: '103',
    starttime: now - 3 * DAY + 1000,
    seconds: 100,
    who: 'erik@pve',
    status: 'interrupted by signal',
    log: null,
  });
  list.add({
    type: 'qmrestore',
    id: '117',
    starttime: now - 8 * DAY,
    seconds: 12,
    status: `command 'proxmox-backup-client restore --repository pve@pbs:main --password=${statusSecret} vm/117' failed: exit code 255`,
    log: () => [
      'new volume ID is local-lvm:vm-117-disk-0',
      `Error: authentication failed, PBS_PASSWORD=${restoreSecret}`,
      `TASK ERROR: command 'proxmox-backup-client restore --repository pve@pbs:main --password=${statusSecret} vm/117' failed: exit code 255`,
    ],
  });
  list.add({ type: 'qmstart', id: '106', starttime: now - 2 * DAY, seconds: 1, status: "storage 'nosuchstore' does not exist" });
  list.add({
    type: 'qmstart',
    id: '107',
    starttime: now - 2 * DAY + 300,
    seconds: 31,
    status: 'start failed: QEMU exited with code 1',
    log: () => [
      'Resuming suspended VM',
      `hookscript said: PVEAuthCookie=${ticket}`,
      'kvm: -drive file=/var/lib/vz/images/107/vm-107-disk-0.qcow2: Could not open: No such file or directory',
      'TASK ERROR: start failed: QEMU exited with code 1',
    ],
  });
  list.add({ type: 'resize', id: '113', starttime: now - 30 * HOUR, seconds: 2, status: 'connection timed out' });
  list.add({ type: 'qmmove', id: '108', starttime: now - 29 * HOUR, seconds: 700, who: 'ops@pve', status: 'received interrupt' });
  list.add({
    type: 'qmsnapshot',
    id: '109',
    starttime: now - 9 * DAY,
    seconds: 600,
    status: 'unexpected status',
    log: () => ["snapshotting 'drive-scsi0' (tank:vm-109-disk-0)"],
  });
}

/** Adds routine tasks for the last eleven days. */
function routine(
  list: TaskList,
  random: Random,
  now: number,
  count: number,
  vms: readonly number[],
  cts: readonly number[],
): void {
  const users: readonly [string, ...string[]] = ['root@pam', 'ops@pve', 'erik@pve', 'erik@pve!script', 'root@pam'];
  const kinds: readonly [string, ...string[]] = [
    'qmstart',
    'qmshutdown',
    'qmsnapshot',
    'qmdelsnapshot',
    'vzstart',
    'vncproxy',
    'aptupdate',
    'qmconfig',
  ];
  for (let index = 0; index < count; index++) {
    const type = random.pick(kinds);
    const pool = type.startsWith('vz') ? cts : vms;
    const guest = pool[random.int(0, pool.length - 1)];
    const chance = random.next();
    list.add({
      type,
      id: type === 'aptupdate' || guest === undefined ? '' : String(guest),
      starttime: now - random.int(2 * HOUR, 11 * DAY),
      seconds: random.int(1, 95),
      who: random.pick(users),
      ...(chance < 0.06
        ? { status: 'timeout waiting on systemd' }
        : chance < 0.1
          ? { status: 'WARNINGS: 1', log: () => ['WARN: device is still in use', 'TASK WARNINGS: 1'] }
          : {}),
    });
  }
}

function pve2Tasks(list: TaskList, site: TaskSite, now: number): void {
  const random = createRandom('tasks/pve2');
  const cifs = plant(site, '/nodes/pve2/tasks log of vzdump', 'CANARY-cifslog-Sf9zE6cMp3');
  for (let day = 13; day >= 0; day--) {
    const rows: NightlyRow[] = [
      [120, 'qemu', 4, 900],
      [122, 'qemu', 20, 200, day < 12 ? 'VM 122 not running after guest-agent freeze, job aborted' : undefined],
      [221, 'lxc', 33, 80],
    ];
    list.add(vzdumpTask(site, nightlyRun(night(now, day, 2, 0), [100, 101, 111, 116, 130, 200, 203], rows)));
  }
  list.add({
    type: 'vzdump',
    id: '121',
    starttime: now - 4 * DAY - 3 * HOUR,
    seconds: 8,
    status: "unable to open backup directory '/mnt/backup/dump'",
    log: () => [
      'INFO: starting new backup job: vzdump 121 --storage backup-dir --quiet 1',
      `INFO: mount -o username=svc,password=${cifs} //filer/Backups`,
      "TASK ERROR: unable to open backup directory '/mnt/backup/dump'",
    ],
  });
  list.add({ type: 'startall', starttime: now - 203 * DAY + 60, seconds: 180 });
  list.add({ type: 'vzstart', id: '220', starttime: now - 22 * HOUR, seconds: 4, status: "startup for container '220' failed" });
  routine(list, random, now, 44, [120, 121, 122, 124], [220, 221]);
  list.add({
    type: 'qmclone',
    id: '123',
    starttime: now - 4 * MINUTE,
    who: 'ops@pve!full',
    log: () => ['create full clone of drive scsi0 (ceph-rbd:base-123-disk-0)', 'transferred 3.1 GiB of 10.0 GiB (31.00%)'],
  });
  manualBackup(list, site, 'pve2', 121, 'backup-dir');
  manualBackup(list, site, 'pve2', 220, 'backup-dir');
  manualBackup(list, site, 'pve2', 220, 'local');
}
