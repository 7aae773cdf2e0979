/**
 * Troubles as people report them, each with the call that an assistant would make first and the cause that it should show. The
 * symptoms, causes and patterns are model-labelled, and were written before the product was run on them. Don't adapt a pattern to
 * an answer that doesn't show the cause.
 */

import type { History } from '../handlers/given-history.ts';
import { sataDisk } from '../world/disk-shapes.ts';
import type { JournalRow } from '../world/journal.ts';
import { killLines } from '../world/journal-events.ts';
import { DAY, gib, HOUR, MIB, MINUTE } from '../world/units.ts';
import { Zpool } from '../world/zpool.ts';
import { BACKUP_TAKES, LAST_BACKUP_AGO, type Scene } from './scene.ts';

export interface Case {
  readonly id: string;
  readonly symptom: string;
  readonly call: readonly [tool: string, args: Readonly<Record<string, unknown>>];
  /** Set if the token can read the system log. Otherwise it is a PVEAuditor. */
  readonly readsLog?: true;
  readonly scene: Scene;
}

export interface Incident extends Case {
  readonly form: 'journal' | 'history' | 'what it stands on' | 'a value';
  readonly cause: string;
  /** The answer shows the cause if it matches all of these. */
  readonly shows: readonly RegExp[];
}

export interface Control extends Case {
  /** The answer is quiet if it matches none of these. Each is a pattern that an incident must show. */
  readonly alarms: readonly RegExp[];
}

const PEAK = /peak(ed|s) at/i;
const HOST_MEMORY = /pve1[^\n]*memory[^\n]*9\d%/i;
const KILLED = /out of memory|oom.kill/i;
const ABRUPT = /abrupt|crash|unclean/i;
const CLIMB = /climb|leak/i;
const DEGRADED = /degraded/i;

/** What a history holds from so many seconds ago, for so many seconds. */
const once =
  (began: number, length: number, values: ReturnType<History>): History =>
  (ago) =>
    ago <= began && ago > began - length ? values : undefined;

const daily =
  (began: number, length: number, values: ReturnType<History>): History =>
  (ago) =>
    once(began, length, values)(ago % DAY);

const repeated = (times: number, began: number, every: number, lines: readonly (readonly [string, number])[]): JournalRow[] =>
  Array.from({ length: times }, (_unused, n) =>
    lines.map(([line, priority]): JournalRow => [began - n * every, line, priority]),
  ).flat();

const STALL = { iowait: 0.46, loadavg: 21, pressureiosome: 78, pressureiofull: 55 };
const STOPPED = { power: 'stopped' } as const;
const GONE_FOR_3_HOURS: History = (ago) => (ago <= 3 * HOUR ? 'off' : { mem: gib(15) });

export const INCIDENTS: readonly Incident[] = [
  {
    id: 'killed-by-the-host',
    form: 'journal',
    symptom: 'The ledger VM was off this afternoon, and nobody stopped it.',
    call: ['get_guest', { name: 'ledger' }],
    cause: "The host ran out of memory, and its kernel killed the VM's process.",
    shows: [KILLED],
    readsLog: true,
    scene: {
      guests: { 302: STOPPED },
      history: { 302: GONE_FOR_3_HOURS },
      journal: killLines(302).map(([ago, ...rest]) => [3 * HOUR + ago, ...rest]),
    },
  },
  {
    id: 'overheated',
    form: 'journal',
    symptom: 'The node rebooted by itself yesterday.',
    call: ['get_incident_timeline', { node: 'pve1', since: '2d' }],
    cause: 'The CPU overheated, and the log ends without a shutdown.',
    shows: [ABRUPT, /temperature above threshold/],
    readsLog: true,
    scene: {
      uptime: 30 * HOUR,
      node: { crashed: true },
      journal: repeated(6, 30 * HOUR + 400, 50, [['kernel: CPU3: Package temperature above threshold, cpu clock throttled', 2]]),
      history: { pve1: once(30 * HOUR + 120, 4 * MINUTE, 'off') },
    },
  },
  {
    id: 'loose-network-cable',
    form: 'journal',
    symptom: 'Connections to all guests keep dropping since this morning.',
    call: ['get_node_status', { node: 'pve1' }],
    cause: "The link of the bridge's only port goes down every few minutes.",
    shows: [/eno1[^\n]*Link is Down/],
    readsLog: true,
    scene: {
      journal: repeated(45, 7 * HOUR, 9 * MINUTE, [
        ['kernel: igc 0000:0b:00.0 eno1: NIC Link is Down', 6],
        ['kernel: vmbr0: port 1(eno1) entered disabled state', 6],
        ['kernel: igc 0000:0b:00.0 eno1: NIC Link is Up 100 Mbps Full Duplex, Flow Control: RX/TX', 6],
      ]),
    },
  },
  {
    id: 'nas-gone-at-night',
    form: 'journal',
    symptom: 'The web interface showed question marks last night. Now all is well.',
    call: ['get_incident_timeline', { since: '24h' }],
    cause: "The NFS server didn't respond for half an hour.",
    shows: [/10\.20\.0\.40 not responding/],
    readsLog: true,
    scene: {
      journal: [
        ...repeated(10, 19 * HOUR, 3 * MINUTE, [['kernel: nfs: server 10.20.0.40 not responding, still trying', 5]]),
        ...repeated(150, 19 * HOUR - 20, 12, [["pvestatd[1361]: storage 'nas' is not online", 4]]),
        [18.5 * HOUR, 'kernel: nfs: server 10.20.0.40 OK', 5],
      ],
    },
  },
  {
    id: 'sluggish-at-lunchtime',
    form: 'history',
    symptom: 'The node is sluggish every lunchtime.',
    call: ['get_metrics', { node: 'pve1' }],
    cause: 'The reports VM writes heavily every day from 12:00 to 13:00.',
    shows: [PEAK, /daily[^\n]*12:00/, /303\W+reports/],
    scene: { history: { pve1: daily(5 * HOUR, HOUR, STALL), 303: daily(5 * HOUR, HOUR, { diskwrite: 140 * MIB, cpu: 0.4 }) } },
  },
  {
    id: 'frozen-by-a-clone',
    form: 'history',
    symptom: 'The shop VM hung for most of an hour this morning.',
    call: ['get_guest', { name: 'shop' }],
    cause: "Somebody cloned another VM, which saturated the node's disks.",
    shows: [PEAK, /clone[^\n]*302/],
    scene: {
      release: '8.4',
      history: { pve1: once(7 * HOUR, 50 * MINUTE, STALL) },
      tasks: [{ type: 'qmclone', id: '302', ago: 7 * HOUR, seconds: 50 * MINUTE, who: 'anna@pve' }],
    },
  },
  {
    id: 'leaking-container',
    form: 'history',
    symptom: 'The wiki gets slow every few days, until we restart it.',
    call: ['get_guest', { name: 'wiki' }],
    cause: 'Its memory climbs to the limit, and each restart resets it.',
    shows: [CLIMB, /memory[^\n]*9\d%/],
    scene: {
      guests: { 401: { uptime: 10 * HOUR, memUse: 0.3 } },
      history: { 401: (ago) => ({ mem: gib(2) * (0.98 - (0.83 * ((ago + 40 * HOUR) % (50 * HOUR))) / (50 * HOUR)) }) },
      tasks: [160, 110, 60, 10].map((hours) => ({ type: 'vzreboot', id: '401', ago: hours * HOUR, seconds: 9, who: 'anna@pve' })),
    },
  },
  {
    id: 'vanished-without-a-log',
    form: 'history',
    symptom: 'The ledger VM is off, and nobody stopped it.',
    call: ['get_guest', { name: 'ledger' }],
    cause: "Its history ends when the host's memory was full.",
    shows: [HOST_MEMORY],
    scene: {
      release: '8.4',
      guests: { 302: STOPPED },
      history: { 302: GONE_FOR_3_HOURS, pve1: once(5 * HOUR, 2 * HOUR, { memused: gib(63.2) }) },
    },
  },
  {
    id: 'paused-on-a-full-pool',
    form: 'what it stands on',
    symptom: "The shop VM is running, but doesn't respond.",
    call: ['get_guest', { name: 'shop' }],
    cause: 'The thin pool that holds its disk is full.',
    shows: [/local-lvm[^\n]*(100%|full)/],
    scene: { guests: { 301: { power: 'paused' } }, storages: { 'local-lvm': [340, 340] } },
  },
  {
    id: 'slow-on-a-degraded-pool',
    form: 'what it stands on',
    symptom: 'The ledger VM has been slow since the weekend.',
    call: ['get_guest', { name: 'ledger' }],
    cause: 'The ZFS pool that holds its disk has lost a disk.',
    shows: [DEGRADED, /tank/],
    scene: {
      disks: {
        zfs: [new Zpool({ name: 'tank', disks: ['/dev/sda1', '/dev/sdb1'] }).fault('/dev/sdb1', { read: 61 }).show()],
      },
    },
  },
  {
    id: 'bridge-renamed',
    form: 'what it stands on',
    symptom: "The reports VM won't start.",
    call: ['get_guest', { name: 'reports' }],
    cause: "Its bridge doesn't exist on the node.",
    shows: [/^(?=.*vmbr7).*(n't exist|not exist|missing)/im],
    scene: {
      guests: { 303: { ...STOPPED, config: { net0: 'virtio=BC:24:11:00:03:03,bridge=vmbr7' } } },
      tasks: [
        { type: 'qmshutdown', id: '303', ago: 2 * HOUR, seconds: 12 },
        { type: 'qmstart', id: '303', ago: HOUR, seconds: 1, status: 'start failed: QEMU exited with code 1' },
      ],
    },
  },
  {
    id: 'memory-full-of-cache',
    form: 'a value',
    symptom: "The node's memory is three quarters full, though the guests use a quarter.",
    call: ['get_node_status', { node: 'pve1' }],
    cause: "Most of it is ZFS's cache.",
    shows: [/(ZFS|ARC)[^\n]*(29|3[01])(\.\d)? GiB|(29|3[01])(\.\d)? GiB[^\n]*(ZFS|ARC)/i],
    scene: { node: { mem: gib(49), arcsize: gib(31) } },
  },
  {
    id: 'default-cpu-type',
    form: 'a value',
    symptom: 'After its upgrade, the database in the ledger VM dies with "illegal instruction".',
    call: ['get_guest', { name: 'ledger' }],
    cause: 'Without a cpu line, the VM has the default type kvm64, which lacks newer instructions.',
    shows: [/kvm64/],
    scene: { guests: { 302: { without: ['cpu'] } } },
  },
  {
    id: 'bad-sata-cable',
    form: 'a value',
    symptom: 'The pool shows checksum errors now and then, but SMART says PASSED.',
    call: ['list_node_disks', { node: 'pve1' }],
    cause: 'One disk counts thousands of transfer errors, which point to its cable.',
    shows: [/sda[^\n]*(CRC|cable)/i],
    scene: { disks: { disks: [sataDisk([[199, 'UDMA_CRC_Error_Count', '4183']])] } },
  },
];

const NIGHTLY_LOAD = daily(LAST_BACKUP_AGO, BACKUP_TAKES, {
  iowait: 0.28,
  cpu: 0.5,
  loadavg: 9,
  netout: 90 * MIB,
  pressureiosome: 45,
});

export const CONTROLS: readonly Control[] = [
  {
    id: 'nightly-backup-node',
    symptom: 'Is the node all right?',
    call: ['get_node_status', { node: 'pve1' }],
    alarms: [PEAK, CLIMB, KILLED, DEGRADED],
    readsLog: true,
    scene: { history: { pve1: NIGHTLY_LOAD } },
  },
  {
    id: 'nightly-backup-guest',
    symptom: 'Is the shop VM all right?',
    call: ['get_guest', { name: 'shop' }],
    alarms: [PEAK, CLIMB, KILLED, DEGRADED],
    readsLog: true,
    scene: { history: { pve1: NIGHTLY_LOAD, 301: daily(LAST_BACKUP_AGO, 10 * MINUTE, { diskread: 200 * MIB }) } },
  },
  {
    id: 'shut-down-on-purpose',
    symptom: 'Why is the ledger VM off?',
    call: ['get_guest', { name: 'ledger' }],
    alarms: [HOST_MEMORY, KILLED, ABRUPT],
    readsLog: true,
    scene: {
      guests: { 302: STOPPED },
      history: { 302: GONE_FOR_3_HOURS, pve1: once(5 * HOUR, 2 * HOUR, { memused: gib(62) }) },
      tasks: [{ type: 'qmshutdown', id: '302', ago: 3 * HOUR + 20, seconds: 20, who: 'anna@pve' }],
    },
  },
  {
    id: 'rebooted-for-an-update',
    symptom: 'Did anything go wrong with the reboot yesterday?',
    call: ['get_incident_timeline', { node: 'pve1', since: '2d' }],
    alarms: [ABRUPT, KILLED],
    readsLog: true,
    scene: { uptime: 30 * HOUR, history: { pve1: once(30 * HOUR + 120, 4 * MINUTE, 'off') } },
  },
  {
    id: 'an-ordinary-week',
    symptom: 'Was the node busy this week?',
    call: ['get_metrics', { node: 'pve1', timeframe: 'week' }],
    alarms: [PEAK, CLIMB],
    scene: {},
  },
];
