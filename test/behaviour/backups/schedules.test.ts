/** Schedules are in local time, although every other time in an answer is in UTC. */

import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';
import { HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';

const zoneNotesIn = (text: string) => linesOf(text, 'Note').filter((note) => note.includes('time zone'));

function labWith(schedule: string, timezone = 'Asia/Tokyo', offset = 9 * HOUR) {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2'];
  lab.addGuest(100);
  lab.jobs = ['a', 'b'].map((id) => ({ ...lab.jobs[0], id, schedule }));
  const job = { id: '100-0', guest: 100, jobnum: 0, type: 'local', source: 'pve1', target: 'pve2', schedule };
  lab.responses = {
    '/nodes/{node}/time': { timezone, time: NOW, localtime: NOW + offset },
    '/cluster/replication': [job],
    '/nodes/{node}/replication': ({ node }) => (node === 'pve1' ? [{ ...job, last_sync: NOW - 60, next_sync: NOW + 60 }] : []),
    '/cluster/jobs/realm-sync': [{ id: 'sync', realm: 'ldap', schedule, enabled: 1 }],
  };
  return lab;
}

const CALLS = [
  ['list_backup_jobs', {}],
  ['list_replication', {}],
  ['get_guest', { vmid: 100, sections: ['replication'] }],
  ['get_cluster_config', { sections: ['realms'] }],
];

test.each(CALLS)('%s names the zone once', async (tool, args) => {
  expect(zoneNotesIn((await labWith('02:00').ask(tool, args)).text)).toEqual([expect.stringContaining('Asia/Tokyo')]);
});

test.each(CALLS)('%s names no zone on nodes in UTC', async (tool, args) => {
  expect(zoneNotesIn((await labWith('02:00', 'Etc/UTC', 0).ask(tool, args)).text)).toEqual([]);
});

test.each(['*/15', '02:00 UTC'])("the zone isn't even read for the schedule %s", async (schedule) => {
  const { text, sent } = await labWith(schedule).ask('list_backup_jobs');
  expect(zoneNotesIn(text)).toEqual([]);
  expect(sent.filter(({ path }) => path.endsWith('/time'))).toEqual([]);
});

test("a zone that can't be read isn't taken for UTC", async () => {
  const lab = labWith('02:00');
  lab.fails = ({ path }) => (path.endsWith('/time') ? { status: 500, reason: 'failed' } : undefined);
  expect(zoneNotesIn((await lab.ask('list_backup_jobs')).text)).toEqual([expect.stringContaining('may not be UTC')]);
});

test('a backup server has a zone of its own', async () => {
  const h = await openHarness({ backupServer: {} });
  onTestFinished(() => h.close());
  expect(zoneNotesIn((await h.call('get_backup_server')).text)).toEqual([expect.stringMatching(/server's.*Europe\/Berlin/)]);
});

test('a backup server whose jobs all run hourly needs no note', async () => {
  const h = await openHarness({ backupServer: {} });
  onTestFinished(() => h.close());
  const { jobs, datastores } = h.backupServer().world;
  for (const job of jobs) job.schedule = 'hourly';
  for (const datastore of datastores.values()) datastore.gc.schedule = 'hourly';
  expect(zoneNotesIn((await h.call('get_backup_server')).text)).toEqual([]);
});
