/** Which messages a storage or a node causes when it goes away. */

import { describe, expect, test } from 'vitest';
import { needsRecheck } from '../../../src/report/compare/worth-a-message.ts';
import { ReportWorld } from '../../support/report-world.ts';

/** Makes a first report, and then one after each step. Returns those that are sent, with the number of their step. */
async function sentAfter(world, ...steps) {
  await world.morning();
  const sent = [];
  for (const [step, act] of steps.entries()) {
    await act(world);
    const { isNews, occasion, changes, text } = await world.morning();
    if (isNews) sent.push({ step, occasion, changes, text });
  }
  return sent;
}

const wait = () => undefined;
const off = (node) => (world) => world.offline.add(node);
const allOn = (world) => world.offline.clear();
const archiveIs = (state) => (world) => Object.assign(world.archive, { state });
const failOnly = (vmid) => (world) => world.guests.map((guest) => Object.assign(guest, { fails: guest.vmid === vmid }));
const including = (change) => expect.arrayContaining([change]);

async function withAccepted(node) {
  const world = new ReportWorld();
  world.offline.add(node);
  await world.accept('Q02', 'Q03');
  return world;
}

test('a failing job is announced although an unrelated storage is off', async () => {
  const world = new ReportWorld();
  world.jobs.pop();
  failOnly(102)(world);
  const sent = await sentAfter(world, () => [archiveIs('dead'), failOnly(0)].map((act) => act(world)), failOnly(100), wait, wait);
  expect(sent.find(({ step }) => step > 0)).toMatchObject({ step: 2, changes: including('new PVE-B14 all') });
});

describe.each(['backup', 'iso'])('an unused storage with the content %s', (content) => {
  function create() {
    const world = new ReportWorld();
    world.archive.content = content;
    return world;
  }

  test('gets one message when it dies', async () => {
    const sent = await sentAfter(create(), archiveIs('dead'), wait, wait, archiveIs('on'));
    expect(sent).toMatchObject([{ step: 0, occasion: 'warning', changes: including('new PVE-S01 archive') }]);
    expect(sent[0].text.split('\n')[0]).toContain('archive');
  });

  test('gets none if it is often away', async () => {
    expect(await sentAfter(create(), archiveIs('asleep'), wait)).toEqual([]);
  });

  test('gets one when it no longer wakes up', async () => {
    expect(await sentAfter(create(), archiveIs('asleep'), wait, archiveIs('dead'), wait)).toMatchObject([{ step: 2 }]);
  });

  test('is bad news, and worth a retry, when it has just died', async () => {
    const world = create();
    await world.morning();
    world.archive.state = 'dead';
    const { isBadNews, comparison } = await world.morning();
    expect([isBadNews, needsRecheck(comparison)]).toEqual([true, true]);
  });

  test('gets none if it was away in the first report', async () => {
    const world = create();
    world.archive.state = 'dead';
    expect(await sentAfter(world, wait, wait)).toEqual([]);
  });
});

describe("a job's storage", () => {
  const nasIs = (state) => (world) => Object.assign(world.nas, { state });
  const stepsOfAlarms = (sent) =>
    sent.filter(({ changes }) => changes.some((change) => /^(?:new|worse) PVE-S01 nas/.test(change))).map(({ step }) => step);

  test.each([
    ['dead', [0]],
    ['asleep', []],
  ])('that is %s while its first node is off is announced in the steps %j', async (state, steps) => {
    const world = new ReportWorld();
    for (const guest of world.guests) guest.node = 'n2';
    world.nights(2);
    world.nas.state = 'asleep';
    expect(stepsOfAlarms(await sentAfter(world, () => [off('n1'), nasIs(state)].map((act) => act(world)), wait))).toEqual(steps);
  });

  test('that is off every other day is announced once more, and again if it stays off', async () => {
    const onAndOff = Array.from({ length: 4 }, () => [nasIs('dead'), nasIs('on')]).flat();
    expect(stepsOfAlarms(await sentAfter(new ReportWorld(), ...onAndOff, nasIs('dead'), wait, wait))).toEqual([0, 2, 10]);
  });
});

describe('an offline node', () => {
  const dieWithGuest = (world) => {
    world.guest(102).node = 'n3';
    world.offline.add('n3');
  };

  test.each(['n2', 'n3'])('is no news when it goes off again, if it was accepted: %s', async (node) => {
    expect(await sentAfter(await withAccepted(node), allOn, off(node), wait, wait)).toEqual([]);
  });

  test('is news with a guest, if it was accepted without one', async () => {
    const sent = await sentAfter(await withAccepted('n3'), allOn, dieWithGuest, wait, wait);
    expect(sent).toMatchObject([{ step: 1, occasion: 'critical', changes: including('new PVE-Q02 n3') }]);
  });

  test.each(['', undefined])("stays accepted by an earlier release's entry with the fault %j", async (fault) => {
    const world = await withAccepted('n3');
    Object.assign(
      world.health.ignore.find(({ id }) => id === 'PVE-Q02'),
      { fault },
    );
    expect((await world.morning()).news.notices).toEqual([]);
    expect(await sentAfter(world, allOn, off('n3'), allOn, dieWithGuest)).toEqual([]);
  });

  test.each([true, false])('is no news when its guests leave it (accepted: %s)', async (isAccepted) => {
    const world = isAccepted ? await withAccepted('n2') : new ReportWorld();
    world.offline.add('n2');
    const recover = (vmid) => () => Object.assign(world.guest(vmid), { node: 'n1', started: world.now });
    expect(await sentAfter(world, recover(103), recover(104), wait)).toEqual([]);
  });

  test('without a vote or a guest is news only the first time', async () => {
    const world = new ReportWorld();
    world.votes.n3 = 0;
    const sent = await sentAfter(world, off('n3'), wait, allOn, wait, off('n3'));
    expect(sent).toMatchObject([{ step: 0, changes: including('new PVE-Q02 n3') }]);
  });
});

test.each(['smart', 'storage-content', 'agents'])('switching the read of %s off and on is no news', async (read) => {
  const skip =
    (...reads) =>
    (world) =>
      Object.assign(world.health, { skip: reads });
  expect(await sentAfter(new ReportWorld(), skip(read), wait, wait, skip())).toEqual([]);
});

test('a new local storage that only some nodes have is no news', async () => {
  function define(world) {
    const { override } = world;
    world.storages.push(world.local);
    world.local.content = 'iso';
    const lack = (row) => (row.storage === 'local' && row.node === 'n2' ? { ...row, status: 'unknown' } : row);
    world.override = (path, params, query) => {
      if (params.storage === 'local') return [];
      return path === '/cluster/resources' ? override(path, params, query).map(lack) : override(path, params, query);
    };
  }
  const world = new ReportWorld();
  expect(await sentAfter(world, define)).toEqual([]);
  expect(world.saved.findings).toContainEqual(expect.objectContaining({ check: 'PVE-S01', on: 'n2/local' }));
});
