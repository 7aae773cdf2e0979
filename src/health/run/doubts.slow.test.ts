import { expect, test } from 'vitest';
import { DOUBT, innocentLab, SERVER_ERROR } from '../../../test/behaviour/health/innocent-labs.ts';
import { alarmsOf } from '../../../test/behaviour/health/slow-lab.ts';
import { HOUR } from '../../../test/support/home-lab.ts';
import { currentFindingsOf } from '../../findings/current-findings.ts';
import { CLUSTER } from '../../findings/finding.ts';
import { createCall } from '../../pve/api/call.ts';
import { FACT_NAMES } from '../all-facts.ts';
import { readHealthBase } from '../engine/read-base.ts';
import { addDoubts } from './doubts.ts';
import { examine } from './examine.ts';
import { checkOf } from './select-checks.ts';

const RESERVED = 'a storage that reserves its disks';
const SERVER = 'a backup server in a VM that leaves out its datastore';
const SCRIPTED = 'a script that backs up every guest';

function failingLab(setUp: string, request: RegExp, failure = SERVER_ERROR) {
  const lab = innocentLab(setUp);
  lab.fails = ({ path, query }) => (request.test(`${path}?${new URLSearchParams(query)}`) ? failure : undefined);
  return lab;
}

async function alarmsIn(lab) {
  const alarms = alarmsOf(await lab.ask('check_health'));
  return alarms.map(
    ({ check, on, severity, evidence }) => `${check} ${on} ${severity}${DOUBT.test(evidence) ? ' in doubt' : ''}`,
  );
}

test.each([
  [RESERVED, /disks\/zfs/, ['PVE-S03 pve1/tank critical in doubt']],
  [RESERVED, /access\/acl/, ['PVE-S03 pve1/tank critical in doubt']],
  [SERVER, /network-get-interfaces/, ['PVE-B13 101 critical in doubt']],
  ['a new container', /pve1\/tasks/, ['PVE-B10 101 critical in doubt']],
  ['a new VM', /101\/pending/, []],
])('%s, without %s', async (setUp, request, alarms) => {
  expect(await alarmsIn(failingLab(setUp, request))).toEqual(alarms);
});

test("an agent that times out puts only its own guest's alarm in doubt", async () => {
  const lab = failingLab(SERVER, /101\/agent/, { status: 500, reason: "VM 101 qmp command 'guest-info' failed - got timeout" });
  lab.addGuest(102, { config: { scsi1: 'tank:vm-102-disk-1,backup=0,size=500G' } });
  expect(await alarmsIn(lab)).toEqual(['PVE-B13 101 critical in doubt', 'PVE-B13 102 critical']);
});

test.each([{}, { check: ['B13'] }])("an agent that isn't running adds no doubt to check_health %j", async (args) => {
  const lab = innocentLab(SERVER);
  lab.guests[1].agent = 'silent';
  expect(alarmsOf(await lab.ask('check_health', args))).toMatchObject([
    { check: 'PVE-B13', evidence: expect.not.stringMatching(DOUBT) },
  ]);
});

test('hidden data adds a doubt only if the recommended token could read it', async () => {
  const hidden = failingLab(RESERVED, /disks\/zfs/, { status: 403, reason: 'Permission check failed (/, Sys.Audit)' });
  expect(await alarmsIn(hidden)).toEqual(['PVE-S03 pve1/tank critical in doubt']);
  const gap = { why: 'needs Sys.Modify on /', cause: 'denied', missingPrivilege: { privilege: 'Sys.Modify', path: '/' } };
  expect(doubtsOf([{ vmid: 100 }], [gap])).toEqual([undefined]);
});

test("data that is another node's or could excuse nothing adds no doubt", async () => {
  const sparse = failingLab(RESERVED, /disks\/zfs/);
  sparse.storages[1].sparse = 1;
  sparse.disks[0].health = 'FAILED';
  expect(await alarmsIn(sparse)).toEqual(['PVE-D01 pve1 /dev/sda critical', 'PVE-S03 pve1/tank critical']);

  const cluster = failingLab(RESERVED, /pve2\/disks\/zfs/);
  cluster.nodes = ['pve1', 'pve2', 'pve3'];
  expect(await alarmsIn(cluster)).toEqual(['PVE-S03 pve2/tank critical in doubt', 'PVE-S03 pve3/tank critical']);
});

test.each([
  ['get_cluster_overview', {}],
  ['check_health', { check: 'S03' }],
  ['get_guest', { vmid: 100 }],
  ['get_node_status', { node: 'pve1' }],
  ['list_storage', {}],
])('%s shows the doubt in the row of the alarm', async (tool, args) => {
  const { text } = await failingLab(RESERVED, /disks\/zfs/).ask(tool, args);
  expect(text).toMatch(/99% of 900 GiB; couldn't read ZFS pools/);
});

test('an inactive storage is named by the alarm about having no job, and adds no doubt', async () => {
  const lab = innocentLab(SCRIPTED);
  lab.storages[2].status = 'unknown';
  const alarm = alarmsOf(await lab.ask('check_health')).find(({ check }) => check === 'PVE-B02');
  expect(alarm.evidence).toMatch(/backups on pbs weren't read$/);
});

test('a new guest that has moved is in doubt without the tasks of its first node', async () => {
  const lab = failingLab('a new container', /pve1\/tasks/);
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  lab.guests[1].row = { node: 'pve2' };
  expect(await alarmsIn(lab)).toEqual(['PVE-B10 101 critical in doubt']);
});

test('the coverage of a guest without a backup says so if its age is unread', async () => {
  const { text } = await failingLab('a new VM whose creation is not listed', /101\/pending/).ask('check_backup_coverage');
  expect(text).toMatch(/^101\t.*may be too new/m);
});

test('a row of many objects keeps the doubt of the last', async () => {
  const lab = failingLab(SERVER, /115\/agent\/network/);
  lab.guests[1].address = '10.0.0.99';
  for (let vmid = 102; vmid <= 115; vmid += 1)
    lab.addGuest(vmid, { config: { scsi1: `tank:vm-${vmid}-disk-1,backup=0,size=${vmid}G` } });
  expect((await lab.ask('get_cluster_overview')).text).toMatch(/^critical\t.*for 115, couldn't read/m);
});

test("a doubt reaches the report's message, and the finding stays accepted", async () => {
  const lab = failingLab(SERVER, /network-get-interfaces/);
  lab.health.ignore = [{ id: 'PVE-B13', on: '101', fault: 'scsi1', reason: 'the datastore' }];
  const { clock, runtime } = lab.start();
  const call = createCall(runtime.session());
  const { verdict } = await clock.run(examine(call, await readHealthBase(call), { checks: [checkOf('B13')], isAboutAll: false }));
  await runtime.close();
  expect(currentFindingsOf(verdict)).toMatchObject([
    { on: '101', fault: 'scsi1', accepted: true, figures: expect.stringMatching(DOUBT) },
  ]);
});

test('without a job, a guest whose backups are unread counts neither as saved nor as having none', async () => {
  const lab = failingLab(SCRIPTED, /prunebackups.*vmid=101/);
  lab.addGuest(102, { backupAges: [] });
  const [unread, unsaved] = alarmsOf(await lab.ask('check_health'));
  expect(unsaved).toMatchObject({
    fault: '102',
    severity: 'warning',
    evidence: expect.stringMatching(/1 of 3 .*without one: 102$/),
  });
  expect(unread).toMatchObject({ fault: '101', severity: 'warning', evidence: expect.stringMatching(/read backups of 101/) });
  expect(unread.evidence).not.toContain('without one');
});

test("without a job, the alarm says so if the settings keep the guests' backups unread", async () => {
  const lab = innocentLab(SCRIPTED);
  lab.health.skip = ['storage-content'];
  expect(alarmsOf(await lab.ask('check_health'))).toMatchObject([
    { check: 'PVE-B02', severity: 'critical', evidence: expect.stringContaining("weren't read") },
  ]);
});

test("where only logs show backups, another node's unread log puts a guest's alarm in doubt", async () => {
  const lab = innocentLab('a script that backs up one guest');
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  lab.guests[1].row = { node: 'pve2' };
  lab.addTask('vzdump', '', 10 * HOUR);
  lab.fails = ({ path }) => {
    if (path.endsWith('/prunebackups')) return { status: 403, reason: 'Permission check failed (/vms/100, VM.Backup)' };
    return path.endsWith('/log') ? SERVER_ERROR : undefined;
  };
  expect(await alarmsIn(lab)).toEqual(['PVE-B01 101 warning in doubt']);
});

/** Returns the doubts of alarms on these objects, if the backups have these gaps. */
function doubtsOf(targets, factGaps) {
  const facts = Object.fromEntries(FACT_NAMES.map((name) => [name, { data: [], factGaps: name === 'backups' ? factGaps : [] }]));
  const findings = targets.map((on) => ({ on, evidence: '' }));
  return addDoubts(checkOf('B01'), findings, facts).map(({ doubt }) => doubt);
}

test('data that time ran out for adds a doubt, and data beyond the budget adds none', () => {
  const gaps = [
    { why: 'time ran out', cause: 'late-guests', vmids: [100] },
    { why: 'too many guests', cause: 'no-budget', vmids: [101] },
  ];
  expect(doubtsOf([{ vmid: 100 }, { vmid: 101 }], gaps)).toEqual([expect.stringMatching(DOUBT), undefined]);
});

test('neither an info nor an alarm that nothing can excuse gets a doubt', () => {
  const timedOut = { data: [], factGaps: [{ why: 'got timeout', cause: 'failed', kind: 'timeout' }] };
  const facts = Object.fromEntries(FACT_NAMES.map((name) => [name, timedOut]));
  const findings = ['warning', 'info'].map((severity) => ({ on: { vmid: 100 }, evidence: '', severity }));
  const areInDoubt = (id: string) => addDoubts(checkOf(id), findings, facts).map(({ doubt }) => doubt !== undefined);
  expect(areInDoubt('B01')).toEqual([true, false]);
  expect(areInDoubt('Q02')).toEqual([false, false]);
});

test('the work grows with the number of guests, and not with its square', () => {
  const guests = Array.from({ length: 200 }, (_, index) => ({ vmid: 100 + index }));
  let lookups = 0;
  const countingPlace = (vmid: number) => ({
    get vmid() {
      lookups += 1;
      return vmid;
    },
  });
  const gaps = guests.map(({ vmid }) => ({
    why: 'got timeout',
    cause: 'failed',
    kind: 'timeout',
    places: [countingPlace(vmid)],
  }));
  expect(doubtsOf([...guests, ...guests.map(() => CLUSTER)], gaps)).not.toContain(undefined);
  expect(lookups).toBeLessThan(10 * guests.length);
});
