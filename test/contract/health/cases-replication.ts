import { DAY, HOUR, NOW, node, replication } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const jobs = (...list: ReturnType<typeof replication>[]) => ({ replication: { jobs: list, clockOffset: 0 } });
const online = [node('n1'), node('n2')];
const unsynced = (id: string, part = {}) => replication(id, part, { lastSync: undefined, lastTry: undefined });
const recovered = (...list: ReturnType<typeof replication>[]) => ({
  ...jobs(...list),
  nodes: online,
  unsyncedRecoveries: [100, 101].map((vmid) => ({ vmid, from: 'n2', to: 'n1', time: NOW - 30 * DAY })),
});

export const cases: Cases = {
  'PVE-R01': {
    fires: jobs(replication('100-0', {}, { failCount: 3, error: 'no space' })),
    on: ['100-0'],
    second: jobs(
      replication('100-0', {}, { failCount: 3, error: 'no space' }),
      replication('100-1', {}, { failCount: 3, error: 'no space' }),
    ),
    near: [jobs(replication('100-0'), replication('101-0', { disabled: true }, { failCount: 4 }))],
  },
  'PVE-R02': {
    fires: jobs(replication('100-0', {}, { lastSync: NOW - HOUR })),
    on: ['100-0'],
    second: jobs(replication('100-0', {}, { lastSync: NOW - HOUR }), replication('100-1', {}, { lastSync: NOW - HOUR })),
    near: [
      jobs(
        replication('100-0', {}, { lastSync: NOW - 40 * 60 }),
        replication('101-0', { disabled: true }, { lastSync: NOW - 40 * DAY }),
        replication('102-0', {}, { lastSync: NOW - DAY, failCount: 1 }),
      ),
    ],
  },
  'PVE-R03': {
    fires: jobs(replication('100-0', {}, { lastSync: undefined })),
    on: ['100-0'],
    second: jobs(replication('100-0', {}, { lastSync: undefined }), replication('100-1', {}, { lastSync: undefined })),
    near: [
      jobs(
        replication('100-0'),
        { ...replication('101-0'), state: undefined },
        replication('102-0', {}, { lastSync: undefined, running: true }),
      ),
    ],
  },
  'PVE-R04': {
    fires: {
      ...jobs(replication('100-0'), replication('101-0', { source: 'n9' })),
      nodes: [node('n1'), node('n2', { status: 'offline' })],
    },
    on: ['100-0', '101-0', '101-0'],
    second: {
      ...jobs(replication('100-0'), replication('101-0', { source: 'n9' })),
      nodes: [node('n1', { status: 'offline' }), node('n2', { status: 'offline' })],
    },
    near: [{ ...jobs(replication('100-0'), replication('101-0', { target: 'n9', disabled: true })), nodes: online }],
  },
  'PVE-R05': {
    fires: jobs(replication('100-0', {}, { duration: 3_000 })),
    on: ['100-0'],
    second: jobs(replication('100-0', {}, { duration: 3_000 }), replication('100-1', {}, { duration: 3_000 })),
    near: [
      jobs(replication('100-0', {}, { duration: 61 }), { ...replication('101-0', {}, { duration: 9_999 }), interval: undefined }),
    ],
  },
  'PVE-R06': {
    fires: recovered(unsynced('100-0', { disabled: true }), unsynced('100-1', { target: 'n3' })),
    on: ['100-0'],
    second: recovered(unsynced('100-0', { disabled: true }), unsynced('101-0', { vmid: 101 })),
    near: [
      recovered(replication('100-0'), unsynced('102-0', { vmid: 102 })),
      { ...recovered(unsynced('100-0')), unsyncedRecoveries: [] },
    ],
  },
};
