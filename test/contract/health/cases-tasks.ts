import { DAY, guest, HOUR, NOW, task } from '../../support/health-facts.ts';
import { lastRunWith } from '../../support/last-runs.ts';
import type { Cases } from './case.ts';

const failures = {
  ended: [
    task('qmstart', { state: 'failed', status: 'no', id: '100' }),
    task('vzdump', { state: 'failed', node: 'n2' }),
    task('qmstart', { state: 'failed', id: '103', node: 'n3' }),
    task('vzdump', { state: 'failed', id: '104', node: 'n4' }),
  ],
  // A later backup may have gone to another storage.
  latestTasks: [task('qmstart', { id: '103', start: NOW }), task('vzdump', { id: '104', start: NOW, node: 'n4' })],
};
const UNFROZEN = 'ERROR: unable to freeze guest fs - busy';
const hung = task('vzdump', { start: NOW - 2 * DAY, end: undefined, state: 'running', id: '100' });
const died = task('vzdump', { state: 'unknown', status: 'unexpected status' });

export const cases: Cases = {
  'PVE-T01': {
    fires: failures,
    second: { ...failures, ended: [...failures.ended, task('qmstart', { state: 'failed', status: 'no', id: '101' })] },
    on: ['n1', 'n2', 'n3:info', 'n4'],
    near: [
      {
        ended: [
          task('qmstart'),
          task('qmstart', { state: 'warning' }),
          task('vncproxy', { state: 'closed' }),
          task('x', { state: 'unknown', status: 'unexpected status' }),
        ],
      },
    ],
  },
  'PVE-T02': {
    fires: { ended: [task('vzdump', { state: 'warning', status: 'WARNINGS: 1' })] },
    on: ['n1'],
    near: [{ ended: [task('vzdump'), task('vzdump', { state: 'failed' })] }],
  },
  'PVE-T03': {
    fires: { running: [hung] },
    second: { running: [hung, { ...hung, upid: 'second', start: NOW - 1.5 * DAY }] },
    on: ['vzdump 100'],
    near: [
      {
        running: [
          task('vzdump', { start: NOW - 20 * HOUR, state: 'running' }),
          task('vncproxy', { start: NOW - 9 * DAY, state: 'running' }),
        ],
      },
    ],
  },
  'PVE-T04': {
    fires: { ended: [died] },
    second: { ended: [died, { ...died, type: 'qmigrate', id: '100' }] },
    on: ['n1'],
    near: [
      { ended: [task('stopall', { state: 'unknown' }), task('vzdump', { state: 'failed' })] },
      { ended: [task('qmigrate', { state: 'unknown', id: '100' })], latestTasks: [task('qmigrate', { id: '100', start: NOW })] },
    ],
  },
  'PVE-T05': {
    fires: { lastRuns: lastRunWith(UNFROZEN), guests: [guest(100)] },
    second: { lastRuns: lastRunWith(UNFROZEN, 'ERROR: unable to thaw guest filesystem - timeout'), guests: [guest(100)] },
    on: ['100'],
    near: [
      { lastRuns: lastRunWith(), guests: [guest(100)] },
      { lastRuns: lastRunWith(UNFROZEN), guests: [] },
    ],
  },
};
