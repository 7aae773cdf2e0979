/** The demo's storage pbs-main keeps every backup, in the namespace prod/pve. Its server has a prune job for prod. */

import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';

async function ask(change, options = { backupServer: {} }) {
  const h = await openHarness(options);
  onTestFinished(() => h.close());
  if (options.backupServer !== undefined) {
    const server = h.backupServer();
    change(
      server.world.jobs.find(({ kind }) => kind === 'prune'),
      server,
      h.demo,
    );
  }
  const { findings } = (await h.call('check_health', { check: ['B06'] }, { form: 'structured' })).structured;
  const { jobs } = (await h.call('list_backup_jobs', {}, { form: 'structured' })).structured;
  return {
    // B06 always finds backup-dir, so each finding's evidence stands in `on`.
    evidence: findings.flatMap(({ on }) => on).find((finding) => finding.startsWith('pbs-main')),
    kept: [...new Set(jobs.filter(({ storage }) => storage === 'pbs-main').flatMap((job) => job.server_prunes_to ?? []))],
  };
}

test("the server's prune job is named, and ends B06", async () => {
  expect(await ask(() => {})).toEqual({
    evidence: undefined,
    kept: ['7 daily, 4 weekly, 6 monthly'],
  });
});

test.each([
  ['is disabled', (job) => Object.assign(job.config, { disable: true })],
  ['has no keep option', (job) => Object.assign(job, { config: { id: 'default', store: 'main' } })],
  ['is for another namespace', (job) => Object.assign(job.config, { ns: 'lab' })],
  ['is for another datastore', (job) => Object.assign(job.config, { store: 'other' })],
  ['stops above the namespace', (job) => Object.assign(job.config, { 'max-depth': 0 })],
])('every backup is kept if the prune job %s', async (_, change) => {
  expect(await ask(change)).toEqual({ evidence: expect.stringMatching(/every backup\)$/), kept: [] });
});

test.each([
  ["isn't connected", () => {}, {}],
  ['is off', (_, server) => server.setPower('off'), { backupServer: {} }],
  [
    'is another one',
    (_, __, { world }) =>
      Object.assign(world.storages.find(({ storage }) => storage === 'pbs-main').section, { fingerprint: 'AA:BB' }),
    { backupServer: {} },
  ],
  ['hides its jobs from the token', () => {}, { backupServer: { role: 'noacl' } }],
])('a server that %s may prune', async (_, change, options) => {
  expect(await ask(change, options)).toEqual({
    evidence: expect.stringContaining('unless'),
    kept: ['unknown'],
  });
});
