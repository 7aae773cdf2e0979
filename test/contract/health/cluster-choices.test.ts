/** Each ordinary or deliberate set-up stands beside the accident that looks like it, and each trouble takes one row. */
import { describe, expect, test } from 'vitest';
import { linksAmong, problemsIn } from '../../../src/findings/causes.ts';
import { type CheckFinding, checkContext } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import type { FactData } from '../../../src/health/all-facts.ts';
import type { FirewallRule } from '../../../src/pve/firewall/read-rules.ts';
import { parseCorosyncNodes, quorumOf } from '../../../src/pve/inventory/read-cluster-status.ts';
import { parseUpdates } from '../../../src/pve/maintenance/read-updates.ts';
import { parseSubscription } from '../../../src/pve/nodes/read-node-status.ts';
import {
  access,
  ceph,
  certificate,
  DAY,
  detail,
  details,
  factsOf,
  type GivenFacts,
  guest,
  HOUR,
  ha,
  haRule,
  iface,
  NOW,
  node,
  rule,
} from '../../support/health-facts.ts';

/** @param ids without `PVE-`, separated by spaces */
function findingsOf(ids: string, given: GivenFacts): readonly CheckFinding[] {
  return healthChecks
    .filter(({ id }) => ids.split(' ').includes(id.replace('PVE-', '')))
    .flatMap((check) => {
      const findings = check.judge(factsOf(given), checkContext(NOW * 1000, {}));
      if (findings === undefined) throw new Error(`${check.id} lacks facts`);
      return findings.map((finding) => ({ check, finding, severity: finding.severity ?? check.severity }));
    });
}

/** Nodes n1, n2, ... with these votes. The last `offline` of them are offline. */
function cluster(votes: readonly number[], offline = 0) {
  const names = votes.map((_, i) => `n${i + 1}`);
  const members = names.map((name, i) => ({
    node: name,
    online: i < names.length - offline,
    local: i === 0,
    ip: undefined,
    nodeId: i,
  }));
  const configured = parseCorosyncNodes(names.map((name, i) => ({ name, quorum_votes: votes[i] })));
  const { present = 0, needed = 0 } = quorumOf(configured, { members, quorate: false }, undefined).votes ?? {};
  const membership = { clustered: true, name: 'c', quorate: present >= needed, members };
  const nodes = members.map((m) => node(m.node, { status: m.online ? 'online' : 'offline' }));
  return { membership, nodes, quorum: quorumOf(configured, membership, undefined) };
}

function services(...list: readonly (readonly [service: string, state: string, unit?: string])[]): Pick<FactData, 'services'> {
  const rows = list.map(([service, state, unit = 'enabled']) => ({
    service,
    state,
    unit,
    active: undefined,
    description: undefined,
  }));
  return { services: new Map([['n1', rows]]) };
}

function network(...interfaces: ReturnType<typeof iface>[]): Pick<FactData, 'networks'> {
  return { networks: new Map([['n1', { interfaces, pending: undefined }]]) };
}

function notifying(targets: readonly string[], off: readonly string[]): Pick<FactData, 'notifications'> {
  const target = (name: string) => ({
    name,
    type: 'smtp',
    enabled: !off.includes(name),
    comment: undefined,
    destination: undefined,
  });
  const matcher = { name: 'm', enabled: true, targets, when: { kind: 'constant', matches: true }, comment: undefined };
  return { notifications: { targets: targets.map(target), matchers: [matcher] } };
}

function sets(contents: Readonly<Record<string, readonly string[]>>): Pick<FactData, 'firewallNames'> {
  const entries = Object.entries(contents).map(
    ([name, cidrs]) => [name, cidrs.map((cidr) => ({ cidr, nomatch: false }))] as const,
  );
  return { firewallNames: { aliases: new Map(), sets: new Set(Object.keys(contents)), contents: new Map(entries) } };
}

const firewall = (...rules: FirewallRule[]) => ({ clusterFirewall: { options: { enable: 1 }, rules } });
const guestFirewall = (
  options: Record<string, number | string>,
  rules: FirewallRule[],
  status: 'running' | 'stopped' = 'running',
) => ({
  guestFirewalls: details(detail(guest(100, { status }), {}, { firewall: { options, rules } })),
});
const ssh = (part: Partial<FirewallRule> = {}) => rule({ macro: 'SSH', ...part });
const uplink = (cidr: string) => iface('vmbr0', 'bridge', { addresses: [cidr], gateways: ['gateway'] });
const AT_HOME = network(uplink('192.168.1.2/24'), iface('vmbr1', 'bridge', { addresses: ['10.0.0.1/24'] }));
const HOSTED = network(uplink('203.0.113.2/24'));
const rented = (inner: string) =>
  network({ ...uplink('203.0.113.2/24'), ports: ['eno1'] }, iface('vmbr1', 'bridge', { addresses: [inner], ports: [] }));
/** Another guest has a public address in VLAN 7. */
const fileServer = (wiring: string) => ({
  ...guestFirewall({ enable: 1 }, [rule({ macro: 'SMB' })]),
  details: details(
    detail(guest(100), { net0: `virtio=BC:24:11:00:00:01,${wiring}` }),
    detail(guest(101, { type: 'lxc' }), { net0: 'name=eth0,bridge=vmbr0,tag=7,ip=203.0.113.20/24' }),
  ),
});
/** The node was rebooted yesterday. */
const pendingFixes = (count: number, age: number): GivenFacts => ({
  nodes: [node('n1')],
  updates: new Map([['n1', parseUpdates(Array.from({ length: count }, (_, i) => ({ Package: `lib${i}`, Origin: 'Debian' })))]]),
  certificates: new Map([['n1', [{ ...certificate('pve-root-ca.pem', 'ca', NOW + 999 * DAY), notBefore: NOW - age }]]]),
});
const EVERYONE = ['0.0.0.0/1', '128.0.0.0/1'];
const SSH_GROUP = { securityGroups: [{ name: 'g', comment: undefined, rules: [ssh()] }] };
const ALL_BUT_SOME = firewall(rule({ action: 'DROP', source: '198.51.100.0/24' }), ssh());
const root = (...enabled: string[]) => ({
  access: access({
    users: [{ user: 'root@pam', realm: 'pam', enabled: true, expires: 'never', groups: [], legacyKeys: false, tokens: [] }],
    tfa: [{ user: 'root@pam', enabled, disabled: [] }],
  }),
});
const clock = (ahead: number) => ({ clocks: new Map([['n1', { timezone: 'UTC', time: NOW, ahead, aheadOfEntry: 0 }]]) });
const web = (lifetime: number, left: number) => ({
  certificates: new Map([['n1', [{ ...certificate('pveproxy-ssl.pem', 'web', NOW + left), notBefore: NOW + left - lifetime }]]]),
});
const standalone = (ip: string) => ({
  membership: {
    clustered: false,
    name: undefined,
    quorate: undefined,
    members: [{ node: 'n1', online: true, local: true, ip, nodeId: 0 }],
  },
  ...AT_HOME,
});
const cephWarns = (check: string) => ({
  health: 'HEALTH_WARN',
  checks: [{ check, severity: 'HEALTH_WARN', summary: check, details: [], muted: false }],
});
const lostPort = (bridge: string) => {
  const off = guest(100, { status: 'stopped' });
  return {
    ...network(iface('vmbr0', 'bridge'), iface('vmbr1', 'bridge', { ports: ['enp9s0'] })),
    allGuests: [off],
    details: details(detail(off, { net0: `virtio=BC:24:11:00:00:01,bridge=${bridge}` })),
  };
};
const expired = (source: string): GivenFacts => ({
  subscriptions: new Map([['n1', parseSubscription({ status: 'expired' })]]),
  repositories: new Map([
    ['n1', { remarks: [], repositories: [{ source, enabled: true, file: undefined, comment: undefined }] }],
  ]),
});
const STARTED = { 'vm:100': 'started' };
const silent = (role: 'master' | 'lrm') => ({ role, node: 'n1', status: 'active', heartbeat: NOW - HOUR });

describe('severity', () => {
  test.each<[string, string, GivenFacts, string | undefined]>([
    ['Q02', 'a standby without guests or a vote', { ...cluster([1, 1, 1, 0], 1), allGuests: [] }, 'info'],
    ['Q02', 'whose guests may be hidden', cluster([1, 1, 1, 0], 1), 'critical'],
    ['Q02', 'an empty node with a spare vote', { ...cluster([1, 1, 1, 1, 1], 1), allGuests: [] }, 'warning'],
    ['Q02', 'an empty node with a needed vote', { ...cluster([1, 1, 1], 1), allGuests: [] }, 'critical'],
    ['Q02', 'an empty node that the other outvotes', { ...cluster([2, 1], 1), allGuests: [] }, 'info'],
    ['Q03', 'the missing vote never counts', cluster([2, 1], 1), undefined],
    ['Q12', 'a standalone node with an old address', standalone('192.168.0.2'), 'warning'],
    ['Q12', "one with a VPN's address", standalone('100.101.2.3'), 'info'],
    ['N08', 'corosync on a standalone node', { ...services(['corosync', 'failed']), ...standalone('') }, 'info'],
    ['N08', 'corosync on a member', { ...services(['corosync', 'failed']), ...cluster([1, 1, 1]) }, 'critical'],
    ['N08', 'a time service beside one that runs', services(['systemd-timesyncd', 'failed'], ['chrony', 'running']), 'info'],
    ['N08', "HA's service without HA", { ...services(['pve-ha-lrm', 'failed']), ha: ha({}) }, 'info'],
    ['N08', "HA's service with HA", { ...services(['pve-ha-lrm', 'failed']), ha: ha(STARTED) }, 'critical'],
    ['N09', "HA's service without HA", { ...services(['pve-ha-lrm', 'dead']), ...cluster([1]), ha: ha({}) }, 'info'],
    ['N10', 'chrony was replaced, and the clock is right', { ...services(['chrony', 'dead', 'masked']), ...clock(1) }, 'info'],
    ['N10', 'chrony is missing, and the clock is off', { ...services(['chrony', 'dead', 'not-found']), ...clock(90) }, 'warning'],
    ['N10', 'chrony is stopped', { ...services(['chrony', 'dead']), ...clock(0) }, 'warning'],
    ['C01', 'a certificate for a day, in its morning', web(DAY, 20 * HOUR), 'info'],
    ['C01', 'one that was not renewed in time', web(DAY, 2 * HOUR), 'critical'],
    ['C01', 'one for 90 days, just due for renewal', web(90 * DAY, 29 * DAY), 'info'],
    ['C01', 'one for a year, as near its end', web(365 * DAY, 29 * DAY), 'warning'],
    [
      'H07',
      'a guest that is meant to be off',
      { ha: ha(STARTED, { requested: 'stopped', rules: [haRule('r', { nodes: ['n3'] })] }), ...cluster([1, 1, 1], 1) },
      undefined,
    ],
    ['H12', 'HA on a cluster of one', { ha: ha(STARTED), ...cluster([1]) }, 'info'],
    ['E01', 'only scrubbing is paused', { ceph: ceph(cephWarns('OSDMAP_FLAGS'), ['noscrub']) }, 'info'],
    ['E01', 'recovery is paused', { ceph: ceph(cephWarns('OSDMAP_FLAGS'), ['norecover']) }, 'warning'],
    ['M01', 'another target still works', notifying(['mail', 'chat'], ['mail']), 'info'],
    ['U05', 'the node uses the free repository now', expired('http://download.proxmox.com/debian/pve trixie'), 'info'],
    ['U05', 'it still needs the subscription', expired('https://enterprise.proxmox.com/debian/pve trixie'), 'warning'],
    ['W06', 'no guest has the bridge', lostPort('vmbr0'), 'info'],
    ['W06', 'a stopped guest has it', lostPort('vmbr1'), 'warning'],
    ['W06', 'a VNet may lie on it', lostPort('lab'), 'warning'],
    ['F03', 'the firewall was switched off', guestFirewall({ enable: 0 }, [ssh()]), 'info'],
    ['F03', 'the guest is off', guestFirewall({}, [ssh()], 'stopped'), 'info'],
    ['F06', 'no rule pretends to limit anything', guestFirewall({ enable: 1, policy_in: 'ACCEPT' }, []), 'info'],
    ['F08', 'on the internet', { ...firewall(ssh()), ...HOSTED }, 'warning'],
    ['F08', 'at home', { ...firewall(ssh()), ...AT_HOME }, 'info'],
    [
      'F08',
      'at home, undoing the set management',
      { ...firewall(ssh()), ...AT_HOME, ...sets({ management: ['10.0.0.9'] }) },
      'warning',
    ],
    ['F08', 'at home, undoing a narrower rule', { ...firewall(ssh({ source: '10.0.0.9' }), ssh()), ...AT_HOME }, 'warning'],
    ['F08', 'on the uplink', { ...firewall(ssh({ iface: 'vmbr0' })), ...HOSTED }, 'warning'],
    ['F08', 'on a VPN', { ...firewall(ssh({ iface: 'wg0' })), ...HOSTED }, undefined],
    ['F08', 'on an inner bridge', { ...firewall(ssh({ iface: 'vmbr1' })), ...AT_HOME }, undefined],
    ['F08', 'behind a rule that drops it', { ...firewall(ssh({ action: 'DROP' }), ssh()), ...HOSTED }, undefined],
    ['F08', 'for all but some, with second factors', { ...ALL_BUT_SOME, ...HOSTED, ...root('totp') }, 'info'],
    ['F08', 'for all but some, with a password', { ...ALL_BUT_SOME, ...HOSTED, ...root() }, 'warning'],
    [
      'F08',
      'every port for all but some, with second factors',
      { ...firewall(rule({ action: 'DROP', source: '198.51.100.0/24' }), rule()), ...HOSTED, ...root('totp') },
      'warning',
    ],
    ['F08', 'for a set of everyone', { ...firewall(ssh({ source: '+dc/s' })), ...HOSTED, ...sets({ s: EVERYONE }) }, 'warning'],
    ['F08', 'for a set of some', { ...firewall(ssh({ source: '+dc/s' })), ...HOSTED, ...sets({ s: ['0.0.0.0/1'] }) }, undefined],
    ['F08', 'with everyone in management', { ...firewall(), ...HOSTED, ...sets({ management: EVERYONE }) }, 'warning'],
    [
      'F08',
      'in a group that nodes use',
      { ...firewall(rule({ type: 'group', action: 'g' })), ...HOSTED, ...SSH_GROUP },
      'warning',
    ],
    ['F08', "in a group that they don't use", { ...firewall(), ...HOSTED, ...SSH_GROUP }, undefined],
    [
      'F12',
      'SSH through a group',
      { ...guestFirewall({ enable: 1 }, [rule({ type: 'group', action: 'g' })]), ...HOSTED, ...SSH_GROUP },
      'info',
    ],
    ['F12', 'a file server at home', { ...guestFirewall({ enable: 1 }, [rule({ macro: 'SMB' })]), ...AT_HOME }, 'info'],
    ['F12', 'one on the internet', { ...guestFirewall({ enable: 1 }, [rule({ macro: 'SMB' })]), ...HOSTED }, 'warning'],
    ['F12', 'one behind the NAT of a rented server', { ...fileServer('bridge=vmbr1'), ...rented('10.0.0.1/24') }, 'info'],
    ['F12', 'one that a rented server routes to', { ...fileServer('bridge=vmbr1'), ...rented('203.0.113.9/29') }, 'warning'],
    ['F12', 'one on the uplink of a rented server', { ...fileServer('bridge=vmbr0'), ...rented('10.0.0.1/24') }, 'warning'],
    ['F12', 'one in the VLAN of a public guest', { ...fileServer('bridge=vmbr0,tag=7'), ...AT_HOME }, 'warning'],
    ['F12', 'one in another VLAN', { ...fileServer('bridge=vmbr0,tag=8'), ...AT_HOME }, 'info'],
    [
      'F12',
      'at home, undoing a narrower rule',
      { ...guestFirewall({ enable: 1 }, [rule({ macro: 'SMB', source: '10.0.0.9' }), rule({ macro: 'SMB' })]), ...AT_HOME },
      'warning',
    ],
    ['U01', 'what follows a fresh installation', pendingFixes(80, DAY), 'info'],
    ['U01', 'a point release on an old one', pendingFixes(20, 400 * DAY), 'info'],
    ['U01', 'an old one that is rebooted but never updated', pendingFixes(80, 400 * DAY), 'warning'],
  ])('%s: %s', (id, _what, given, severity) => {
    expect(findingsOf(id, given).map((found) => found.severity)).toEqual(severity === undefined ? [] : [severity]);
  });
});

describe('one trouble', () => {
  test.each<[string, string, GivenFacts]>([
    ['N08', 'N10', services(['chrony', 'failed'])],
    ['N08', 'H04', { ...services(['pve-ha-lrm', 'failed']), ...cluster([1]), ha: ha(STARTED, { managers: [silent('lrm')] }) }],
    ['H05', 'H06', { ha: ha(STARTED, { managers: [silent('master')], armed: 'standby' }) }],
    ['Q05', 'H12', { ha: ha(STARTED), ...cluster([1, 1]) }],
    ['Q02', 'H07', { ha: ha(STARTED, { rules: [haRule('r', { nodes: ['n3'] })] }), ...cluster([1, 1, 1], 1) }],
    ['Q02', 'Q01', cluster([1, 1], 1)],
    // A node that sees none of the others is likelier to be cut off itself.
    ['Q01', 'Q02', cluster([1, 1, 1], 2)],
    ['M01', 'M03', notifying(['mail'], ['mail'])],
    ['E01', 'E07', { ceph: ceph({ ...cephWarns('OSD_NEARFULL'), used: 80 }) }],
  ])('%s explains %s', (cause, effect, given) => {
    const all = findingsOf(`${cause} ${effect}`, given);
    const causesOf = linksAmong(all);
    const troubles = problemsIn(all.map((found) => ({ ...found, priority: 0, causes: causesOf(found) })));
    expect(troubles).toMatchObject([{ check: { id: `PVE-${cause}` } }]);
    expect(troubles[0]?.consequences.map(({ check }) => check.id)).toContain(`PVE-${effect}`);
  });

  test("each of Ceph's own checks has its own cause, and the gravest flag stands for the flags", () => {
    const checks = ['OSDMAP_FLAGS', 'OSD_DOWN'].flatMap((check) => cephWarns(check).checks);
    const all = findingsOf('E01 E02 E03', { ceph: ceph({ health: 'HEALTH_WARN', checks, osdsUp: 5 }, ['noscrub', 'noout']) });
    const causes = all.flatMap((found) =>
      linksAmong(all)(found).map(({ check, finding }) => [found.finding.fault, check.id, finding.fault]),
    );
    expect(causes).toEqual([
      ['OSDMAP_FLAGS', 'PVE-E03', 'noout'],
      ['OSD_DOWN', 'PVE-E02', '1 down'],
    ]);
  });

  test('a stopped time service is not explained by the failure of another service', () => {
    const all = findingsOf('N08 N10', services(['postfix', 'failed'], ['chrony', 'dead']));
    expect(all.map(linksAmong(all))).toEqual([[], []]);
  });
});
