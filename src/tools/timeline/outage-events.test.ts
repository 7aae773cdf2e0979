import { expect, test } from 'vitest';
import { CHECK } from '../../findings/check-ids.ts';
import { checkOf } from '../../health/run/select-checks.ts';
import { hangEvent } from './outage-events.ts';

test.each([
  ['io-error', { used: 99, total: 100 }, ['99%']],
  ['io-error', {}, null],
  ['running', { used: 99, total: 100 }, null],
])("a hanging VM in the state %s, on a storage with %j, gives the storage's usage as %j", (status, figures, usage) => {
  const found = { check: checkOf(CHECK.qemuNotResponding), finding: { on: { name: '100' }, evidence: 'it hangs' } };
  const hang = { guest: { vmid: 100, node: 'n1', status }, found, storages: ['nas'] };
  const inventory = { readAt: 60, storages: [{ node: 'n1', storage: 'nas', ...figures }] };
  expect(hangEvent(hang, { from: 0, to: 60 }, inventory).reason.match(/\S+%/g)).toEqual(usage);
});

test.each([
  [true, 60],
  [false, 65],
])('a hang of unknown age, read 5 s after the end of a period that is open (%s), is dated to %i', (isOpenEnded, time) => {
  const found = { check: checkOf(CHECK.qemuNotResponding), finding: { on: { name: '100' }, evidence: 'it hangs' } };
  const hang = { guest: { vmid: 100, node: 'n1', status: 'running' }, found, storages: [] };
  expect(hangEvent(hang, { from: 0, to: 60, isOpenEnded }, { readAt: 65, storages: [] }).time).toBe(time);
});
