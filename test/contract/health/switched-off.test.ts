/** Switching off a protection never earns "Resolved", and switching off the fault's cause does. */
import { vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { changesAfter, newsOver } from '../../support/changes-after.ts';
import { detail, details, guest, ha, job, NOW, node, replication, rule } from '../../support/health-facts.ts';
import { reviewFrom } from '../../support/small-cluster.ts';
import { CASES } from './all-cases.ts';
import { pool } from './cases-disks.ts';

const only = (...ids) => healthChecks.filter(({ id }) => ids.includes(id));
const mapValues = (map, change) => new Map([...map].map(([key, value]) => [key, change(value)]));
const switchedOff = (level) => ({ ...level, options: { ...level.options, enable: 0 } });
const GUESTS = [100, 101, 102, 103, 200, 201].map((vmid) => guest(vmid));

/** Returns the kinds of change among a check's alarms, when its case is followed by these other facts. */
function kindsAfter(id, change, firstFacts = {}) {
  const first = { guests: GUESTS, ...CASES[id].fires, ...firstFacts };
  const changes = changesAfter(only(id), first)({ ...first, ...change(first) });
  const ofAlarms = changes.filter(({ finding, was }) => (was ?? finding.severity) !== 'info');
  return [...new Set(ofAlarms.map(({ kind }) => kind))];
}

const withoutRuns = { failedRuns: [], recentFailures: [] };
const noRuns = ({ lastRuns }) => ({ lastRuns: lastRuns && { ...lastRuns, byGuest: new Map(), byNode: new Map() } });
const changeJobs = (change) => (facts) => ({
  ...withoutRuns,
  ...noRuns(facts),
  jobs: change(facts.jobs ?? [job('a'), job('b')]),
});
const changeGuestFirewalls = (change) => (facts) => {
  const guestFirewalls = mapValues(facts.guestFirewalls, (one) => ({ ...one, firewall: change(one.firewall) }));
  return { guestFirewalls, details: guestFirewalls };
};
const changeReplication = (change) => (facts) => ({
  replication: { ...facts.replication, jobs: change(facts.replication.jobs) },
});
const changeHa = (change) => (facts) => {
  const overview = facts.ha ?? ha({ 'vm:100': 'started' });
  const status = { ...overview.status, resources: change(overview.status.resources) };
  return { ha: { ...overview, status }, placement: reviewFrom({}) };
};
const changeMatchers = (change) => (facts) => ({
  notifications: { ...facts.notifications, matchers: change(facts.notifications.matchers) },
});
const unscheduled = (serverJob) => ({ ...serverJob, schedule: undefined });
const changeServers = (change) => (facts) => ({
  serverJobs: facts.serverJobs.map((report) => ({ ...report, ...change(report) })),
});
const changeCopies = (change) =>
  changeServers(({ groups }) => ({
    groups: groups.map((verdict) => ({ ...verdict, copies: { ...verdict.copies, synced: change(verdict.copies.synced) } })),
  }));
const changeSyncs = (change) => (facts) => {
  const { listing } = facts.backups;
  const copiesOf = (group) => ({ ...listing.copiesOf(group), synced: change(listing.copiesOf(group).synced) });
  return { backups: { ...facts.backups, listing: { ...listing, copiesOf } } };
};
const unscheduleCopy = (copy) => ({ ...copy, state: 'missing', route: { ...copy.route, job: unscheduled(copy.route.job) } });

const changeBonds = (change) => (facts) => ({
  networks: mapValues(facts.networks, (network) => ({
    ...network,
    interfaces: network.interfaces.map((one) =>
      one.type === 'bond' ? { ...one, ports: change(one.ports) } : { ...one, active: true, exists: true },
    ),
  })),
});
const mirror = (id, state = 'ONLINE') => vdev(`mirror-${id}`, { state }, vdev(`a${id}`, { state }), vdev(`b${id}`));

const withLinks = (...numbers) => ({
  quorum: {
    nodes: ['n1', 'n2', 'n3'].map((name) => ({ node: name, votes: 1, links: new Map(numbers.map((n) => [n, `10.0.${n}.1`])) })),
  },
});
const MAIN = { source: 'http://deb.debian.org/debian trixie trixie-updates main contrib', enabled: true };
const SECURITY = { source: 'http://security.debian.org/debian-security trixie-security main', enabled: true };
const disabled = (repository) => ({ ...repository, enabled: false });
const withoutUpdates =
  (...repositories) =>
  () => ({
    updates: new Map([['n1', []]]),
    repositories: new Map([['n1', { repositories, remarks: [] }]]),
  });

const CHAT = { name: 'chat', enabled: true };
const TO_CHAT = { name: 'm', enabled: true, targets: ['chat'] };
const deliveredWith = (targets, matcher) => () => ({
  undelivered: { failures: [], isConclusive: true },
  notifications: { targets, matchers: [matcher] },
});
const ONLY_101 = { kind: 'guests', vmids: [101] };
const ACCEPTS_ALL = { options: { enable: 1, policy_in: 'ACCEPT' }, rules: [] };
const DROP_RULES = [rule({ action: 'DROP' })];
const NO_NODE_RULES = { nodeFirewalls: new Map([['n1', { options: {}, rules: [] }]]), securityGroups: [] };

const JOB_CHECKS = 'B01 B04 B07 B08 B09 B10 B13 B14 B15 B16 B17 M06 M07 T05 PBS-J02 PBS-J03 PBS-J04';
const HA_GUEST_CHECKS = 'H01 H02 H10 H13 H14 H15 H17 G16 G18';

/** Each way to switch something off, with the checks whose cases then pass or get milder. */
const SWITCH_OFFS = [
  ["a mirror's faulted disk is detached", 'D03 D10', () => pool(zfsPool([vdev('b')]))],
  ["a bond's dead link is removed", 'W05', changeBonds((ports) => ports.slice(0, 1))],
  ['a dead link is taken out of corosync', 'Q07 Q11', () => withLinks(0)],
  [
    'a link that is down is taken out of corosync',
    'Q13',
    () => ({ ...withLinks(1, 2), links: CASES['PVE-Q13'].near[0].links.filter(({ link }) => link > 0) }),
  ],
  ["Debian's repositories are disabled", 'U01 U10', withoutUpdates(disabled(MAIN), disabled(SECURITY))],
  [
    "the datacenter's firewall is switched off",
    'F02 F03 F04 F06 F07 F08 F09 F12 F13',
    ({ clusterFirewall = { rules: [] } }) => ({ clusterFirewall: switchedOff(clusterFirewall) }),
  ],
  [
    'the rules of a firewall that is off are removed',
    'F01 F05',
    () => ({ clusterFirewall: { options: {}, rules: [] }, vnetFirewalls: new Map() }),
  ],
  ['a firewall that stays off gets a rule', 'F11', () => ({ clusterFirewall: { options: {}, rules: [rule()] } })],
  ["the guest's firewall is switched off", 'F04 F06 F12 F13', changeGuestFirewalls(switchedOff)],
  ["the guest's firewall is removed", 'F03 F04 F06 F12 F13', changeGuestFirewalls(() => ({ options: {}, rules: [] }))],
  ['the backup jobs are disabled', `${JOB_CHECKS} B03`, changeJobs((jobs) => jobs.map((one) => ({ ...one, enabled: false })))],
  ['the backup jobs are removed', `${JOB_CHECKS} B03`, changeJobs(() => [])],
  [
    'the guests leave their jobs',
    'B09 B10 B13 B15 B16 T05 PBS-J02 PBS-J03 PBS-J04',
    changeJobs((jobs) => jobs.map((one) => ({ ...one, selection: { kind: 'guests', vmids: [999] } }))),
  ],
  ['the disabled job is removed', 'B03', changeJobs((jobs) => jobs.filter(({ enabled }) => enabled))],
  ['the job that works is removed', 'B15', changeJobs((jobs) => jobs.slice(1))],
  ["the job's notifications are switched off", 'M07', changeJobs((jobs) => jobs.map((one) => ({ ...one, notifies: 'none' })))],
  [
    'replication is disabled',
    'R01 R02 R03 R04 R05',
    changeReplication((jobs) => jobs.map((one) => ({ ...one, job: { ...one.job, disabled: true } }))),
  ],
  ['replication is removed', 'R01 R02 R03 R04 R05 R06', changeReplication(() => [])],
  [
    'replication is being removed',
    'R01 R02 R03 R05',
    changeReplication((jobs) => jobs.map((one) => ({ ...one, job: { ...one.job, isBeingRemoved: true } }))),
  ],
  ['the first sync has overwritten the newer data', 'R06', changeReplication(() => [replication('100-0')])],
  [
    "an HA guest's replication is removed",
    'H14 H15',
    () => ({ placement: reviewFrom({ guests: { 100: { ha: 'started', config: { scsi0: 'tank:vm-100-disk-0' } } } }) }),
  ],
  ['HA is removed', `${HA_GUEST_CHECKS} H04 H05 H06 H07 H12 H16`, changeHa(() => [])],
  [
    'other guests stay under HA',
    `${HA_GUEST_CHECKS} H07`,
    changeHa(([first]) => [{ ...first, sid: 'vm:999', vmid: 999, state: 'started', group: undefined }]),
  ],
  ...['ignored', 'disabled'].map((state) => [
    `HA is set to ${state}`,
    `${HA_GUEST_CHECKS} H07`,
    changeHa((resources) => resources.map((resource) => ({ ...resource, state, requested: state }))),
  ]),
  ['HA is disarmed', 'H01 H02', () => ({ ha: ha({ 'vm:100': 'freeze', 'vm:101': 'freeze' }, { armed: 'disarmed' }) })],
  ['the matcher is disabled', 'M01 M02', changeMatchers((matchers) => matchers.map((one) => ({ ...one, enabled: false })))],
  ['the matcher is removed', 'M01 M02', changeMatchers(() => [])],
  ['the matcher loses its target', 'M01 M02', changeMatchers((matchers) => matchers.map((one) => ({ ...one, targets: [] })))],
  ['the target is disabled', 'M08', deliveredWith([{ ...CHAT, enabled: false }], TO_CHAT)],
  ['the target is removed', 'M08', deliveredWith([], TO_CHAT)],
  ["the target's matcher is disabled", 'M08', deliveredWith([CHAT], { ...TO_CHAT, enabled: false })],
  ['the target leaves its matcher', 'M08', deliveredWith([CHAT], { ...TO_CHAT, targets: ['mail'] })],
  [
    'the job is switched to its own mail, without an address',
    'M06',
    changeJobs((jobs) => jobs.map((one) => ({ ...one, notifies: 'legacy-sendmail' }))),
  ],
  [
    'only a monthly job is left enabled',
    'B09',
    changeJobs(([nightly]) => [{ ...nightly, enabled: false }, job('rare', { schedule: 'monthly' })]),
  ],
  [
    "the guest's other job is disabled too",
    'B03',
    changeJobs((jobs) => [...jobs.map((one) => ({ ...one, enabled: false })), job('z', { selection: ONLY_101 })]),
  ],
  ["the guest's rules give way to the policy ACCEPT", 'F12', changeGuestFirewalls(() => ACCEPTS_ALL)],
  [
    'the policy is ACCEPT, and no rule blocks anything inbound',
    'F12',
    changeGuestFirewalls(() => ({
      ...ACCEPTS_ALL,
      rules: [rule({ action: 'DROP', enabled: false }), rule({ action: 'DROP', type: 'out' })],
    })),
  ],
  ['HA is asked to ignore the guest', 'H01', () => ({ ha: ha({ 'vm:100': 'started' }, { requested: 'ignored' }) })],
  ["the datacenter's rules give way to the policy ACCEPT", 'F08', () => ({ ...NO_NODE_RULES, clusterFirewall: ACCEPTS_ALL })],
  [
    "the backup server's jobs are disabled",
    'PBS-S01 PBS-S02',
    changeServers(({ jobs, datastores }) => {
      const disable = (verdict) => verdict && { ...verdict, state: 'disabled', job: { ...verdict.job, disabled: true } };
      const stores = datastores.map((store) => ({ ...store, garbageCollection: disable(store.garbageCollection) }));
      return { jobs: jobs.map(disable), datastores: stores };
    }),
  ],
  ['the verify job is removed', 'PBS-V02', changeServers(() => ({ jobs: [] }))],
  ['the sync job is removed', 'PBS-S04', changeCopies(() => [])],
  ['the sync job loses its schedule', 'PBS-S04', changeCopies((copies) => copies.map(unscheduleCopy))],
  [
    "the sync job's filter skips the group",
    'PBS-S04',
    changeCopies((copies) => copies.map((one) => ({ ...one, isFiltered: true }))),
  ],
  ['the sync job is removed', 'PBS-J02 PBS-J03', changeSyncs(() => [])],
  [
    'the sync job loses its schedule',
    'PBS-J02 PBS-J03',
    changeSyncs((copies) => copies.map((copy) => ({ ...unscheduleCopy(copy), group: undefined }))),
  ],
  [
    "the sync job's filter skips the guest",
    'PBS-J03',
    changeSyncs((copies) => copies.map((one) => ({ ...one, isFiltered: true }))),
  ],
];

const idsIn = (names) => names.split(' ').map((name) => (name.startsWith('PBS') ? name : `PVE-${name}`));

describe.each(SWITCH_OFFS)('if %s', (_, names, change) => {
  test.each(idsIn(names))('%s is no longer listed', (id) => expect(kindsAfter(id, change)).toEqual(['no_longer_listed']));
});

test.each(['PVE-Q07', 'PVE-Q11', 'PVE-Q13'])('a corosync link that is repaired resolves %s', (id) =>
  expect(kindsAfter(id, () => ({ ...withLinks(0, 1, 2), ...CASES[id].near[0] }))).toEqual(['resolved']),
);

describe('pending updates have gone', () => {
  const THIRD_PARTY = { source: 'https://apt.example/debian trixie main', origin: 'Example', enabled: true };
  const PVE = { source: 'http://download.proxmox.com/debian/pve trixie pve-no-subscription', enabled: true };

  test.each([
    ["Debian's repositories are enabled", [MAIN, SECURITY], 'resolved'],
    ['a mirror has replaced them', [disabled(MAIN), disabled(SECURITY), { ...THIRD_PARTY, origin: 'Debian' }], 'resolved'],
    ['the main one is disabled', [disabled(MAIN), SECURITY, THIRD_PARTY], 'no_longer_listed'],
    ['the security one is disabled', [MAIN, disabled(SECURITY)], 'no_longer_listed'],
    ['both are removed', [THIRD_PARTY, PVE], 'no_longer_listed'],
  ])('and %s', (_, repositories, kind) => expect(kindsAfter('PVE-U01', withoutUpdates(...repositories))).toEqual([kind]));

  test.each(['PVE-U02', 'PVE-U03'])("and %s is resolved only while Proxmox's repository is enabled", (id) => {
    const after = (own) =>
      changesAfter(only(id), CASES[id].fires)({ ...withoutUpdates(MAIN, SECURITY, own)(), ...CASES[id].near[0] });
    expect([PVE, disabled(PVE)].flatMap(after)).toMatchObject([{ kind: 'resolved' }, { kind: 'no_longer_listed' }]);
  });
});

describe('a risk that has come true, because HA has recovered the guests of its node', () => {
  const recentRecoveries = GUESTS.map(({ vmid }) => ({ vmid, from: 'n1', to: 'n2', time: NOW }));
  const harmless = {
    placement: reviewFrom({ guests: Object.fromEntries(GUESTS.map(({ vmid }) => [vmid, { ha: 'started' }])) }),
    replication: { jobs: [replication('100-0')], clockOffset: 0 },
  };

  test.each(idsIn('H04 H13 H14 H15 H16 G16 G18 R01 R02 R03'))('%s is no longer listed', (id) => {
    const passing = id === 'PVE-H04' ? CASES[id].near[1] : harmless;
    expect(kindsAfter(id, () => passing)).toEqual(['resolved']);
    expect(kindsAfter(id, () => ({ ...passing, recentRecoveries }))).toEqual(['no_longer_listed']);
  });
});

test.each([
  ['PVE-N08', 'failed'],
  ['PVE-N09', 'dead'],
])("%s on HA's service is no longer listed once HA is removed, and another service's is resolved", (id, state) => {
  const service = (name, state, unit) => ({ service: name, state, active: state === 'running' ? 'active' : 'inactive', unit });
  const servicesOf = (...list) => ({ services: new Map([['n1', list]]) });
  const first = {
    ...servicesOf(service('pve-ha-lrm', state, 'enabled'), service('pvestatd', state, 'enabled')),
    nodes: [node('n1'), node('n2')],
    ha: ha({ 'vm:100': 'started' }),
  };
  const later = servicesOf(service('pve-ha-lrm', 'dead', 'disabled'), service('pvestatd', 'running', 'enabled'));
  const changes = changesAfter(only(id), first)({ ...first, ...later, ha: ha({}) });
  expect(Object.fromEntries(changes.map(({ kind, finding }) => [finding.fault, kind]))).toEqual({
    'pve-ha-lrm': 'no_longer_listed',
    pvestatd: 'resolved',
  });
});

describe('a failed service', () => {
  const day = (name, state, onOtherNode = 'running') => {
    const list = (state) => [{ service: name, state, active: undefined, unit: 'enabled' }];
    return {
      services: new Map([
        ['n1', list(state)],
        ['n2', list(onOtherNode)],
      ]),
      nodes: [node('n1'), node('n2')],
      ha: ha({ 'vm:100': 'disabled' }, { requested: 'disabled' }),
    };
  };

  test.each([
    ['pve-firewall', 'dead', 'no_longer_listed PVE-N08 n1'],
    ['proxmox-firewall', 'dead', 'no_longer_listed PVE-N08 n1'],
    ['pve-firewall', 'running', 'resolved PVE-N08 n1'],
    ['pve-ha-lrm', 'running', 'resolved PVE-N08 n1'],
    ['pve-ha-lrm', 'dead', 'new PVE-N09 n1'],
    ['spiceproxy', 'dead', 'resolved PVE-N08 n1'],
  ])('such as %s that is now %s gives %s', (name, state, news) =>
    expect(newsOver(only('PVE-N08', 'PVE-N09'), [day(name, 'failed'), day(name, state)])).toEqual([[news]]),
  );
});

test('every check that lists protections has a case here', () => {
  const tested = [...SWITCH_OFFS.flatMap(([, names]) => idsIn(names)), ...idsIn('N08 N09 U02 U03')];
  const advice = 'name these checks in a row of SWITCH_OFFS in test/contract/health/switched-off.test.ts';
  expect(
    healthChecks.filter(({ id, protections }) => protections.length > 0 && !tested.includes(id)),
    advice,
  ).toEqual([]);
});

test('every check that can alarm about a firewall, a job, HA or replication lists its protections', () => {
  const facts = /Firewalls?$|^(?:jobs|failedRuns|recentFailures|ha|placement|replication|serverJobs)$/;
  const alarming = healthChecks.filter(({ severity, needs }) => severity !== 'info' && needs.some((name) => facts.test(name)));
  const without = alarming.filter(({ protections }) => protections.length === 0).map(({ id }) => id);
  // These pass only with a job, judge a backup or a task whatever its job, or end with their cause: a rule, or a VLAN.
  const advice = "give the check `protections`, or list it here with the reason why switching something off can't make it pass";
  expect(without.toSorted(), advice).toEqual(['PBS-J01', 'PBS-S06', 'PVE-B02', 'PVE-H08', 'PVE-W20']);
});

describe('a real repair is still resolved', () => {
  const failingGuests = { jobs: [job('a'), job('b')] };
  const withoutGuest = { ...withoutRuns, jobs: [job('a'), job('b', { selection: { kind: 'all', exclude: [100, 101] } })] };

  test.each([
    ['PVE-F12', 'its rule is disabled', changeGuestFirewalls((level) => ({ ...level, rules: [rule({ enabled: false })] }))],
    ['PVE-F12', 'its guest is deleted', () => ({ guestFirewalls: details(), allGuests: [], guests: [] })],
    ['PVE-F12', 'a rule drops what the policy accepts', changeGuestFirewalls(() => ({ ...ACCEPTS_ALL, rules: DROP_RULES }))],
    [
      'PVE-F08',
      "a node's rule drops what the policy accepts",
      () => ({
        ...NO_NODE_RULES,
        clusterFirewall: ACCEPTS_ALL,
        nodeFirewalls: new Map([['n1', { options: {}, rules: DROP_RULES }]]),
      }),
    ],
    ['PVE-M08', 'its target gets its notifications again', deliveredWith([CHAT], TO_CHAT)],
    [
      'PVE-B09',
      'the guest is backed up, and another job stays disabled',
      ({ jobs, backups }) => ({
        jobs: [...jobs, job('off', { enabled: false })],
        backups: { ...backups, backups: backups.backups.map((one) => ({ ...one, time: NOW })) },
      }),
    ],
    [
      'PVE-B09',
      "its job runs less often, and another guest's is disabled",
      () => ({ jobs: [job('nightly', { schedule: 'monthly' }), job('off', { enabled: false, selection: ONLY_101 })] }),
    ],
    ['PVE-T05', 'a guest without a job has a clean run', () => ({ lastRuns: CASES['PVE-T05'].near[0].lastRuns, jobs: [] })],
    [
      'PVE-B13',
      'its disk is included, and its job may select it',
      () => ({
        details: details(detail(guest(100), { scsi0: 'store:100/a.raw,size=1G' })),
        jobs: [job('a', { unknown: ['later=1'], selection: ONLY_101 })],
      }),
    ],
    [
      'PVE-F08',
      'no node has settings to read',
      () => ({ ...NO_NODE_RULES, nodeFirewalls: new Map(), clusterFirewall: { options: { enable: 1 }, rules: [] } }),
    ],
    ['PVE-B13', 'its guest is deleted', () => ({ details: details(), allGuests: [], guests: [], jobs: [] })],
    ['PVE-H07', 'its rules are removed', (facts) => ({ ha: { ...facts.ha, rules: [], groups: [] } })],
    ['PVE-H10', 'the guest is meant to be off', () => ({ ha: ha({ 'vm:100': 'stopped' }, { requested: 'stopped' }) })],
    ['PVE-D03', 'the disk is replaced', () => pool(zfsPool([mirror(0)]))],
    ['PVE-W05', 'another link replaces the dead one', changeBonds(([first]) => [first, first === 'a' ? 'd' : 'b'])],
    ['PVE-H01', 'the guest runs again', () => ({ ha: ha({ 'vm:100': 'started' }) })],
    [
      'PVE-B09',
      'the guest leaves its job after a last backup',
      ({ backups }) => ({ jobs: [], backups: { ...backups, backups: backups.backups.map((one) => ({ ...one, time: NOW })) } }),
    ],
    [
      'PBS-S01',
      'jobs without a schedule are run by hand',
      changeServers(({ jobs }) => ({
        jobs: jobs.map((one) => ({ ...one, state: 'ok', job: { ...unscheduled(one.job), last: { status: 'OK' } } })),
      })),
    ],
    [
      'PBS-S04',
      'a sync job without a schedule is run by hand',
      changeCopies((copies) => copies.map((copy) => ({ ...unscheduleCopy(copy), state: 'current' }))),
    ],
    [
      'PBS-J03',
      'a sync job without a schedule is run by hand',
      changeSyncs((copies) => copies.map((copy) => ({ ...unscheduleCopy(copy), state: 'current' }))),
    ],
  ])('%s, if %s', (id, _, change) => expect(kindsAfter(id, change)).toEqual(['resolved']));

  test.each([
    ['one of two mirrors keeps its second disk', [mirror(0, 'FAULTED'), mirror(1)], [mirror(0), mirror(1)], 'resolved'],
    ['unless it loses it', [mirror(0, 'FAULTED'), mirror(1)], [vdev('b0'), mirror(1)], 'no_longer_listed'],
    ['a single disk was there before', [mirror(0, 'FAULTED'), vdev('c')], [mirror(0), vdev('c')], 'resolved'],
    ['the pool never had a mirror', [vdev('c', { state: 'DEGRADED' })], [vdev('c')], 'resolved'],
  ])('PVE-D03, if %s', (_, before, after, kind) => {
    const first = pool(zfsPool(before, { state: 'DEGRADED' }));
    expect(kindsAfter('PVE-D03', () => pool(zfsPool(after)), first)).toEqual([kind]);
  });

  test('PVE-B14, if a deleted guest is taken off its job, but not if an existing one is', () => {
    const kinds = (guests) => kindsAfter('PVE-B14', () => ({ ...withoutGuest, guests }), failingGuests);
    expect(kinds([guest(102)])).toEqual(['resolved']);
    expect(kinds(GUESTS).toSorted()).toEqual(['no_longer_listed', 'resolved']);
  });

  test("PVE-M08, if a job's own mail is sent again, but not if the job loses its address", () => {
    const first = { undelivered: { failures: [{ node: 'n1', target: '<a@example.com,b@example.com>', error: 'refused' }] } };
    const kinds = (mailto) =>
      kindsAfter('PVE-M08', () => ({ ...deliveredWith([], TO_CHAT)(), jobs: [job('a', { mailto })] }), first);
    expect([kinds('a@example.com; b@example.com'), kinds(undefined)]).toEqual([['resolved'], ['no_longer_listed']]);
  });

  test("PVE-B03 gets milder if another job makes the guest's second copy", () => {
    const change = ({ jobs }) => ({ jobs: [...jobs, job('new', { storage: 'away' })] });
    expect(kindsAfter('PVE-B03', change)).toEqual(['better']);
  });

  test('PVE-F11 gets milder with a second factor, although the firewall stays off', () =>
    expect(kindsAfter('PVE-F11', ({ access }) => ({ access: { ...access, findings: [] } }))).toEqual(['better']));
});

test("a protection that is off holds back no other check's all-clear", () => {
  const first = { guests: GUESTS, ...CASES['PVE-H01'].fires, ...CASES['PVE-F12'].fires };
  const later = { ...first, ha: ha({ 'vm:100': 'started' }), clusterFirewall: { options: {}, rules: [] } };
  const changes = changesAfter(only('PVE-H01', 'PVE-F12'), first)(later);
  expect(changes.filter(({ kind }) => kind === 'resolved').map(({ finding }) => finding.check)).toContain('PVE-H01');
});

test('an outdated copy is no longer listed once its sync job has no schedule, and no last run', () => {
  const change = changeSyncs((copies) =>
    copies.map((copy) => ({
      ...copy,
      isOverdue: false,
      route: { ...copy.route, job: { ...unscheduled(copy.route.job), last: undefined } },
    })),
  );
  expect(kindsAfter('PBS-J03', change)).toEqual(['no_longer_listed']);
});

test("a garbage collection that wasn't read, or a job that runs by hand, isn't taken for one that is off", () => {
  const change = changeServers(({ jobs, datastores }) => ({
    jobs: jobs.map((one) => ({ ...one, state: 'running', job: { ...unscheduled(one.job), last: {} } })),
    datastores: datastores.map((store) => ({ ...store, garbageCollection: undefined })),
  }));
  expect(kindsAfter('PBS-S01', change)).toEqual(['unchecked']);
});

describe('an alarm that a new one explains waits, and ends with it', () => {
  const RDP = rule({ macro: 'RDP' });
  const LIMITED = rule({ macro: 'RDP', source: '+management' });
  const FIREWALL = healthChecks.filter(({ area }) => area === 'firewall');

  /** A day on which guest 100 has this rule. Guest 101 has a harmless one. */
  function day(guestRule, { datacenter = 1, own = 1, nic = 1, other = 1 } = {}) {
    const config = (filter) => ({ net0: `virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=${filter}` });
    const guests = details(
      detail(guest(100), config(nic), { firewall: { options: own ? { enable: 1 } : {}, rules: guestRule ? [guestRule] : [] } }),
      detail(guest(101), config(1), { firewall: { options: other ? { enable: 1 } : {}, rules: [LIMITED] } }),
    );
    return { clusterFirewall: { options: { enable: datacenter }, rules: [] }, details: guests, guestFirewalls: guests };
  }
  const newsOf = (...days) => newsOver(FIREWALL, days).map((changes) => changes.toSorted());

  test.each([
    [{ own: 0 }, 'PVE-F03 100'],
    [{ datacenter: 0 }, 'PVE-F01 cluster'],
    [{ nic: 0 }, 'PVE-F04 100'],
  ])('with %o, until the firewall is back and the port is closed', (off, alarm) => {
    expect(newsOf(day(RDP), day(LIMITED, off), day(LIMITED, off), day(LIMITED), day(LIMITED))).toEqual([
      [`new ${alarm}`],
      [],
      [`resolved ${alarm}`, 'resolved PVE-F12 100'],
      [],
    ]);
  });

  test.each([
    [{ own: 0 }, 'PVE-F03 100', 'new'],
    [{ datacenter: 0 }, 'PVE-F01 cluster', 'worse'],
  ])('with %o, and is announced again if the port is still open then', (off, alarm, kind) => {
    expect(newsOf(day(RDP), day(RDP, off), day(RDP, off), day(RDP), day(RDP))).toEqual([
      [`new ${alarm}`],
      [],
      [`${kind} PVE-F12 100`, `resolved ${alarm}`].toSorted(),
      [],
    ]);
  });

  test('without an all-clear, if the rules are then removed', () => {
    expect(newsOf(day(RDP), day(RDP, { own: 0 }), day(undefined, { own: 0 }), day(undefined, { own: 0 }))).toEqual([
      ['new PVE-F03 100'],
      ['no_longer_listed PVE-F03 100', 'no_longer_listed PVE-F12 100'],
      [],
    ]);
  });

  test('without getting better, if it is still an info when the other ends', () => {
    const stopped = (facts) => {
      const guests = mapValues(facts.details, (one) => ({ ...one, guest: { ...one.guest, template: true } }));
      return { ...facts, details: guests, guestFirewalls: guests };
    };
    const off = day(RDP, { datacenter: 0 });
    expect(newsOf(day(RDP), off, stopped(off))[1]).toEqual(['no_longer_listed PVE-F01 cluster', 'no_longer_listed PVE-F12 100']);
  });

  test("but isn't given up on because its guest is switched off", () => {
    const off = day(RDP, { own: 0 });
    const stopped = mapValues(off.details, (one) => ({ ...one, guest: { ...one.guest, status: 'stopped' } }));
    const later = { ...off, details: stopped, guestFirewalls: stopped, guests: [guest(100, { status: 'stopped' })] };
    expect(newsOf(off, later)).toEqual([[]]);
  });

  test("but not for another guest's alarm", () => {
    expect(newsOf(day(RDP), day(LIMITED, { other: 0 }))).toEqual([['new PVE-F03 101', 'resolved PVE-F12 100']]);
    expect(newsOf(day(RDP), day(undefined, { own: 0, other: 0 }))).toEqual([['new PVE-F03 101', 'no_longer_listed PVE-F12 100']]);
  });

  describe("a node's firewall", () => {
    const SSH = rule({ macro: 'SSH' });
    const group = rule({ type: 'group', action: 'admin' });
    const day = (n1, n2 = { options: {}, rules: [] }, datacenter = { options: { enable: 1 }, rules: [] }) => ({
      clusterFirewall: datacenter,
      nodeFirewalls: new Map(Object.entries({ n1, n2 })),
      securityGroups: [{ name: 'admin', rules: [SSH] }],
    });
    const withRule = (one) => ({ options: {}, rules: [one] });
    const news = (...days) => newsOver(only('PVE-F02', 'PVE-F07', 'PVE-F08'), days).map((changes) => changes.toSorted());

    test.each([SSH, group])('holds back the end of its own rule, or of the group that it inserts', (one) =>
      expect(news(day(withRule(one)), day(switchedOff(withRule(one))))).toEqual([['new PVE-F02 n1']]),
    );

    test("doesn't hold back the end of a group that only its disabled rule names", () => {
      const off = switchedOff(withRule({ ...group, enabled: false }));
      expect(news(day(withRule(group), off), day(withRule(rule({ macro: 'HTTPS' })), off))).toEqual([
        ['resolved PVE-F08 group admin'],
      ]);
    });

    test("doesn't hold back another node's", () => {
      const harmless = withRule(rule({ macro: 'HTTPS' }));
      expect(news(day(withRule(SSH), harmless), day(harmless, switchedOff(harmless)))).toEqual([
        ['new PVE-F02 n2', 'resolved PVE-F08 n1'],
      ]);
      const emptied = switchedOff({ rules: [] });
      expect(news(day(withRule(SSH), harmless), day(emptied, switchedOff(harmless)))).toEqual([
        ['new PVE-F02 n2', 'no_longer_listed PVE-F08 n1'],
      ]);
    });

    test("holds back the end of the datacenter's alarms, if it is off on all nodes", () => {
      const [on, off] = [withRule(rule({ macro: 'HTTPS' })), switchedOff(withRule(rule({ macro: 'HTTPS' })))];
      const first = day(on, on, { options: { enable: 1, policy_in: 'ACCEPT' }, rules: [SSH] });
      expect(news(first, day(off, off))).toEqual([['new PVE-F02 n1', 'new PVE-F02 n2']]);
      expect(news(first, day(on, off))).toEqual([['new PVE-F02 n2', 'resolved PVE-F07 cluster', 'resolved PVE-F08 cluster']]);
    });
  });

  test('a port, for the policy that now accepts it', () => {
    const guests = mapValues(day().details, (one) => ({
      ...one,
      firewall: one.guest.vmid === 100 ? { ...ACCEPTS_ALL, rules: [LIMITED] } : one.firewall,
    }));
    const accepting = { ...day(), details: guests, guestFirewalls: guests };
    const changes = changesAfter(FIREWALL, day(RDP))(accepting);
    expect(changes.map(({ kind, finding }) => `${kind} ${finding.check}`)).toEqual(['new PVE-F06']);
  });

  test.each([
    ['PVE-F07', 'PVE-F11', () => CASES['PVE-F11'].fires],
    ['PVE-H01', 'PVE-H06', () => ({ ha: ha({ 'vm:100': 'freeze', 'vm:101': 'freeze' }, { armed: 'disarmed' }) })],
  ])('%s, for %s', (id, alarm, change) => {
    const first = { guests: GUESTS, ...CASES[id].fires };
    const alarms = changesAfter(only(id, alarm), first)({ ...first, ...change(first) });
    expect(alarms.filter(({ finding }) => finding.check === id && finding.severity !== 'info')).toEqual([]);
  });

  test("a matcher's disabled target, for the lack of any matcher", () => {
    const { targets, matchers } = CASES['PVE-M01'].fires.notifications;
    const forErrors = { ...TO_CHAT, name: 'errors', when: { kind: 'severity', value: 'error' } };
    const day = (...all) => ({ notifications: { targets: [...targets, CHAT], matchers: all } });
    expect(newsOver(only('PVE-M01', 'PVE-M03'), [day(...matchers, forErrors), day()])).toEqual([['new PVE-M03 cluster']]);
  });

  test("a garbage collection's failure, for its lack of a schedule", () => {
    const first = CASES['PBS-S01'].fires;
    const stop = ({ job, ...verdict }) => ({ ...verdict, state: 'disabled', job: { ...unscheduled(job), figures: undefined } });
    const { serverJobs } = changeServers(({ datastores }) => ({
      datastores: datastores.map((store) => ({
        ...store,
        garbageCollection: store.garbageCollection && stop(store.garbageCollection),
      })),
    }))(first);
    const changes = changesAfter(only('PBS-S01', 'PBS-D04'), first)({ ...first, serverJobs, serverDatastores: serverJobs });
    expect([...new Set(changes.map(({ kind, finding }) => `${kind} ${finding.check}`))]).toEqual(['new PBS-D04']);
  });

  test("an excluded disk, for the guest's lack of a job", () => {
    const day = (exclude, backup = 0) => ({
      jobs: [
        job('a', { selection: { kind: 'all', exclude: [] }, ...(exclude && { selection: { kind: 'guests', vmids: [101] } }) }),
      ],
      guests: [guest(100)],
      details: details(detail(guest(100), { scsi0: `store:100/a.raw,backup=${backup},size=1G` })),
    });
    expect(newsOver(only('PVE-B01', 'PVE-B13'), [day(false), day(true), day(true, 1), day(false, 1)])).toEqual([
      ['new PVE-B01 100'],
      [],
      ['resolved PVE-B13 100', 'resolved PVE-B01 100'],
    ]);
  });

  test("failing replication, for HA's lack of a replica", () => {
    const day = (replicas) => ({
      replication: { jobs: replicas ? [replication('100-0', {}, { failCount: 9 })] : [], clockOffset: 0 },
      placement: reviewFrom({
        nodes: { n1: {}, n2: {} },
        guests: { 100: { ha: 'started', config: { scsi0: 'tank:vm-100-disk-0' }, replicas } },
      }),
    });
    expect(newsOver(only('PVE-R01', 'PVE-G18'), [day({ n2: {} }), day(undefined)])).toEqual([['new PVE-G18 100']]);
  });
});
