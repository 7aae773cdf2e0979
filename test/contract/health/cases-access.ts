import type { FactData } from '../../../src/health/all-facts.ts';
import { access, DAY, NOW } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const user = (name: string, part: Partial<FactData['users'][number]> = {}) => ({
  user: name,
  realm: 'pve',
  enabled: true,
  expires: 'never' as const,
  groups: [],
  legacyKeys: false,
  tokens: [],
  ...part,
});
const entry = (ugid: string, role: string, path = '/', part: { type?: string; propagate?: boolean } = {}) => ({
  path,
  type: 'user',
  ugid,
  role,
  propagate: true,
  ...part,
});
const token = (owner: string, name: string, part: Partial<FactData['users'][number]['tokens'][number]> = {}) => ({
  id: `${owner}!${name}`,
  user: owner,
  privsep: true,
  expires: NOW + 100 * DAY,
  ...part,
});
const totp = (name: string) => ({ user: name, enabled: ['totp'], disabled: [] });
const people = (part: Parameters<typeof access>[0]): { access: FactData['access']; users: FactData['users'] } => ({
  access: access(part),
  users: part.users ?? [],
});

const ADMINS = [entry('a@pve', 'Administrator'), entry('b@pve', 'Administrator')];
const twoTokens = (part: Parameters<typeof token>[2]) => ['t', 'u'].map((name) => token('a@pve', name, part));

export const cases: Cases = {
  'PVE-A01': {
    fires: people({ users: [user('a@pve')], acl: [entry('a@pve', 'Administrator')] }),
    on: ['a@pve'],
    second: people({ users: [user('a@pve'), user('b@pve')], acl: ADMINS }),
    near: [
      people({ users: [user('a@pve')], acl: [entry('a@pve', 'Administrator')], tfa: [totp('a@pve')] }),
      people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEAuditor')] }),
    ],
  },
  'PVE-A02': {
    fires: people({
      users: [user('root@pam', { realm: 'pam', tokens: [token('root@pam', 't'), token('root@pam', 'reads')] })],
      acl: [
        entry('root@pam!t', 'PVEVMAdmin', '/', { type: 'token' }),
        entry('root@pam!reads', 'PVEAuditor', '/', { type: 'token' }),
      ],
    }),
    on: ['root@pam!t', 'root@pam!reads:info'],
    second: people({
      users: [
        user('root@pam', {
          realm: 'pam',
          tokens: [token('root@pam', 't'), token('root@pam', 'reads'), token('root@pam', 'u', { privsep: false })],
        }),
      ],
      acl: [
        entry('root@pam!t', 'PVEVMAdmin', '/', { type: 'token' }),
        entry('root@pam!reads', 'PVEAuditor', '/', { type: 'token' }),
      ],
    }),
    near: [
      people({
        users: [user('a@pve', { tokens: [token('a@pve', 't')] })],
        acl: [entry('a@pve!t', 'Administrator', '/', { type: 'token' })],
      }),
    ],
  },
  'PVE-A03': {
    fires: people({
      users: [user('a@pve', { name: 'Ada', tokens: [token('a@pve', 't', { privsep: false })] })],
      acl: [entry('a@pve', 'Administrator')],
    }),
    on: ['a@pve!t'],
    second: people({ users: [user('a@pve', { name: 'Ada', tokens: twoTokens({ privsep: false }) })], acl: ADMINS }),
    near: [people({ users: [user('a@pve', { tokens: [token('a@pve', 't')] })], acl: [entry('a@pve', 'Administrator')] })],
  },
  'PVE-A04': {
    fires: people({
      users: [user('a@pve', { tokens: [token('a@pve', 't', { expires: 'never', privsep: false })] })],
      acl: [entry('a@pve', 'Administrator')],
    }),
    on: ['a@pve!t'],
    second: people({ users: [user('a@pve', { tokens: twoTokens({ expires: 'never', privsep: false }) })], acl: ADMINS }),
    near: [
      people({
        users: [user('a@pve', { tokens: [token('a@pve', 't', { privsep: false })] })],
        acl: [entry('a@pve', 'Administrator')],
      }),
      people({
        users: [user('a@pve', { tokens: [token('a@pve', 't', { expires: 'never', privsep: false })] })],
        acl: [entry('a@pve', 'PVEAuditor')],
      }),
    ],
  },
  'PVE-A05': {
    fires: people({ users: [user('a@pve', { tokens: [token('a@pve', 't', { expires: NOW - DAY })] })] }),
    on: ['a@pve!t'],
    near: [people({ users: [user('a@pve', { tokens: [token('a@pve', 't')] })] })],
  },
  'PVE-A06': {
    fires: people({
      users: [user('a@pve')],
      acl: [entry('a@pve', 'Administrator')],
      tfa: [{ user: 'a@pve', enabled: ['recovery'], disabled: [] }],
    }),
    on: ['a@pve'],
    second: people({
      users: [user('a@pve'), user('b@pve')],
      acl: ADMINS,
      tfa: ['a@pve', 'b@pve'].map((name) => ({ user: name, enabled: ['recovery'], disabled: [] })),
    }),
    near: [
      people({
        users: [user('a@pve')],
        acl: [entry('a@pve', 'Administrator')],
        tfa: [{ user: 'a@pve', enabled: ['recovery', 'totp'], disabled: [] }],
      }),
    ],
  },
  'PVE-A07': {
    fires: people({ users: [user('a@pve', { legacyKeys: true })] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve')] })],
  },
  'PVE-A08': {
    fires: people({ users: [user('a@pve', { enabled: false })], acl: [entry('a@pve', 'PVEVMAdmin', '/vms')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve', { enabled: false })] })],
  },
  'PVE-A09': {
    fires: people({ users: [user('a@pve', { expires: NOW - DAY })], acl: [entry('a@pve', 'PVEVMAdmin', '/vms')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve', { expires: NOW + DAY })], acl: [entry('a@pve', 'PVEVMAdmin', '/vms')] })],
  },
  'PVE-A10': {
    fires: people({ users: [user('a@pve')], acl: [entry('gone@pve', 'Administrator'), entry('left@pve', 'PVEVMAdmin', '/vms')] }),
    on: ['gone@pve', 'left@pve:info'],
    second: people({
      users: [user('a@pve')],
      acl: [
        entry('gone@pve', 'Administrator'),
        entry('gone@pve', 'Administrator', '/nodes'),
        entry('left@pve', 'PVEVMAdmin', '/vms'),
      ],
    }),
    near: [people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEVMAdmin', '/vms')] })],
  },
  'PVE-A11': {
    fires: people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEVMAdmin', '/vms/999')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEVMAdmin', '/vms/100')] })],
  },
  'PVE-A12': {
    fires: people({ roles: [{ role: 'Own', builtIn: false, privileges: new Set(['VM.Audit']) }] }),
    on: ['Own'],
    near: [
      people({
        users: [user('a@pve')],
        roles: [{ role: 'Own', builtIn: false, privileges: new Set(['VM.Audit']) }],
        acl: [entry('a@pve', 'Own')],
      }),
    ],
  },
  'PVE-A13': {
    fires: people({ groups: [{ group: 'g', members: [] }] }),
    on: ['g'],
    near: [people({ groups: [{ group: 'g', members: [] }], acl: [entry('g', 'PVEAuditor', '/', { type: 'group' })] })],
  },
  'PVE-A17': {
    fires: people({ users: [user('a@pve', { enabled: false }), user('b@pve')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve', { enabled: false })], acl: [entry('a@pve', 'PVEAuditor', '/')] })],
  },
  'PVE-A14': {
    fires: people({ users: [user('a@pve')], acl: [entry('a@pve', 'NoAccess', '/vms/100')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEAuditor', '/vms/100')] })],
  },
  'PVE-A15': {
    fires: people({
      users: [user('a@pve'), user('b@pve')],
      acl: [
        entry('a@pve', 'PVEAuditor', '/nodes', { propagate: false }),
        entry('b@pve', 'PVEAuditor', '/sdn/zones', { propagate: false }),
      ],
    }),
    on: ['a@pve', 'b@pve'],
    near: [
      people({
        users: [user('a@pve')],
        acl: [entry('a@pve', 'PVEAuditor', '/nodes'), entry('a@pve', 'PVEAuditor', '/vms/100', { propagate: false })],
      }),
    ],
  },
  'PVE-A16': {
    fires: people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEVMUser', '/vms')] }),
    on: ['a@pve'],
    near: [people({ users: [user('a@pve')], acl: [entry('a@pve', 'PVEVMAdmin', '/vms'), entry('a@pve', 'PVEAuditor', '/')] })],
  },
  'PVE-A18': {
    fires: people({
      users: [
        user('a@pve', { tokens: [token('a@pve', 'own', { expires: NOW + 6 * DAY })] }),
        user('b@pve', { expires: NOW + DAY, tokens: [token('b@pve', 'users', { expires: 'never' })] }),
      ],
    }),
    on: ['a@pve!own', 'b@pve!users'],
    second: people({
      users: [
        user('a@pve', { tokens: ['own', 'other'].map((name) => token('a@pve', name, { expires: NOW + 6 * DAY })) }),
        user('b@pve', { expires: NOW + DAY, tokens: [token('b@pve', 'users', { expires: 'never' })] }),
      ],
    }),
    near: [
      people({ users: [user('a@pve', { tokens: [token('a@pve', 'later'), token('a@pve', 'never', { expires: 'never' })] })] }),
      people({ users: [user('a@pve', { tokens: [token('a@pve', 'past', { expires: NOW - DAY })] })] }),
      people({ users: [user('a@pve', { enabled: false, tokens: [token('a@pve', 'idle', { expires: NOW + DAY })] })] }),
    ],
  },
};
