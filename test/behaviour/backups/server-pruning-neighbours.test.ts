/** Which of two connected servers prunes the storage `pbs`, on the simulated clock. */

import { expect, test } from 'vitest';
import { Secret } from '../../../src/redact/secret.ts';
import { createRuntime } from '../../../src/server/runtime.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { settingsFor } from '../../support/harness.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { tableOf } from '../../support/read-answer.ts';
import { toolNamed } from '../../support/tool-named.ts';

const CERTIFICATE = Array(32).fill('AB').join(':');
const AT_ADDRESS = '10.0.0.40';
const PRUNE_JOB = { id: 'weekly', store: 'main', schedule: 'daily', 'keep-daily': 7 };

/** Each server has a `host`. It has the storage's certificate if it is `pinned`, and never responds if it `hangs`. */
async function ask(tool: string, servers, { args = {}, job = {} } = {}) {
  const lab = new HomeLab();
  lab.addGuest(100);
  Object.assign(lab.storages[2], { fingerprint: CERTIFICATE, 'prune-backups': 'keep-all=1' });
  Object.assign(lab.jobs[0], job);
  const { clock, get } = lab.start();
  const asked = new Set();
  const getFromServer = async (url: string, _token, { signal }) => {
    const { hostname, pathname } = new URL(url);
    const { hangs, jobs = [PRUNE_JOB], audited = '/' } = servers.find(({ host }) => host === hostname);
    asked.add(hostname);
    if (hangs) await new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
    const responses = {
      '/api2/json/access/permissions': { [audited]: { 'Datastore.Audit': true } },
      '/api2/json/admin/prune': jobs,
    };
    const body = JSON.stringify({ data: responses[pathname] ?? [] });
    return { status: 200, reason: 'OK', contentType: 'application/json', body };
  };
  const connection = (name: string, url: string, fingerprints = []) => ({
    name,
    urls: [url],
    tokenId: 'mcp@pbs!test',
    tokenSecret: new Secret('00000000-0000-4000-8000-000000000009'),
    tls: { verify: true, fingerprints },
    timeoutMs: 60_000,
  });
  const backupServers = new Map(
    servers.map(({ host, pinned }) => [host, connection(host, `https://${host}:8007`, pinned ? [CERTIFICATE] : [])]),
  );
  const runtime = createRuntime({ ...settingsFor(connection('lab', lab.urls[0])), backupServers }, clock, ({ help }) => ({
    get: help.prefix === 'PBS' ? getFromServer : get,
    close: async () => undefined,
  }));
  const sessions = [runtime.session(), ...runtime.backupServers()];
  const { text } = await clock.run(runTool(toolNamed(tool), args, sessions, { form: 'text', maxChars: 10_000 }));
  const ms = clock.elapsed();
  await clock.run(runtime.close());
  const kept = tool === 'list_backup_jobs' ? tableOf(text).flatMap((row) => row.server_prunes_to || []) : [];
  return { text, kept, ms, asked: [...asked] };
}

const KEEPS_A_WEEK = ['7 daily'];
const MAY_PRUNE = ['unknown'];

test("a server that isn't at the storage's address isn't asked", async () => {
  const answer = await ask('list_backup_jobs', [{ host: AT_ADDRESS }, { host: 'offsite', hangs: true }]);
  expect(answer).toMatchObject({ kept: KEEPS_A_WEEK, asked: [AT_ADDRESS] });
});

test("a server that hangs doesn't hide the jobs of the one with the storage's certificate", async () => {
  const servers = [
    { host: 'pbs', pinned: true },
    { host: 'offsite', hangs: true },
  ];
  expect((await ask('list_backup_jobs', servers)).kept).toEqual(KEEPS_A_WEEK);
});

test.each([false, true])('two servers with its certificate leave it open (one hangs: %s)', async (hangs) => {
  const servers = [
    { host: 'pbs', pinned: true },
    { host: 'offsite', pinned: true, hangs },
  ];
  expect((await ask('list_backup_jobs', servers)).kept).toEqual(MAY_PRUNE);
});

test('a server that hangs delays the list by seconds, and leaves B06 time to say so', async () => {
  const servers = [{ host: AT_ADDRESS, hangs: true }];
  const list = await ask('list_backup_jobs', servers);
  expect(list.kept).toEqual(MAY_PRUNE);
  expect(list.ms).toBeLessThan(3_000);
  expect((await ask('check_health', servers, { args: { check: ['B06'] } })).text).toContain('unless the backup server prunes');
});

test('every prune job is named', async () => {
  const jobs = [PRUNE_JOB, { id: 'few', store: 'main', schedule: 'daily', 'keep-last': 3 }];
  const { kept } = await ask('list_backup_jobs', [{ host: AT_ADDRESS, jobs }]);
  expect(kept).toEqual([expect.stringMatching(/^(?=.*7 daily)(?=.*last)/)]);
});

test('a token that may miss jobs still reports the one that it sees', async () => {
  expect((await ask('list_backup_jobs', [{ host: AT_ADDRESS, audited: '/datastore/main' }])).kept).toEqual(KEEPS_A_WEEK);
});

test('a job with a retention of its own says nothing of an unread server, and no request from B06', async () => {
  const job = { 'prune-backups': { 'keep-daily': 30 } };
  expect((await ask('list_backup_jobs', [], { job })).kept).toEqual([]);
  expect((await ask('check_health', [{ host: AT_ADDRESS }], { job, args: { check: ['B06'] } })).asked).toEqual([]);
});

test('no server is asked for a disabled job', async () => {
  expect(await ask('list_backup_jobs', [{ host: AT_ADDRESS }], { job: { enabled: 0 } })).toMatchObject({ kept: [], asked: [] });
});

test("the retention alone doesn't hide that the server prunes", async () => {
  const textWith = async (...fields) => (await ask('list_backup_jobs', [{ host: AT_ADDRESS }], { args: { fields } })).text;
  expect(await textWith('id', 'retention')).toContain('server_prunes_to');
  expect(await textWith('id', 'schedule')).not.toContain('server_prunes_to');
});
