import { expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { ApiError } from '../../api/errors.ts';

const STAYS = { config: { onboot: 1, usb0: 'host=1-2' } };
const running = (type: string) => ({
  '/cluster/tasks': [
    { upid: `UPID:n1:00000A00:0000B000:6B000000:${type}:100:root@pam:`, node: 'n1', type, id: '100', starttime: 0x6b000000 },
  ],
});

async function planOf(cluster, responses = {}, sections = []) {
  return (await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot', ...sections] }, responses)).structured;
}

test.each([
  ['without guests', {}, {}, 'yes', true],
  ['whose guest has to stop with it', { guests: { 100: STAYS } }, {}, 'yes', true],
  ['with an open console', { guests: { 100: STAYS } }, running('vncproxy'), 'yes', true],
  ['whose guest can still migrate', { guests: { 100: { config: { onboot: 1 } } } }, {}, 'yes', false],
  ['that runs a backup', { guests: { 100: STAYS } }, running('vzdump'), 'yes', false],
  ['that runs an import', {}, running('qmcreate'), 'unknown', false],
  ['whose vote is needed', { nodes: { n1: {}, n2: {} } }, {}, 'no', false],
])('a node %s', async (_, cluster, responses, safe, ready) => {
  expect((await planOf(cluster, responses)).reboot).toMatchObject({ safe, ready });
});

test("a node isn't ready while any part of the answer is missing", async () => {
  const plan = await planOf({}, { '/nodes/n1/dns': new ApiError('upstream', 'broken') }, ['dns']);
  expect([plan.reboot.safe, plan.unexpected_gaps.length, plan.reboot.ready]).toEqual(['yes', 1, false]);
});

test.each([
  ['qmrollback', 'rollback', 'unknown'],
  ['qmdelsnapshot', 'snapshot-delete', 'unknown'],
  ['vncproxy', 'rollback', 'no'],
  ['qmmove', 'rollback', 'no'],
])('during %s, a guest with the lock %s makes the verdict %s', async (type, lock, safe) => {
  const guests = { 100: { lock, config: { onboot: 1 } } };
  expect((await planOf({ guests }, running(type))).reboot.safe).toBe(safe);
});
