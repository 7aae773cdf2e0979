/** One cause brings one message, on whole mornings behind a node's three workers. */

import { expect, test } from 'vitest';
import { unblock } from '../../../src/cli/unblock.ts';
import { readForReport } from '../../../src/report/read-for-report.ts';
import type { SavedRun } from '../../../src/report/runs.ts';
import { answerOf } from '../../../src/view/answers.ts';
import { openWorkers } from '../../support/node-workers.ts';
import { dataOf, reportOf } from '../../support/reports.ts';

/** Mornings are a day apart for the report alone, so that the simulated backups don't age. */
async function openMornings() {
  const lab = await openWorkers({ nodes: 1, guests: 2 });
  let saved: SavedRun | undefined;
  let day = 0;
  async function morning() {
    lab.skip(660);
    const { runtime } = lab.start({ role: 'auditor', isForReport: true });
    const data = await lab.run(readForReport(runtime, false, { budgetMs: 300_000 }));
    await lab.run(runtime.close());
    day += 1;
    const Health = { answer: { ...answerOf(data.replies.Health), as_of: new Date(Date.UTC(2026, 11, day)).toISOString() } };
    const report = reportOf({ ...data, replies: { ...data.replies, Health } }, saved, { isHeartbeatDue: true });
    saved = report.saved;
    return { ...report, data };
  }
  await morning();
  return { lab, morning };
}

test.each([
  ['LVM', /disks\/(?:list|lvm)/, 'never'],
  ['LVM', /disks\/(?:list|lvm)/, 'at once'],
  ['LVM', /disks\/(?:list|lvm)/, 'a day later'],
  ['LVM', /disks\/(?:list|lvm)/, 'two days later'],
  ['smartctl', /disks\/smart/, 'never'],
  ['ZFS', /disks\/(?:list|zfs)/, 'never'],
  ['systemd', /services$/, 'never'],
])('a hang of %s (%s; pvestatd stalls: %s) is one alarm, which each heartbeat repeats', async (_, path, stalls) => {
  const { lab, morning } = await openMornings();
  lab.hang(path);
  if (stalls === 'at once') lab.stalledAt = lab.clock.now();
  const first = await morning();
  if (stalls === 'a day later') lab.stalledAt = lab.clock.now();
  const later = [await morning()];
  if (stalls === 'two days later') lab.stalledAt = lab.clock.now();
  later.push(await morning());
  expect(first.changes).toContain('new PVE-N19 pve1');
  expect(first.occasion).toBe('warning');
  for (const { occasion, news, text } of later) {
    expect(occasion).toBe('heartbeat');
    expect(news.stillUnread).not.toEqual([]);
    for (const { faultTitle } of news.stillUnread) expect(text).toContain(faultTitle);
  }
  for (const { text } of [first, ...later]) {
    expect(text).not.toContain('token');
    if (stalls !== 'at once') expect(text).toContain('unblock pve1');
  }

  lab.recover();
  unblock(lab.stateFolder, 'pve1', lab.clock);
  expect(await morning()).toMatchObject({ occasion: 'status', changes: expect.arrayContaining(['resolved PVE-N19 pve1']) });
});

test('a listing that is too slow is announced once, with the step that ends its block', async () => {
  const { lab, morning } = await openMornings();
  lab.hang(/nas-backup\/(?:content|prunebackups)/, 40_000);
  const reports = [await morning(), await morning(), await morning()];
  expect(reports.map(({ isNews }) => isNews)).toEqual([true, false, false]);
  expect(reports[0].text).toContain('unblock pve1');
});

test("disks that are slow to answer don't cost another question its answer", async () => {
  const { lab, morning } = await openMornings();
  const usual = (await morning()).data.replies.Rights.answer.problems;
  lab.hang(/disks\//, 8_000);
  const slow = await morning();
  expect(slow.data.replies.Rights.answer.problems).toEqual(usual);
  expect(slow.isNews).toBe(false);
});

const NOTHING = { places: [], checks: [], seenAgain: [] };

function switchOffNode({ demo }) {
  demo.world.nodes.find(({ node }) => node === 'pve2').online = false;
}

test.each([
  ['node', switchOffNode],
  ['backup server', (harness) => Object.assign(harness.backupServer(), { get: async () => 'refused' })],
])('the data of a %s that has a finding is no news, when it goes or when it returns', async (_, switchOff) => {
  const options = { nodes: 5, guests: 30, backupServer: {} };
  const [on, off] = [await dataOf(options), await dataOf(options, switchOff)];
  const gone = reportOf(off, reportOf(on).saved);
  expect(gone.comparison.noLongerVisible).not.toEqual([]);
  expect(gone.comparison.unexplained).toEqual(NOTHING);
  expect(reportOf(on, gone.saved).comparison.unexplained).toEqual(NOTHING);
});
