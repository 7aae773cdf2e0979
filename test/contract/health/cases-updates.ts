import { DAY, node } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const update = (name: string, origin = 'Debian') => ({ name, installed: '1', available: '2', origin, section: undefined });
const many = Array.from({ length: 20 }, (_, i) => update(`lib${i}`));
const versions = (installed: string) => ({
  packages: [{ name: 'pve-manager', installed, candidate: '2' }],
  manager: installed,
  runningKernel: undefined,
  newestKernel: undefined,
});
const subscription = (status: string, message?: string) => ({
  status,
  message,
  level: undefined,
  product: undefined,
  key: undefined,
  sockets: undefined,
  registered: undefined,
  due: undefined,
  checked: undefined,
});
const repository = (source: string, enabled = true) => ({ source, enabled, file: undefined, comment: undefined });
const repositories = (remarks: readonly string[], ...list: ReturnType<typeof repository>[]) => ({
  repositories: new Map([
    ['n1', { remarks: remarks.map((remark) => ({ about: remark, remark, isMinor: false })), repositories: list }],
  ]),
});
/** The same repositories on two nodes. */
const twice = (...list: ReturnType<typeof repository>[]) => ({
  repositories: new Map(['n1', 'n2'].map((name) => [name, { remarks: [], repositories: list }])),
});
const PVE = 'http://download.proxmox.com/debian/pve trixie pve-no-subscription';
const DEBIAN = 'http://deb.debian.org/debian trixie main';
const SECURITY = 'http://security.debian.org/debian-security trixie-security main';
const ENTERPRISE = 'https://enterprise.proxmox.com/debian/pve trixie pve-enterprise';

export const cases: Cases = {
  'PVE-U01': {
    fires: {
      updates: new Map([
        ['n1', many],
        ['n2', many],
        ['n3', [update('openssl')]],
      ]),
      nodes: [node('n1', { uptime: 90 * DAY }), node('n2'), node('n3', { uptime: 90 * DAY })],
    },
    // n2 has just been installed, and n3 is kept up to date.
    on: ['n1', 'n2:info', 'n3:info'],
    second: {
      updates: new Map([
        ['n1', many],
        ['n2', many],
        ['n3', [update('openssl')]],
        ['n4', many],
      ]),
      nodes: [node('n2'), ...['n1', 'n3', 'n4'].map((name) => node(name, { uptime: 90 * DAY }))],
    },
    near: [{ updates: new Map([['n1', [update('pve-manager', 'Proxmox')]]]) }],
  },
  'PVE-U02': {
    fires: { updates: new Map([['n1', [update('tzdata')]]]) },
    on: ['n1'],
    near: [{ updates: new Map([['n1', []]]) }],
  },
  'PVE-U03': {
    fires: { versions: new Map([['n1', versions('1')]]) },
    on: ['n1'],
    near: [
      { versions: new Map([['n1', versions('2')]]) },
      { versions: new Map([['n1', versions('1')]]), updates: new Map([['n1', []]]) },
    ],
  },
  'PVE-U04': {
    fires: { subscriptions: new Map([['n1', subscription('notfound')]]) },
    on: ['n1'],
    near: [
      {
        subscriptions: new Map([
          ['n1', subscription('active')],
          ['n2', subscription('expired')],
          ['n3', subscription('unknown')],
        ]),
      },
    ],
  },
  'PVE-U05': {
    fires: { subscriptions: new Map([['n1', subscription('expired', 'x')]]) },
    on: ['n1'],
    second: { subscriptions: new Map(['n1', 'n2'].map((name) => [name, subscription('expired', 'x')])) },
    near: [
      {
        subscriptions: new Map([
          ['n1', subscription('active')],
          ['n2', subscription('notfound')],
        ]),
      },
    ],
  },
  'PVE-U06': {
    fires: repositories(['line 4: unknown key']),
    on: ['n1'],
    second: repositories(['line 4: unknown key', 'old suite']),
    near: [repositories([], repository(PVE))],
  },
  'PVE-U07': {
    fires: { ...repositories([], repository(ENTERPRISE)), subscriptions: new Map([['n1', subscription('notfound')]]) },
    on: ['n1'],
    second: {
      ...repositories(
        [],
        repository(ENTERPRISE),
        repository('https://enterprise.proxmox.com/debian/ceph-squid trixie enterprise'),
      ),
      subscriptions: new Map([['n1', subscription('notfound')]]),
    },
    near: [
      { ...repositories([], repository(ENTERPRISE)), subscriptions: new Map([['n1', subscription('active')]]) },
      { ...repositories([], repository(ENTERPRISE)), subscriptions: new Map([['n1', subscription('unknown')]]) },
      { ...repositories([], repository(ENTERPRISE, false)), subscriptions: new Map([['n1', subscription('notfound')]]) },
    ],
  },
  'PVE-U08': {
    fires: repositories([], repository('http://deb.debian.org trixie main'), repository(PVE, false)),
    on: ['n1'],
    second: twice(repository(DEBIAN)),
    near: [repositories([], repository(PVE)), repositories([])],
  },
  'PVE-U09': {
    fires: repositories([], repository('http://download.proxmox.com/debian/pve trixie pvetest')),
    on: ['n1'],
    near: [repositories([], repository('http://download.proxmox.com/debian/pve trixie pvetest', false), repository(PVE))],
  },
  'PVE-U10': {
    fires: repositories([], repository(DEBIAN), repository(SECURITY, false), repository(PVE)),
    on: ['n1'],
    second: twice(repository(DEBIAN)),
    near: [
      repositories([], repository(DEBIAN), repository(SECURITY)),
      repositories([], repository('http://mirror.example/all trixie main')),
    ],
  },
};
