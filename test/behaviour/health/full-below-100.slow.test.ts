/** A container runs out of disk space or memory, and a disk overheats, before any figure or flag of Proxmox VE says so. */

import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { hardDisk } from 'fake-proxmox/world/disk-shapes.ts';
import { ext4Reserve } from 'fake-proxmox/world/guest-builder.ts';
import { expect, test } from 'vitest';
import { observe } from '../../../src/models/metrics/observe.ts';
import { readForReport } from '../../../src/report/read-for-report.ts';
import type { SavedRun } from '../../../src/report/runs.ts';
import { between, historyOf } from '../../support/histories.ts';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { reportOf } from '../../support/reports.ts';

const GIB = 2 ** 30;
const HISTORY = '/nodes/{node}/lxc/{vmid}/rrddata';

/** Adds a container on ext4. `share` is of its usable size. */
function addContainer(lab: HomeLab, vmid: number, { share = 0.3, gib = 8, memory = 0.5 } = {}) {
  const row = { maxdisk: gib * GIB, disk: share * (gib * GIB - ext4Reserve(gib * GIB)), mem: memory * 2 * GIB };
  lab.addGuest(vmid, { type: 'lxc', config: { rootfs: `tank:vm-${vmid}-disk-0,size=${gib}G` }, row });
  return row;
}

function labWith(...containers: readonly object[]): HomeLab {
  const lab = new HomeLab();
  for (const [index, container] of containers.entries()) addContainer(lab, 100 + index, container);
  return lab;
}

const dataOf = async (lab: HomeLab, tool: string, args = {}) => (await lab.ask(tool, args, { form: 'structured' })).structured;

async function gradesOf(lab: HomeLab, id: string, args = {}, tool = 'check_health') {
  const { text } = await lab.ask(tool, args);
  return [...text.matchAll(new RegExp(`^(\\w+)\\t(?:PVE-)?${id}\\t`, 'gm'))].map(([, severity]) => severity);
}

/** Makes a report on each day, after that day's change, and returns the reports. */
async function makeReports(lab: HomeLab, days: readonly ((now: number) => unknown)[]) {
  const reports = [];
  let saved: SavedRun | undefined;
  for (const [day, change] of [() => undefined, ...days].entries()) {
    change(NOW + day * DAY);
    const { runtime, clock } = lab.start(createSimulatedClock(1000 * (NOW + day * DAY)));
    const session = { ...runtime.session(), isForReport: true };
    const report = reportOf(
      await clock.run(readForReport({ ...runtime, session: () => session }, false, { budgetMs: 300_000 })),
      saved,
    );
    await clock.run(runtime.close());
    saved = report.saved;
    reports.push(report);
  }
  return reports.slice(1);
}

/** Returns what each day's report says about the check. */
async function reportDaily(lab: HomeLab, id: string, days: readonly ((now: number) => unknown)[]) {
  return (await makeReports(lab, days)).map(({ comparison }) => {
    const changes = comparison?.changes.filter(({ finding }) => finding.check === id && finding.severity !== 'info');
    return changes?.map(({ kind }) => kind).join();
  });
}

/** Gives each container an hour's history, with the percentage of each minute that it waited for memory. */
function recordWaits(lab: HomeLab, percents: readonly (number | undefined)[]): void {
  lab.responses[HISTORY] = percents.map((percent, index) => ({
    time: NOW - 60 * (percents.length - 1 - index),
    cpu: 0.03,
    mem: GIB,
    pressurememorysome: percent,
  }));
}

const minutes = (count: number, percent: number | undefined) => Array.from({ length: count }, () => percent);

test.each([
  ['that is full', { share: 1 }, ['critical']],
  ['of 4 TiB that is full, whose reserve is no ample room', { share: 1, gib: 4096 }, ['critical']],
  ['that Proxmox VE shows below the limit', { share: 0.91 }, ['warning']],
  ['with room', { share: 0.89 }, []],
])('a container %s is judged alike by the health check and get_guest', async (_, container, grades) => {
  const lab = labWith(container);
  expect(await gradesOf(lab, 'G03')).toEqual(grades);
  expect(await gradesOf(lab, 'G03', { vmid: 100 }, 'get_guest')).toEqual(grades);
});

test("the tools show the usable share, and Proxmox VE's beside it", async () => {
  const lab = labWith({ share: 1 });
  lab.responses[HISTORY] = [{ time: NOW, cpu: 0.03, maxdisk: 8 * GIB, disk: lab.guests[0].row.disk }];
  const shown = expect.closeTo(94.8, 0);
  expect((await dataOf(lab, 'get_guest', { vmid: 100 })).guest).toMatchObject({
    root_disk_pct: 100,
    root_disk_in_proxmox_pct: shown,
  });
  expect((await dataOf(lab, 'get_guest_status', { vmid: 100 })).status).toMatchObject({
    disk_pct: 100,
    disk_in_proxmox_pct: shown,
  });
  expect((await dataOf(lab, 'list_guests', { sort: 'disk' })).filesystems).toMatchObject([
    { used_pct: 100, free_bytes: 0, used_in_proxmox_pct: shown },
  ]);
  expect((await lab.ask('get_metrics', { vmid: 100 })).text).toMatch(/100%.*95%/);
});

test("a history that ends in the past doesn't give today's usage", async () => {
  const lab = labWith({ share: 1 });
  lab.responses[HISTORY] = [3, 2].map((hours) => ({ time: NOW - hours * HOUR, cpu: 0.03, maxdisk: 8 * GIB, disk: GIB }));
  const { text } = await lab.ask('get_metrics', { vmid: 100, since: '4h', until: '1h' });
  expect(text).toMatch(/^disk\t/m);
  expect(text).not.toMatch(/reserve/);
});

test('a history that reaches the reserve is noticeable', () => {
  const history = historyOf('oldDay', (ago) => ({ cpu: 0.1, maxdisk: 1, disk: between(ago, 5, 3) ? 0.94 : 0.5 }));
  expect(observe(history, 'guest').map(({ isSevere }) => isSevere)).toEqual([true]);
});

test("a full container is called full, and isn't blamed on a ZFS pool that happens to have as much room", async () => {
  const lab = labWith({ share: 1 });
  const { maxdisk, disk } = lab.guests[0].row;
  const tank = lab.storages.find(({ storage }) => storage === 'tank');
  tank.used = tank.total - (maxdisk - disk);
  expect((await lab.ask('check_health', { check: ['G03'] })).text).toMatch(/no room left/);
});

test("list_guests says for which containers it doesn't know the reserve", async () => {
  const lab = labWith({}, {});
  expect((await lab.ask('list_guests', { sort: 'disk' })).text).not.toMatch(/may include a reserve/);
  lab.fails = ({ path }) => (path.endsWith('/100/pending') ? { status: 500, reason: 'broken' } : undefined);
  expect((await lab.ask('list_guests', { sort: 'disk' })).text).toMatch(/1 container .*may include a reserve/);
});

test.each([
  ['get_guest', 'guest_details', 'root_disk_in_proxmox_pct'],
  ['get_guest_status', 'status_by_guest', 'disk_in_proxmox_pct'],
])("%s shows Proxmox VE's figure for several containers too", async (tool, section, key) => {
  const data = await dataOf(labWith({ share: 1 }, {}), tool, { vmid: [100, 101] });
  expect(data[section][0][key]).toBeCloseTo(94.8, 0);
});

test('the forecast ends at the reserve, even if Proxmox VE shows less than the limit', async () => {
  const lab = labWith({ share: 0.94 });
  const { disk } = lab.guests[0].row;
  const growthPerDay = disk / 94;
  lab.responses[HISTORY] = Array.from({ length: 121 }, (_, age) => ({
    time: NOW - age * 6 * HOUR,
    disk: disk - (age / 4) * growthPerDay,
  }));
  expect((await lab.ask('check_health')).text).toMatch(/G03.*full in 6(?:\.0)? d/);
});

test.each([0.91, 1])(
  "a report calls a container at %d neither resolved nor better while its configuration can't be read",
  async (share) => {
    const lab = labWith({}, {});
    const { row } = lab.guests[0];
    const usable = row.disk / 0.3;
    const changes = await reportDaily(lab, 'PVE-G03', [
      () => (row.disk = share * usable),
      () => (lab.fails = ({ path }) => (path.endsWith('/100/pending') ? { status: 500, reason: 'broken' } : undefined)),
      () => (lab.fails = () => undefined),
      () => (row.disk = 0.89 * usable),
    ]);
    expect(changes).toEqual(['new', share === 1 ? '' : 'unchecked', '', 'resolved']);
  },
);

test.each([
  ['for an hour', minutes(60, 13), ['warning']],
  ['for the last minutes', [...minutes(57, 0), ...minutes(3, 90)], []],
  ['since it started three minutes ago', minutes(3, 90), []],
  ['on a node that records no pressure', minutes(60, undefined), []],
])('a nearly full container that has waited for memory %s', async (_, percents, grades) => {
  const lab = labWith({ memory: 0.86 });
  recordWaits(lab, percents);
  expect(await gradesOf(lab, 'G04')).toEqual(grades);
  expect(await gradesOf(lab, 'G04', { vmid: 100 }, 'get_guest')).toEqual(grades);
});

test('a minute after a hole in the history counts as one minute', async () => {
  const lab = labWith({ memory: 0.86 });
  recordWaits(lab, [...minutes(59, 0), 90]);
  lab.responses[HISTORY].splice(10, 49);
  expect(await gradesOf(lab, 'G04')).toEqual([]);
});

test('a second check within a minute reads no pressure again', async () => {
  const lab = labWith({ memory: 0.86 });
  recordWaits(lab, minutes(60, 0));
  const server = lab.serve();
  const countReads = async () => (await server.ask('check_health')).sent.filter(({ template }) => template === HISTORY).length;
  expect(await countReads()).toBe(1);
  await server.pass(20);
  expect(await countReads()).toBe(0);
  await server.close();
});

test('pressure that comes and goes is held open, and a missing history ends nothing', async () => {
  const lab = labWith({ memory: 0.86 });
  recordWaits(lab, minutes(60, 0));
  const days = [13, 'missing', 0, 13, 0, 13].map(
    (percent) => () => recordWaits(lab, percent === 'missing' ? [] : minutes(60, percent)),
  );
  expect(await reportDaily(lab, 'PVE-G04', days)).toEqual(['new', 'unchecked', 'resolved', 'new', '', '']);
});

/** Lets the kernel log a kill at each of these times, by default in container 100. */
function logKills(lab: HomeLab, times: readonly number[], cgroup = '/lxc/100'): void {
  const lines = times.flatMap((time) => [
    [time, `oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=${cgroup},task_memcg=${cgroup}/ns,task=db,pid=41`],
    [time, 'Memory cgroup out of memory: Killed process 41 (db) total-vm:2137640kB'],
  ]);
  logLines(lab, lines);
}

function logLines(lab: HomeLab, lines: readonly (readonly [number, string])[]): void {
  lab.privileges = [...new Set([...lab.privileges, 'Sys.Syslog'])];
  const since = NOW - 9 * DAY;
  const entries = [[since, 'eno1: link is up'], ...lines].map(([time, msg]) => ({ t: 1e6 * time, id: 'kernel', p: 3, msg }));
  const cursor = ({ t }, index: number) => ({ ty: 'cursor', c: `s=1;i=${index};b=1;t=${t.toString(16)}` });
  lab.responses['/nodes/{node}/journal'] = [cursor(entries[0], 1), ...entries, cursor(entries.at(-1), entries.length)];
}

test.each([
  ['once', [5 * HOUR], 'info'],
  ['twice within a minute', [5 * HOUR + 30, 5 * HOUR], 'info'],
  ['again and again', [9 * HOUR, 5 * HOUR], 'warning'],
])('a container whose processes were killed %s', async (_, ages, grade) => {
  const lab = labWith({});
  logKills(
    lab,
    ages.map((age) => NOW - age),
  );
  expect(await gradesOf(lab, 'N18', { check: ['N18'] })).toEqual([grade]);
});

test("kills in a node's own service stay an info", async () => {
  const lab = labWith({});
  logKills(lab, [NOW - 9 * HOUR, NOW - 5 * HOUR], '/system.slice/db.service');
  expect(await gradesOf(lab, 'N18', { check: ['N18'] })).toEqual(['info']);
});

test('any other logged fault is news every time', async () => {
  const lab = labWith({});
  logLines(lab, []);
  const poolFull = 'device-mapper: thin: 252:4: switching pool to out-of-data-space (queue IO) mode';
  const days = [1, 0, 1, 0, 1].map((count) => (now: number) => logLines(lab, count === 0 ? [] : [[now - HOUR, poolFull]]));
  expect(await reportDaily(lab, 'PVE-N18', days)).toEqual(['new', '', 'new', '', 'new']);
});

test('kills that come and go are announced twice, and then held open', async () => {
  const lab = labWith({});
  logKills(lab, []);
  const days = [2, 0, 2, 1, 2, 0, 2].map(
    (count) => (now: number) => logKills(lab, [now - 9 * HOUR, now - 5 * HOUR].slice(0, count)),
  );
  expect(await reportDaily(lab, 'PVE-N18', days)).toEqual(['new', '', 'new', '', '', '', '']);
});

test('the mail promises an all-clear for recurring pressure, but not for kills, which get none', async () => {
  const lab = labWith({ memory: 0.86 });
  async function mailOnReturn(setFault: (isPresent: boolean, now: number) => void) {
    setFault(false, NOW);
    const days = [true, false, true].map((isPresent) => (now: number) => setFault(isPresent, now));
    return (await makeReports(lab, days)).at(-1).text;
  }
  expect(await mailOnReturn((isPresent) => recordWaits(lab, minutes(60, isPresent ? 13 : 0)))).toMatch(/stays open.*all-clear/);
  recordWaits(lab, minutes(60, 0));
  const mail = await mailOnReturn((isPresent, now) => logKills(lab, isPresent ? [now - 9 * HOUR, now - 5 * HOUR] : []));
  expect(mail).toMatch(/stays open(?!.*all-clear)/);
});

test('heat that comes and goes is held open', async () => {
  const lab = new HomeLab();
  function heatTo(celsius: number): void {
    const { smart, ...disk } = hardDisk(celsius);
    lab.disks = [disk];
    lab.responses['/nodes/{node}/disks/smart'] = { health: 'PASSED', ...smart };
  }
  heatTo(40);
  const days = [61, 58, 60, 58, 61].map((celsius) => () => heatTo(celsius));
  expect(await reportDaily(lab, 'PVE-D07', days)).toEqual(['new', 'resolved', 'new', '', '']);
});
