/** What was really done to the mill: osd.3 got a read error, chrony was stopped on mill2, and 105 was moved off its preferred node. */
import { afterAll, expect, test } from 'vitest';
import { openRecording } from './open-recording.ts';

const mill = openRecording('mill');
afterAll(mill.close);

test.each([/1\.12 shard 3 .*read error/, /chrony isn't running on mill2/])('get_ceph_status shows %s', async (evidence) => {
  expect((await mill.call('get_ceph_status')).text).toMatch(evidence);
});

test("only a migration that nobody asked for is put down to HA's rules", async () => {
  const answers = await Promise.all([105, 106].map((vmid) => mill.call('get_guest', { vmid })));
  expect(answers.map(({ text }) => text.includes('failback'))).toEqual([true, false]);
});
