import type { NodeStatus } from '../../../src/pve/nodes/read-node-status.ts';
import { parseNodeStatus } from '../../../src/pve/nodes/read-node-status.ts';
import { parseNodeVersions } from '../../../src/pve/nodes/read-node-versions.ts';
import { certificate, DAY, GIB, guest, ha, NOW, node, storage } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const service = (name: string, state: string, part: { active?: string; unit?: string } = {}) => ({
  service: name,
  state,
  active: part.active ?? 'active',
  unit: part.unit ?? 'enabled',
  description: undefined,
});
const services = (...list: ReturnType<typeof service>[]) => ({ services: new Map([['n1', list]]) });
const status = (part: Partial<NodeStatus>) => ({
  nodeStatus: new Map([
    [
      'n1',
      {
        cpuModel: undefined,
        sockets: 1,
        cores: 8,
        cpus: 8,
        cpu: 0.1,
        load: [1, 1, 1],
        memory: { used: 1, total: 10 },
        swap: { used: 1, total: 10 },
        root: { used: 1, total: 10 },
        ksm: undefined,
        kernel: undefined,
        manager: undefined,
        boot: undefined,
        secureBoot: undefined,
        uptime: DAY,
        ...part,
      },
    ],
  ]),
});
const clock = (aheadOfEntry: number | undefined, timezone = 'UTC') => ({
  timezone,
  time: NOW,
  ahead: aheadOfEntry,
  aheadOfEntry,
});
const clocksAhead = (...leads: number[]) => new Map(leads.map((lead, index) => [`n${index + 1}`, clock(lead)]));
const pack = (name: string, installed: string, candidate = installed) => ({ name, installed, candidate });
const versions = (manager: string, kernel: string, newest = kernel, packages = [pack('pve-manager', manager)]) => ({
  packages,
  manager,
  runningKernel: kernel,
  newestKernel: newest,
});
const cpu = (flags: string) => ({ nodeStatus: new Map([['n1', parseNodeStatus({ cpuinfo: { flags } })]]) });
const packageIn = (CurrentState: string) => ({
  versions: new Map([['n1', parseNodeVersions([{ Package: 'qemu-server', Version: '9', CurrentState }])]]),
});
const dead = (name: string, unit = 'enabled') => service(name, 'dead', { active: 'inactive', unit });
const hourly = (share: number) => ({ share, minutes: 60 });
const pair = [node('n1'), node('n2')];
/** The same status on a second node. */
const twice = ({ nodeStatus }: ReturnType<typeof status>) => ({
  nodeStatus: new Map([...nodeStatus.values()].flatMap((one) => [['n1', one] as const, ['n2', one] as const])),
});
const stoppedVm = [guest(100, { status: 'stopped' })];

export const cases: Cases = {
  'PVE-N01': {
    // The size of the cache is unknown on n3 and n4, which have ZFS. Guests explain the use of n3, but not that of n4.
    fires: {
      figures: [node('n1', { mem: 58 * GIB }), ...['n2', 'n3', 'n4'].map((name) => node(name, { mem: 63 * GIB }))],
      storages: [storage('tank', { plugin: 'zfspool', nodes: ['n3', 'n4'] })],
      guests: [guest(100, { node: 'n3', maxMem: 56 * GIB })],
    },
    on: ['n1:warning', 'n2', 'n3:warning', 'n4:info'],
    second: { figures: ['n1', 'n2', 'n3', 'n5'].map((name) => node(name, { mem: 58 * GIB })), storages: [] },
    near: [
      { figures: [node('n1', { mem: 57 * GIB }), node('n2', { mem: undefined, maxMem: undefined })] },
      { figures: [node('n1', { mem: 63 * GIB })], zfsCaches: new Map([['n1', 30 * GIB]]) },
    ],
  },
  'PVE-N02': {
    fires: { figures: [node('n1', { disk: 86 * GIB }), node('n2', { disk: 96 * GIB })] },
    on: ['n1:warning', 'n2'],
    second: { figures: ['n1', 'n2', 'n3'].map((name) => node(name, { disk: 86 * GIB })) },
    near: [{ figures: [node('n1', { disk: 84 * GIB }), node('n2', { maxDisk: 0, disk: 0 })] }],
  },
  'PVE-N03': {
    fires: { figures: [node('n1', { cpu: 0.95 }), node('n2', { cpu: 0.95 })], cpuUse: new Map([['n1', hourly(0.93)]]) },
    on: ['n1', 'n2:info'],
    second: {
      figures: pair,
      cpuUse: new Map([
        ['n1', hourly(0.93)],
        ['n2', hourly(0.93)],
      ]),
    },
    near: [
      { figures: [node('n1', { cpu: 0.85 }), node('n2', { cpu: undefined })] },
      { figures: [node('n1', { cpu: 0.99 })], cpuUse: new Map([['n1', hourly(0.05)]]) },
    ],
  },
  'PVE-N04': {
    fires: {
      figures: [node('n1', { mem: 55 * GIB }), node('n2'), node('n3')],
      guests: [
        guest(300, { node: 'n3', maxMem: 80 * GIB }),
        guest(100, { maxMem: 40 * GIB }),
        guest(101, { maxMem: 40 * GIB, status: 'paused' }),
        guest(200, { type: 'lxc', node: 'n2', maxMem: 80 * GIB, mem: GIB }),
      ],
    },
    on: ['n1', 'n2:info', 'n3:info'],
    second: {
      figures: ['n1', 'n4'].map((name) => node(name, { mem: 55 * GIB })),
      guests: [guest(100, { maxMem: 80 * GIB }), guest(400, { node: 'n4', maxMem: 80 * GIB })],
    },
    near: [
      {
        figures: [node('n1')],
        guests: [
          guest(100, { maxMem: 70 * GIB }),
          guest(101, { maxMem: 70 * GIB, status: 'stopped' }),
          guest(102, { maxMem: 70 * GIB, node: 'n2' }),
        ],
      },
    ],
  },
  'PVE-N05': {
    fires: status({ swap: { used: 6, total: 10 }, memory: { used: 8, total: 10 } }),
    on: ['n1'],
    second: twice(status({ swap: { used: 6, total: 10 }, memory: { used: 8, total: 10 } })),
    near: [status({ swap: { used: 4, total: 10 } }), status({ swap: { used: 0, total: 0 } })],
  },
  'PVE-N06': {
    fires: status({ load: [1, 1, 13] }),
    on: ['n1'],
    second: twice(status({ load: [1, 1, 13] })),
    near: [status({ load: [40, 20, 11] }), status({ load: [] })],
  },
  'PVE-N07': {
    fires: { ioWait: new Map([['n1', hourly(0.3)]]) },
    on: ['n1'],
    second: {
      ioWait: new Map([
        ['n1', hourly(0.3)],
        ['n2', hourly(0.3)],
      ]),
    },
    near: [
      {
        ioWait: new Map([
          ['n1', hourly(0.1)],
          ['n2', undefined],
        ]),
      },
    ],
  },
  'PVE-N08': {
    repaired: services(service('corosync', 'running')),
    fires: {
      services: new Map([
        ['n1', [service('corosync', 'failed')]],
        ['n2', [service('postfix', 'dead', { active: 'failed' })]],
      ]),
    },
    on: ['n1', 'n2:warning'],
    second: {
      services: new Map([
        ['n1', [service('corosync', 'failed'), service('pvestatd', 'failed')]],
        ['n2', [service('postfix', 'dead', { active: 'failed' })]],
      ]),
    },
    near: [services(service('postfix', 'exited'), service('syslog', 'dead', { active: 'inactive', unit: 'not-found' }))],
  },
  'PVE-N09': {
    repaired: { ...services(service('pvescheduler', 'running')), nodes: pair },
    fires: {
      services: new Map([
        ['n1', [dead('pvescheduler')]],
        ['n2', [dead('pve-ha-lrm', 'disabled')]],
      ]),
      nodes: pair,
      ha: ha({ 'vm:100': 'started' }),
    },
    on: ['n1', 'n2'],
    second: {
      services: new Map([
        ['n1', [dead('pvescheduler'), dead('pvestatd')]],
        ['n2', [dead('pve-ha-lrm', 'disabled')]],
      ]),
      nodes: pair,
      ha: ha({ 'vm:100': 'started' }),
    },
    near: [
      { ...services(dead('ksmtuned'), dead('pvestatd', 'not-found')), nodes: pair },
      { ...services(dead('corosync')), nodes: [node('n1')] },
      { ...services(dead('pve-ha-lrm', 'disabled'), dead('pve-ha-crm', 'masked')), nodes: pair, ha: ha({}) },
    ],
  },
  'PVE-N10': {
    fires: services(
      service('chrony', 'dead', { active: 'inactive' }),
      service('systemd-timesyncd', 'dead', { active: 'inactive', unit: 'not-found' }),
    ),
    on: ['n1'],
    second: { services: new Map(['n1', 'n2'].map((name) => [name, [dead('chrony')]])) },
    near: [
      services(service('chrony', 'dead', { active: 'inactive', unit: 'not-found' }), service('systemd-timesyncd', 'running')),
      services(service('cron', 'running')),
    ],
  },
  'PVE-N11': {
    fires: { clocks: clocksAhead(6, -40, 0, 0, 0) },
    on: ['n1:warning', 'n2'],
    second: { clocks: clocksAhead(6, -40, 0, 0, 0, 0, 6) },
    near: [
      {
        clocks: new Map([
          ['n1', clock(4)],
          ['n2', clock(undefined)],
        ]),
      },
    ],
  },
  'PVE-N12': {
    fires: {
      everyNode: true,
      clocks: new Map([
        ['n1', clock(0)],
        ['n2', clock(0, 'Europe/Berlin')],
      ]),
    },
    on: ['cluster'],
    near: [
      {
        everyNode: true,
        clocks: new Map([
          ['n1', clock(0)],
          ['n2', clock(0)],
        ]),
      },
    ],
  },
  'PVE-N13': {
    fires: { dns: new Map([['n1', { search: 'x', servers: [] }]]) },
    on: ['n1'],
    second: { dns: new Map(['n1', 'n2'].map((name) => [name, { search: 'x', servers: [] }])) },
    near: [{ dns: new Map([['n1', { search: 'x', servers: ['10.0.0.1'] }]]) }],
  },
  'PVE-N14': {
    fires: {
      everyNode: true,
      dns: new Map([
        ['n1', { search: 'x', servers: ['10.0.0.1'] }],
        ['n2', { search: 'x', servers: ['10.0.0.2'] }],
      ]),
    },
    on: ['name servers'],
    near: [
      {
        everyNode: true,
        dns: new Map([
          ['n1', { search: 'x', servers: ['10.0.0.1', '10.0.0.2'] }],
          ['n2', { search: 'x', servers: ['10.0.0.2', '10.0.0.1'] }],
        ]),
      },
    ],
  },
  'PVE-N15': {
    fires: { dns: new Map([['n1', { search: 'x', servers: ['10.0.0.1'] }]]) },
    on: ['n1'],
    near: [{ dns: new Map([['n1', { search: 'x', servers: ['10.0.0.1', '10.0.0.2'] }]]) }],
  },

  'PVE-V01': {
    fires: {
      everyNode: true,
      versions: new Map([
        ['n1', versions('9.1.1', '6.8.1-1-pve')],
        ['n2', versions('9.2.1', '6.8.1-1-pve')],
      ]),
    },
    on: ['pve-manager'],
    second: {
      everyNode: true,
      versions: new Map(['9.1.1', '9.2.1', '9.1.1'].map((release, i) => [`n${i + 1}`, versions(release, '6.8.1-1-pve')])),
    },
    near: [
      {
        everyNode: true,
        versions: new Map([
          ['n1', versions('9.1.1', '6.8.1-1-pve')],
          ['n2', versions('9.1.1', '6.8.1-1-pve')],
        ]),
      },
      { everyNode: true, versions: new Map([['n1', versions('9.1.1', '6.8.1-1-pve')]]) },
    ],
  },
  'PVE-V02': {
    repaired: { everyNode: true, versions: new Map(['n1', 'n2'].map((n) => [n, versions('9', '6', '6', [pack('qemu', '2')])])) },
    fires: {
      everyNode: true,
      versions: new Map([
        ['n1', versions('9', '6', '6', [pack('qemu', '1')])],
        ['n2', versions('9', '6', '6', [pack('qemu', '2')])],
      ]),
    },
    on: ['qemu'],
    // A kernel package installed on only one node isn't worth reporting.
    near: [
      {
        everyNode: true,
        versions: new Map([
          ['n1', versions('9', '6', '6', [pack('proxmox-kernel-6.8.1-1-pve-signed', '1')])],
          ['n2', versions('9', '6', '6', [])],
        ]),
      },
    ],
  },
  'PVE-V03': {
    fires: {
      versions: new Map(['n1', 'n2'].map((name) => [name, versions('9', '6.8.1-1-pve', '6.14.1-1-pve')])),
      nodes: [node('n1', { uptime: 90 * DAY }), node('n2')],
    },
    on: ['n1', 'n2:info'],
    second: {
      versions: new Map(['n1', 'n2', 'n3'].map((name) => [name, versions('9', '6.8.1-1-pve', '6.14.1-1-pve')])),
      nodes: [node('n1', { uptime: 90 * DAY }), node('n2'), node('n3', { uptime: 90 * DAY })],
    },
    near: [
      { versions: new Map([['n1', versions('9', '6.14.1-1-pve', '6.14.1-1-pve')]]) },
      { versions: new Map([['n1', versions('9', '6.14.1-2-pve', '6.14.1-1-pve')]]) },
    ],
  },
  'PVE-V04': {
    fires: { release: { major: 7, minor: 4, text: '7.4' } },
    on: ['cluster'],
    second: { release: { major: 7, minor: 4, text: '7.4' }, versions: new Map([['n2', versions('6.4.15', '5.4.203-1-pve')]]) },
    near: [{ release: { major: 9, minor: 0, text: '9.0' } }],
  },
  'PVE-V05': {
    repaired: { everyNode: true, versions: new Map(['n1', 'n2'].map((name) => [name, versions('9', '6.14.1-1-pve')])) },
    fires: {
      everyNode: true,
      versions: new Map([
        ['n1', versions('9', '6.8.1-1-pve')],
        ['n2', versions('9', '6.14.1-1-pve')],
      ]),
    },
    on: ['cluster'],
    near: [
      {
        everyNode: true,
        versions: new Map([
          ['n1', versions('9', '6.8.1-1-pve', '6.14.1-1-pve')],
          ['n2', versions('9', '6.14.1-1-pve')],
        ]),
      },
    ],
  },
  'PVE-N17': {
    fires: { crashes: new Map([['n1', [NOW - 2 * DAY]]]) },
    on: ['n1'],
    second: { crashes: new Map([['n1', [NOW - DAY, NOW - 2 * DAY]]]) },
    near: [{ crashes: new Map([['n1', []]]) }],
  },
  'PVE-C01': {
    fires: {
      certificates: new Map([
        ['n1', [certificate('pveproxy-ssl.pem', 'web', NOW + 20 * DAY)]],
        ['n2', [certificate('pve-ssl.pem', 'web', NOW - DAY)]],
      ]),
    },
    on: ['n1:warning', 'n2'],
    second: {
      certificates: new Map([
        ['n1', [certificate('pveproxy-ssl.pem', 'web', NOW + 20 * DAY)]],
        ['n2', [certificate('pve-ssl.pem', 'web', NOW - DAY)]],
        ['n3', [certificate('pve-ssl.pem', 'web', NOW - DAY)]],
      ]),
    },
    near: [
      {
        certificates: new Map([['n1', [certificate('pveproxy-ssl.pem', 'web', NOW + 29.5 * DAY)]]]),
        usesAcme: new Map([['n1', true]]),
      },
      // The node will renew its built-in certificate in time.
      { certificates: new Map([['n1', [certificate('pve-ssl.pem', 'web', NOW + 20 * DAY)]]]) },
      {
        certificates: new Map([
          ['n1', [certificate('pveproxy-ssl.pem', 'web', NOW + 31 * DAY), certificate('pve-ssl.pem', 'node', NOW + DAY)]],
        ]),
      },
    ],
  },
  'PVE-C02': {
    fires: { certificates: new Map([['n1', [certificate('pve-ssl.pem', 'node', NOW + DAY)]]]) },
    on: ['n1'],
    second: { certificates: new Map(['n1', 'n2'].map((name) => [name, [certificate('pve-ssl.pem', 'node', NOW + DAY)]])) },
    near: [
      { certificates: new Map([['n1', [certificate('pve-ssl.pem', 'node', NOW + 10 * DAY), certificate('x.pem', 'web', NOW)]]]) },
    ],
  },
  'PVE-C03': {
    fires: { certificates: new Map([['n1', [certificate('pve-root-ca.pem', 'ca', NOW + 100 * DAY)]]]) },
    on: ['cluster'],
    near: [
      { certificates: new Map([['n1', [certificate('pve-root-ca.pem', 'ca', NOW + 200 * DAY)]]]) },
      { certificates: new Map() },
    ],
  },
  'PVE-C04': {
    fires: { certificates: new Map([['n1', [certificate('pve-ssl.pem', 'web', NOW + 999 * DAY, 'rsaEncryption', 1024)]]]) },
    on: ['n1'],
    near: [
      {
        certificates: new Map([
          ['n1', [certificate('a', 'web', NOW + 999 * DAY), certificate('b', 'web', NOW + 999 * DAY, 'id-ecPublicKey', 256)]],
        ]),
      },
    ],
  },
  'PVE-N16': {
    fires: { ...cpu('fpu sse2'), guests: stoppedVm },
    on: ['n1'],
    second: { ...twice(cpu('fpu sse2')), guests: [...stoppedVm, guest(101, { node: 'n2', status: 'stopped' })] },
    near: [
      { ...cpu('fpu sse2 vmx'), guests: stoppedVm },
      { ...cpu('fpu sse2 svm'), guests: stoppedVm },
      { ...cpu('fp asimd'), guests: stoppedVm },
      { ...cpu('fpu sse2'), guests: [guest(200, { type: 'lxc' })] },
    ],
  },
  'PVE-V06': {
    fires: packageIn('HalfConfigured'),
    on: ['n1'],
    second: {
      versions: new Map(
        [...packageIn('HalfConfigured').versions.values()].flatMap((one) => ['n1', 'n2'].map((name) => [name, one] as const)),
      ),
    },
    near: ['Installed', 'NotInstalled', 'ConfigFiles'].map(packageIn),
  },
};
