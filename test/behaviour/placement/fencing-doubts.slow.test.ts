/** What looks like a fencing or a disk left behind and isn't, and fencings that are easily told wrongly. */

import type { JournalRow } from 'fake-proxmox/world/journal.ts';
import { describe, expect, test } from 'vitest';
import { fencingsIn } from '../../../src/models/incidents/fencings.ts';
import { explanationOf } from '../../../src/pve/tasks/explanations.ts';
import { takeoversIn } from '../../../src/pve/tasks/guest-moves.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { digestOfRows, NOW, type Row } from '../../support/digest.ts';
import { MONTH, openStory, type Story, type StoryTask } from '../../support/ha-story.ts';
import { taskOf } from '../../support/histories.ts';

function startOf(id: number, node: string, ago: number, status?: string): StoryTask {
  return { type: id === 200 ? 'vzstart' : 'qmstart', id, node, ago, who: 'HA', status };
}

function recovery(sid: string, from: string, ago = 1_200): JournalRow {
  return [ago, `pve-ha-crm[153]: recover service '${sid}' from fenced node '${from}' to node 'pve1'`];
}

const ask = async (story: Story, tool: string, args = {}) => (await openStory(story)).ask(tool, args);
const saidBy = ({ summary, notes = [] }) => [summary, ...notes].join('\n');

describe('no fencing is made up', () => {
  test.each<[string, Story]>([
    ['a node handed its container over as it shut down', { lostAgo: 1_200, tasks: [startOf(200, 'pve1', 1_195)] }],
    [
      'a guest restarted where it was, soon after another node was lost',
      { lostAgo: 1_330, tasks: [startOf(116, 'pve1', MONTH), startOf(116, 'pve1', 1_190)] },
    ],
    [
      'somebody moved a configuration and asked HA for the start',
      {
        tasks: [
          startOf(116, 'pve2', MONTH),
          { node: 'pve1', type: 'hastart', id: 116, ago: 910, who: 'ops@pve' },
          startOf(116, 'pve1', 900),
        ],
        lostAgo: 2 * DAY,
      },
    ],
  ])('if %s', async (_, story) => {
    expect((await ask(story, 'get_ha_status')).summary).not.toMatch(/fenced/);
  });

  test('by the start on the target of a migration that failed', () => {
    const tasks = [
      taskOf('qmstart', '100', 9, 9, { node: 'a' }),
      taskOf('qmigrate', '100', 5, 4, { node: 'a', state: 'failed' }),
      taskOf('qmstart', '100', 4.9, 4.9, { node: 'b' }),
    ];
    expect(takeoversIn(tasks)).toEqual([]);
  });

  test('and a node that has been off for a month costs no search for one', async () => {
    const story = await openStory({});
    await story.ask('get_ha_status');
    expect(story.h.demo.requests.filter(({ path }) => /^\/nodes\/\w+\/tasks$/.test(path))).toEqual([]);
  });
});

test("a migration that died with its node doesn't hide the recovery", () => {
  const tasks = [
    taskOf('qmstart', '100', 9, 9, { node: 'a' }),
    taskOf('qmigrate', '100', 5, 3, { node: 'a', state: 'unknown' }),
    taskOf('qmstart', '100', 4.9, 4.9, { node: 'b' }),
  ];
  expect(takeoversIn(tasks)).toMatchObject([{ from: 'a', to: 'b' }]);
});

describe('the evidence of a fencing', () => {
  const digestOn = (node: string, rows: readonly Row[], more = {}) => ({
    ...digestOfRows(rows),
    ...{ node, from: NOW - DAY, isWhole: true, ...more },
  });
  const master = digestOn('pve1', [recovery('vm:116', 'pve2')]);
  const takeoverFrom = (from: string) => ({ vmid: 116, from, to: 'pve1', time: NOW - 1_190 });

  test("the journal decides which of two lost nodes a guest came from, and the tasks can't", () => {
    const takeovers = [takeoverFrom('pve2'), takeoverFrom('pve3')];
    expect(fencingsIn([master], takeovers.slice(1)).map(({ node }) => node)).toEqual(['pve2']);
    expect(fencingsIn([], takeovers)).toEqual([]);
  });

  test('a node that was powered off on purpose lost no quorum by accident', () => {
    const own = digestOn('pve2', [
      [1_350, 'systemd-logind[5]: System is powering down.', 5],
      [1_320, 'pmxcfs[280]: [status] notice: node lost quorum', 5],
      [1_310, 'systemd-journald[3]: Journal stopped'],
      [600, 'kernel: Linux version 6.14.0', 5],
    ]);
    expect(fencingsIn([master, own], [])).toMatchObject([{ steps: ['shutdown'] }]);
  });

  test("the trouble began with the node's own first step or, without any, four minutes before the fencing", () => {
    const own = digestOn('pve2', [[1_320, 'pmxcfs[280]: [status] notice: node lost quorum', 5]]);
    expect(fencingsIn([master, own], [])).toMatchObject([{ from: NOW - 1_320, steps: ['quorum'] }]);
    expect(fencingsIn([master], [])).toMatchObject([{ from: NOW - 1_440, steps: undefined }]);
  });

  test('the lost links may be among the lines of a flood that was skipped', () => {
    const stepsAfter = (skippedUntil: number) => fencingsIn([master, digestOn('pve2', [], { skippedUntil })], [])[0].steps;
    expect([stepsAfter(NOW - HOUR), stepsAfter(NOW - 1_250)]).toEqual([[], undefined]);
  });
});

describe('a guest that HA recovered', () => {
  /** VM 101 has local disks, and a replication job. */
  const replicated = (status: string): Story => ({
    failed: [101],
    tasks: [startOf(101, 'pve2', MONTH), startOf(101, 'pve1', 1_190, status)],
    journals: { pve1: [recovery('vm:101', 'pve2')] },
  });

  test.each([
    ["bridge 'vmbr1' does not exist", false],
    ["volume 'local:iso/drivers.iso' does not exist", false],
    ["timeout: no zvol device link for 'vm-101-disk-0' found after 300 sec.", true],
  ])('with replication has left its disks behind only if its start missed one: %s', async (status, isStranded) => {
    const { summary } = await ask(replicated(status), 'get_guest', { vmid: 101 });
    expect(summary.includes('should still be on pve2')).toBe(isStranded);
  });

  test('is never sent back to a node that was removed from the cluster', async () => {
    const story = {
      failed: [200],
      tasks: [startOf(200, 'pve1', 1_190, 'no such logical volume pve/vm-200-disk-0')],
      lostAgo: 2 * DAY,
      journals: { pve1: [recovery('ct:200', 'pve9')] },
    };
    const said = saidBy(await ask(story, 'get_guest', { vmid: 200 }));
    expect(said).toMatch(/should still be on pve9/);
    expect(said).not.toMatch(/bring pve9 back|nodes\/pve9/);
  });

  const restarted = (ago: number, later: StoryTask): Story => ({
    uptimes: { 116: ago - 10 },
    tasks: [startOf(116, 'pve2', MONTH), startOf(116, 'pve1', ago - 10), later],
    journals: { pve1: [recovery('vm:116', 'pve2', ago)] },
  });

  test('and that somebody has stopped since leads with that', async () => {
    const story = await openStory(restarted(1_200, { node: 'pve1', type: 'qmshutdown', id: 116, ago: 300, who: 'ops@pve' }));
    Object.assign(story.world.guests.get(116), { power: 'stopped', hastate: 'stopped', startedAt: undefined, pid: undefined });
    const { summary, notes } = await story.ask('get_guest', { vmid: 116 });
    expect([summary, notes]).toEqual([
      expect.stringContaining('by ops@pve'),
      expect.arrayContaining([expect.stringContaining('pve2 was fenced')]),
    ]);
  });

  test("days ago leads on to today's problem first", async () => {
    const backup = { node: 'pve1', type: 'vzdump', id: 116, ago: 300, status: 'job errors' };
    const { next } = await ask(restarted(3 * DAY, backup), 'get_guest', { vmid: 116 });
    expect(next[0]).not.toContain('fencing');
  });
});

test("a thin pool that is missing isn't looked for on another node", () => {
  const isSentElsewhere = (error: string) => JSON.stringify(explanationOf(error) ?? '').includes('former node');
  expect(['pve/data', 'pve/vm-200-disk-0'].map((name) => isSentElsewhere(`no such logical volume ${name}`))).toEqual([
    false,
    true,
  ]);
});
