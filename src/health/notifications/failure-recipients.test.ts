import { expect, test } from 'vitest';
import { parseMatchers, parseTargets } from '../../pve/tasks/read-notifications.ts';
import { failureRecipients } from './failure-recipients.ts';

const targets = parseTargets([{ name: 'mail' }, { name: 'chat' }, { name: 'old', disable: 1 }], new Map());
const job = { id: 'nightly', type: 'vzdump', schedule: '02:00' };
const recipients = (...matchers: readonly object[]) =>
  failureRecipients(job, {
    targets,
    matchers: parseMatchers(matchers.map((m, i) => ({ name: `m${i}`, target: ['chat'], ...m }))),
  });

test.each<[string, object, string]>([
  ['without conditions', {}, 'chat'],
  ['for errors', { 'match-severity': ['error,warning'] }, 'chat'],
  ['for info messages', { 'match-severity': ['info'] }, 'nobody'],
  ['for backups', { 'match-field': ['exact:type=vzdump,fencing'] }, 'chat'],
  ['for another job', { 'match-field': ['exact:job-id=weekly'] }, 'nobody'],
  ['for anything but replication', { 'match-field': ['exact:type=replication'], 'invert-match': 1 }, 'chat'],
  ['for fencing or errors', { 'match-field': ['exact:type=fencing'], 'match-severity': ['error'], mode: 'any' }, 'chat'],
  ['at night', { 'match-calendar': ['22:00-23:30'] }, 'nobody; chat (only 22:00-23:30)'],
  ['on working days', { 'match-calendar': ['mon..fri 00:00-06:00'] }, 'chat (only mon..fri 00:00-06:00)'],
  [
    'except for backups on working days',
    { 'match-field': ['exact:type=vzdump'], 'match-calendar': ['mon..fri 00:00-06:00'], 'invert-match': 1 },
    'chat (except mon..fri 00:00-06:00)',
  ],
  ['except at night', { 'match-calendar': ['00:00-06:00'], 'invert-match': 1 }, 'nobody; chat (except 00:00-06:00)'],
  ['that is inverted but has no conditions', { 'invert-match': 1 }, 'chat'],
  ['for some hosts', { 'match-field': ['regex:hostname=^pve'] }, 'chat (only regex:hostname=^pve)'],
  ['that is disabled', { disable: 1 }, 'nobody'],
  ['with a disabled target', { target: ['mail', 'old'] }, 'mail; old (disabled)'],
])('a matcher %s', (_, matcher, expected) => {
  expect(recipients(matcher)).toBe(expected);
});

test('a target that is always notified is not listed again with limited hours', () => {
  expect(recipients({}, { 'match-calendar': ['22:00-23:30'] })).toBe('chat');
});

const ofType = (...values: string[]): object => ({ match: { type: 'field', field: 'type', values } });
const ERRORS = { match: { type: 'severity', severities: ['warning', 'error'] } };
const WEEKDAYS = { match: { type: 'calendar', schedule: 'mon..fri 00:00-06:00' } };
const NEW = { match: { type: 'tag' } };

test.each<[object, string]>([
  [{ constant: true }, 'chat'],
  [{ not: { constant: true } }, 'nobody'],
  [{ 'all-of': [ofType('package-updates')] }, 'nobody'],
  [{ 'all-of': [ofType('fencing', 'vzdump'), ERRORS] }, 'chat'],
  [{ 'any-of': [ofType('fencing'), { not: ERRORS }] }, 'nobody'],
  [{ 'one-of': [ofType('fencing'), ERRORS] }, 'chat'],
  [{ 'one-of': [ofType('vzdump'), ERRORS, ERRORS] }, 'nobody'],
  [{ 'any-of': [ofType('fencing'), { 'all-of': [ERRORS, { not: WEEKDAYS }] }] }, 'chat (except mon..fri 00:00-06:00)'],
  [{ match: { type: 'field', field: 'hostname', regex: '^pve' } }, 'chat (only regex:hostname=^pve)'],
  [{ match: { type: 'field', field: 'type', regex: '^package-' } }, 'nobody'],
  [{ match: { type: 'field', field: 'type', regex: '^(vzdump|fencing)$' } }, 'chat'],
  [{ match: { type: 'field', field: 'type', regex: '[[:alpha:]]' } }, 'chat (only regex:type=[[:alpha:]])'],
  [{ match: { type: 'severity', severities: ['error', 'critical'] } }, 'chat'],
  [{ 'all-of': [ofType('fencing'), NEW] }, 'nobody'],
  [{ 'any-of': [ERRORS, NEW] }, 'chat'],
  [{ 'all-of': [ERRORS, NEW] }, expect.stringContaining('(type=tag)')],
])('the expression %j', (expression, expected) => {
  expect(recipients({ expression: JSON.stringify(expression) })).toEqual(expected);
});
