/** What a guest's start at boot, its start task and its uptime don't mean. */

import { describe, expect, test } from 'vitest';
import { HomeLab, NOW } from '../../support/home-lab.ts';
import { headlineOf, linesOf, tableOf } from '../../support/read-answer.ts';

async function notesAbout(topic: string, lab: HomeLab, tool: string, args = {}) {
  return linesOf((await lab.ask(tool, args)).text, 'Note').filter((note) => note.includes(topic));
}

describe('under HA', () => {
  function labWith(...guests) {
    const lab = new HomeLab();
    for (const [vmid, hastate, config, status = 'running'] of guests) lab.addGuest(vmid, { status, config, row: { hastate } });
    return lab;
  }

  /** Returns the VMIDs in the note, by what it says of them. */
  async function startsIn(lab: HomeLab, tool: string, args) {
    const [note] = await notesAbout("don't apply under HA", lab, tool, args);
    const verdicts = [
      ...(note ?? '')
        .replace('is set to start', 'starts')
        .replace('is set not to start', "doesn't start")
        .matchAll(/(?:(whether) HA starts|HA (starts|doesn't start)) ([\d, ]+)/g),
    ];
    return Object.fromEntries(verdicts.map(([, doubt, verdict = doubt, vmids]) => [verdict, vmids]));
  }

  const mixed = () =>
    labWith(
      [100, 'started', { onboot: 0 }],
      [101, 'started', { onboot: 1 }],
      [102, 'stopped', { onboot: 1 }, 'stopped'],
      [103, 'ignored', { onboot: 0 }],
      [104, undefined, { onboot: 0 }],
      [105, 'freeze', { onboot: 0 }, 'stopped'],
    );

  test.each([
    [{ where: ['onboot=0'] }, { starts: '100', "doesn't start": '102', whether: '105' }],
    [{ where: ['onboot=1'] }, { starts: '100, 101', "doesn't start": '102' }],
    [{ where: ['onboot=1', 'vmid>100'] }, { starts: '101', "doesn't start": '102' }],
    [{ fields: ['vmid', 'startup'] }, { starts: '100, 101', "doesn't start": '102', whether: '105' }],
    [{ by: 'onboot' }, { starts: '100, 101', "doesn't start": '102', whether: '105' }],
    [{}, {}],
  ])('list_guests %j says whom HA starts', async (args, starts) => {
    expect(await startsIn(mixed(), 'list_guests', args)).toEqual(starts);
  });

  test('a search for the setting says so too', async () => {
    expect(await startsIn(mixed(), 'search_inventory', { query: 'onboot=0' })).toEqual({ starts: '100', whether: '105' });
    expect(await startsIn(mixed(), 'search_inventory', { query: 'agent=1' })).toEqual({});
  });

  test("the note says only what HA is set to do, since a guest's state doesn't show that HA is disarmed", async () => {
    const [note] = await notesAbout('under HA', mixed(), 'get_guest_config', { vmid: 102 });
    expect(note).toMatch(/unless it is disarmed.* HA is set not to start 102\.$/);
  });

  test("a snapshot's settings get no note", async () => {
    const lab = labWith([100, 'started', { onboot: 0 }]);
    lab.responses['/nodes/{node}/qemu/{vmid}/snapshot'] = [{ name: 'clean', snaptime: NOW - 60 }];
    const { text, isError } = await lab.ask('get_guest_config', { vmid: 100, snapshot: 'clean' });
    expect([isError, text.includes("don't apply under HA")]).toEqual([false, false]);
  });

  test.each([
    ['started', { onboot: 0 }, 'running', { starts: '100' }],
    ['started', { onboot: 1, startup: 'order=1' }, 'running', { starts: '100' }],
    ['disabled', { onboot: 1 }, 'stopped', { "doesn't start": '100' }],
    ['error', { onboot: 1 }, 'stopped', { "doesn't start": '100' }],
    ['freeze', { onboot: 0 }, 'running', { starts: '100' }],
    ['request_start', { onboot: 0 }, 'stopped', { starts: '100' }],
    ['started', { onboot: 1 }, 'running', {}],
    ['stopped', { onboot: 0 }, 'stopped', {}],
    ['ignored', { onboot: 0, startup: 'order=1' }, 'running', {}],
  ])('the settings of a guest that is %s, with %j, get a note only if they mislead', async (hastate, config, status, starts) => {
    expect(await startsIn(labWith([100, hastate, config, status]), 'get_guest_config', { vmid: 100 })).toEqual(starts);
  });
});

describe("a start on a migration's target", () => {
  /** The migration from pve2 began 1,800 s ago, and the start on pve1 10 s later. */
  function labWith(migration, type = 'qemu') {
    const lab = new HomeLab();
    lab.nodes = ['pve1', 'pve2'];
    lab.addGuest(100, { type });
    lab.addTask(type === 'qemu' ? 'qmstart' : 'vzstart', 100, 1790);
    lab.addTask(type === 'qemu' ? 'qmigrate' : 'vzmigrate', 100, 1800);
    const { upid } = lab.tasks[1];
    Object.assign(lab.tasks[1], { node: 'pve2', upid: upid.replace('pve1', 'pve2'), endtime: NOW - 1740 }, migration);
    return lab;
  }

  test.each([
    ['succeeded', {}, /live migration of VM 100 g100 from pve2 to pve1, which began 30 min ago\./],
    ['is running', { endtime: undefined, status: undefined }, /live migration.*still running/],
    ['failed', { status: 'migration aborted' }, /1 failed\. That was the migration/],
    ['was over in that second', { endtime: NOW - 1790 }, /latest is the start.*root@pam/],
    ['was over before', { endtime: NOW - 1795 }, /latest is the start.*root@pam/],
  ])('after a migration that %s', async (_, migration, expected) => {
    const { text } = await labWith(migration).ask('list_recent_tasks', { vmid: 100 });
    expect(headlineOf(text)).toMatch(expected);
    expect(tableOf(text)).toHaveLength(2);
  });

  test("isn't an arrival if the migration failed, also in a list that leaves that out", async () => {
    const { text } = await labWith({ status: 'migration aborted' }).ask('list_recent_tasks', { vmid: 100, state: 'ok' });
    expect(headlineOf(text)).toMatch(/live migration.*didn't succeed/);
  });

  test('that failed names the migration, even if that ended in the same second', async () => {
    const lab = labWith({ status: 'migration aborted', endtime: NOW - 1790 });
    lab.tasks[0].status = 'start failed: QEMU exited with code 1';
    expect(headlineOf((await lab.ask('list_recent_tasks', { vmid: 100 })).text)).toContain('during its live migration from pve2');
  });

  test("a container's is a real start", async () => {
    expect(headlineOf((await labWith({}, 'lxc').ask('list_recent_tasks', { vmid: 100 })).text)).toContain('latest is the start');
  });
});

test.each([
  [{ sort: 'uptime' }, 'qemu', 'running', 1],
  [{ where: ['uptime<1d'] }, 'qemu', 'running', 1],
  [{ where: ['uptime<1d'], by: 'node' }, 'qemu', 'running', 1],
  [{ where: ['uptime<1d', 'type=lxc'] }, 'qemu', 'running', 0],
  [{ sort: 'uptime' }, 'lxc', 'running', 0],
  [{ sort: 'uptime' }, 'qemu', 'stopped', 0],
  [{}, 'qemu', 'running', 0],
])("list_guests %j on a %s that is %s has %i notes on a VM's uptime", async (args, type, status, count) => {
  const lab = new HomeLab();
  lab.addGuest(100, { type, status });
  expect(await notesAbout('since it booted', lab, 'list_guests', args)).toHaveLength(count);
});
