/** A guest that no enabled job selects is held to the rhythm that its backups had, whichever logs are read. */

import { describe, expect, test } from 'vitest';
import { RestoreWorld } from './restore-world.ts';

const runScript = (world) =>
  world.run('n1', [world.guest(100), world.guest(101)], { storage: world.nas, keep: 9 }, '100 101 --mode snapshot', {});

describe.each(['logs', 'preview'])('with %s', (view) => {
  /** Returns guest 100's `today` in its own answer, and in the list of all guests. */
  async function ask(world) {
    const answers = await Promise.all(
      [{ vmid: 100 }, {}].map((args) => world.tryToAsk('check_backup_coverage', { ...args, fields: ['vmid', 'today'] })),
    );
    return answers.map(({ guests }) => guests.find(({ vmid }) => vmid === 100).today);
  }

  test.each([
    ['is disabled', ({ jobs }) => Object.assign(jobs[0], { enabled: false })],
    ['drops it', ({ jobs }) => Object.assign(jobs[0], { vmids: [101, 102] })],
    ['is deleted', ({ jobs }) => jobs.pop()],
  ])('its backup is old two days after its nightly job %s', async (_, change) => {
    const world = new RestoreWorld(view);
    world.addJob('nightly', world.nas, { vmids: [100, 101, 102], keep: 9 });
    world.nights(12);
    change(world);
    world.nights(2);
    expect(await ask(world)).toEqual(['old', 'old']);
  });

  test.each([
    ['weekly', [7, 7, 6]],
    ['fortnightly', [14, 14, 6]],
    ['on weekdays', [1, 1, 1, 1, 3, 1, 1, 1, 1, 3]],
  ])("a script's backup is fresh if it runs %s, beside a disabled nightly job", async (_, pauses) => {
    const world = new RestoreWorld(view);
    world.addJob('rest', world.pbs, { exclude: [100, 101] });
    world.addJob('old', world.nas, { vmids: [100, 101], enabled: false });
    world.nights();
    for (const nights of pauses) {
      runScript(world);
      world.nights(nights);
    }
    expect(await ask(world)).toEqual(['fresh', 'fresh']);
  });

  test('backups by hand, at any hour, raise no alarm about the disabled job', async () => {
    const world = new RestoreWorld(view);
    world.guests = world.guestsOf({ vmids: [100, 101] });
    world.addJob('old', world.nas, { enabled: false });
    for (const nights of [14, 3]) {
      world.now += 5_000;
      runScript(world);
      world.nights(nights);
    }
    const { findings } = await world.tryToAsk('check_health', { check: ['B02'] });
    expect(findings.map(({ severity }) => severity)).toEqual(['info']);
  });
});

test("a weekly script that starts with a nightly job isn't taken to be nightly", async () => {
  const world = new RestoreWorld('logs');
  world.addJob('others', world.pbs, { vmids: [102, 103] });
  const job = world.addJob('stands for the script', world.nas, { vmids: [100, 101], isWeekly: true });
  world.nights(24);
  world.jobs = world.jobs.filter((other) => other !== job);
  const { guests } = await world.tryToAsk('check_backup_coverage', { vmid: 100, fields: ['state', 'today'] });
  expect(guests[0]).toMatchObject({ state: 'no-job', today: 'fresh' });
});
