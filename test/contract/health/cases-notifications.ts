import { guest, job, replication } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const target = (name: string, enabled = true) => ({ name, type: 'smtp', enabled, comment: undefined, destination: undefined });
const matcher = (name: string, targets: readonly string[], enabled = true) => ({
  name,
  enabled,
  targets,
  when: { kind: 'constant', matches: true },
  comment: undefined,
});
const notifications = (targets: ReturnType<typeof target>[], ...matchers: ReturnType<typeof matcher>[]) => ({
  notifications: { targets, matchers },
});

const only = (...lines: string[]) => {
  const conditions = lines.map((line) => line.split(' ')).map(([kind, ...value]) => ({ kind, value: value.join(' ') }));
  return notifications([target('a')], { ...matcher('m', ['a']), when: { kind: 'all-of', parts: conditions } });
};
const replicated = { replication: { jobs: [replication('100-0')], clockOffset: 0 } };

const failing = (failures: readonly object[]) => ({ undelivered: { failures, isConclusive: true } });
const onlyMail = { onlyLocalMail: true };
const stuck = (days: number, ...nodes: string[]) => ({
  journal: new Map(nodes.map((node) => [node, { faults: [], stuckMail: { from: 0, to: days * 86_400, status: 'deferred' } }])),
});

export const cases: Cases = {
  'PVE-M01': {
    fires: notifications([target('a', false)], matcher('m', ['a'])),
    on: ['matcher m'],
    second: notifications([target('a', false), target('b', false)], matcher('m', ['a', 'b'])),
    near: [notifications([target('a'), target('b', false)], matcher('m', ['a']), matcher('off', ['b'], false))],
  },
  'PVE-M02': {
    fires: notifications([target('a')], matcher('m', ['gone'])),
    on: ['matcher m'],
    second: notifications([target('a')], matcher('m', ['gone', 'lost'])),
    near: [notifications([target('a')], matcher('m', ['a']), matcher('off', ['gone'], false))],
  },
  'PVE-M03': {
    fires: notifications([target('a', false)], matcher('m', ['a'])),
    on: ['cluster'],
    second: 'either something gets through, or nothing does',
    near: [notifications([target('a')], matcher('m', ['a']))],
  },
  'PVE-M04': {
    fires: notifications([target('a')], matcher('m', ['a'], false)),
    on: ['matcher m'],
    near: [notifications([target('a')], matcher('m', ['a']))],
  },
  'PVE-M05': {
    fires: { metricServers: [{ id: 'x', type: 'graphite', server: 's', port: 1, enabled: false, details: undefined }] },
    on: ['x'],
    near: [{ metricServers: [{ id: 'x', type: 'graphite', server: 's', port: 1, enabled: true, details: undefined }] }],
  },
  'PVE-M06': {
    fires: { ...only('field exact:type=vzdump', 'field exact:type=replication'), jobs: [job('nightly')] },
    on: ['cluster'],
    second: { ...only('field exact:type=vzdump', 'field exact:type=replication'), ...replicated, jobs: [job('nightly')] },
    near: [
      { ...only('severity warning,error'), ...replicated, jobs: [job('nightly')], guests: [guest(100, { haState: 'started' })] },
      { ...only('field exact:type=vzdump'), jobs: [job('nightly')], guests: [guest(100)] },
      { ...only('field regex:type=^repl', 'calendar mon..fri 8-17'), ...replicated },
      { ...only('severity info'), jobs: [job('off', { enabled: false }), job('mails', { mailto: 'it@example.com' })] },
    ],
  },
  'PVE-M07': {
    fires: { ...only(), jobs: [job('mute', { notifies: 'legacy-sendmail' }), job('mails', { mailto: 'it@example.com' })] },
    on: ['mails:info', 'mute'],
    second: {
      ...only(),
      jobs: [
        ...['mute', 'quiet'].map((id) => job(id, { notifies: 'legacy-sendmail' })),
        job('mails', { mailto: 'it@example.com' }),
      ],
    },
    near: [
      { ...only(), jobs: [job('auto'), job('new', { notifies: 'notification-system', mailto: 'it@example.com' })] },
      { ...notifications([target('mail-to-root')]), jobs: [job('mails', { mailto: 'it@example.com' })] },
    ],
  },
  'PVE-M08': {
    fires: failing(['n1', 'n2'].map((node) => ({ node, target: 'chat', error: 'http status: 400' }))),
    on: ['target chat'],
    second: failing(['chat', 'mail'].map((target) => ({ node: 'n1', target, error: 'http status: 400' }))),
    near: [failing([])],
  },
  'PVE-M09': {
    fires: { ...onlyMail, ...stuck(3, 'n1') },
    on: ['n1'],
    second: { ...onlyMail, ...stuck(3, 'n1', 'n2') },
    near: [
      { ...onlyMail, ...stuck(1, 'n1') },
      { onlyLocalMail: false, ...stuck(3, 'n1') },
    ],
  },
};
