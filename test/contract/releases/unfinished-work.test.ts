/**
 * An upgrade takes over what 0.6.0 left unfinished. Its build wrote these files while it read its own simulator:
 *
 * - `undelivered.html`: the second run of `report --send`, after a restore had failed, with a command that failed too.
 * - `undelivered.txt`: what its third run sent, with a command that worked.
 * - `state/`: pve1's proxy gave up on a request for LVM, and the datastore `main` hung during a request.
 *
 * The `state/` of 0.7.0 to 0.9.0 has the same two accidents, and the retry of the request for LVM, which was lost too.
 * For 0.9.0, no proxy gave up: the program stopped waiting, so its requests are `left`, not `failed`.
 * 0.10.0 writes the same files as 0.9.0.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readRequestFile } from '../../../src/api/workers/request-files.ts';
import { parseOutbox } from '../../../src/cli/report/outbox.ts';
import { HeldBack } from '../../../src/pbs/api/worker-lock.ts';
import { systemClock } from '../../../src/util/time/clock.ts';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { failRestore } from '../../support/mornings.ts';
import { openWorkers } from '../../support/node-workers.ts';
import { runCliInProcess } from '../../support/run-cli.ts';
import { NAMESPACES, readerOn, serverWithNas } from '../../support/server-with-nas.ts';
import { letWeeklyBackupsSucceed } from './earlier-demo.ts';

const SAVED = 'test/contract/releases/saved/3fd7657e';
const WITH_RETRY = ['be346135', '850bd614', '86ccc4e3'].map((release) => `test/contract/releases/saved/${release}/state`);
const NODE_FILE = 'node-request-25876ca6.json';
const SERVER_FILE = 'pbs-request-131c5987.json';
/** The cluster behind `undelivered.html`. */
const CLUSTER = {
  release: '9.2.11',
  nodes: 1,
  guests: 2,
  now: 1_798_585_051_375,
  frozenClock: true,
  coarseHistory: true,
} as const;

liftTimeLimits();

test('its undelivered message is sent once and in full, and the upgrade is no news', async () => {
  const demo = await startDemoCluster(CLUSTER);
  onTestFinished(() => demo.close());
  letWeeklyBackupsSucceed(demo.world);
  failRestore(demo);
  const date = vi.spyOn(systemClock, 'now').mockReturnValue(CLUSTER.now + 120_000);
  onTestFinished(() => date.mockRestore());
  const folder = mkdtempSync(join(tmpdir(), 'upgrade-'));
  const page = join(folder, 'report.html');
  const inbox = join(folder, 'inbox');
  cpSync(`${SAVED}/undelivered.html`, page);
  const command = `"${process.execPath}" -e "fs.appendFileSync(process.argv[1], fs.readFileSync(0))" "${inbox}"`;
  const env = {
    HOME: folder,
    PROXMOX_URL: demo.url,
    PROXMOX_TOKEN_ID: demo.token('auditor').id,
    PROXMOX_TOKEN_SECRET: demo.token('auditor').secret,
    PROXMOX_TLS_FINGERPRINT: demo.fingerprint,
  };

  for (const run of ['first run', 'second run']) {
    const result = await runCliInProcess(['report', '--out', page, '--previous', page, '--send', command], env);
    expect(result, run).toEqual({ code: 0, stdout: '', stderr: '' });
    expect(readFileSync(inbox, 'utf8'), run).toBe(readFileSync(`${SAVED}/undelivered.txt`, 'utf8'));
  }
});

test('its undelivered message gets a loud priority, and the heartbeat keeps its date', () => {
  expect(parseOutbox(readFileSync(`${SAVED}/undelivered.html`, 'utf8'))).toMatchObject({
    unsent: [{ title: 'Proxmox: Delayed message', priority: 4 }],
    silentSince: 1_798_585_095,
  });
});

test.each([`${SAVED}/state`, ...WITH_RETRY])('all that is stored in %s is read', (folder) => {
  expect.hasAssertions();
  for (const file of readdirSync(folder)) {
    const { name, urls, certificates, state, sentAt, ...detail } = JSON.parse(readFileSync(`${folder}/${file}`, 'utf8'));
    expect(readRequestFile(folder, file, systemClock)).toMatchObject({ name, urls, certificates, state, sentAt, detail });
  }
});

test.each(WITH_RETRY)('after the lost retry in %s, the node gets no third request until it is unblocked', async (folder) => {
  const [nodeFile] = readdirSync(folder).filter((file) => file.startsWith('node-'));
  const { sentAt, bootedAt } = JSON.parse(readFileSync(`${folder}/${nodeFile}`, 'utf8'));
  const lab = await openWorkers({ now: sentAt });
  lab.bootedAt = bootedAt;
  cpSync(folder, lab.stateFolder, { recursive: true });
  lab.skip(86_400);
  const ask = () => lab.start({ url: 'https://127.0.0.1:18006' }).ask('disks/zfs');
  expect(await ask()).toBeInstanceOf(Error);
  expect(lab.count(/disks/)).toBe(0);
  await runCliInProcess(['unblock', 'pve1'], { STATE_DIRECTORY: lab.stateFolder });
  expect(await ask()).toBe('read');
});

test("its lost request to a node holds back that node's LVM until a retry is answered", async () => {
  const { sentAt, bootedAt } = JSON.parse(readFileSync(`${SAVED}/state/${NODE_FILE}`, 'utf8'));
  const lab = await openWorkers({ now: sentAt + 60_000 });
  lab.bootedAt = bootedAt;
  cpSync(`${SAVED}/state`, lab.stateFolder, { recursive: true });
  const ask = (path: string) => lab.start({ url: 'https://127.0.0.1:18006' }).ask(path);

  expect(await ask('disks/lvmthin')).toMatchObject({ sign: 'lost request' });
  expect(await ask('disks/zfs')).toBe('read');
  expect(lab.count(/disks\/lvm/)).toBe(0);

  lab.skip(600);
  expect(await ask('disks/lvmthin')).toBe('read');
  expect(lab.count(/lvm$/)).toBe(1);
  expect(readdirSync(lab.stateFolder)).toEqual([SERVER_FILE]);
});

function serverAfterUpgrade() {
  const server = serverWithNas();
  const stateFolder = copyOfState();
  const session = server.newProcess({ urls: ['https://127.0.0.1:18007'], stateFolder })();
  const readOtherDatastore = () => server.clock.run(readerOn(session).get(NAMESPACES, { store: 'second' }));
  return { ...server, stateFolder, readOtherDatastore };
}

test('its lost request to a backup server holds back others while the server still works on it', async () => {
  const { world, hang, sendRaw, readOtherDatastore } = serverAfterUpgrade();
  const main = world.datastores.filter(({ name }) => name === 'main');
  hang({}, main);
  await sendRaw('/admin/datastore/main/namespace');
  const refusal = await readOtherDatastore().catch((thrown) => thrown);
  expect(refusal).toBeInstanceOf(HeldBack);
  expect(refusal).toMatchObject({ isBlocked: true, busy: ['main'] });
});

test('its lost request to a backup server is forgotten once the server has finished it', async () => {
  const { stateFolder, readOtherDatastore } = serverAfterUpgrade();
  await readOtherDatastore();
  expect(readdirSync(stateFolder)).toEqual([NODE_FILE]);
});

test.each([
  ['pve1', SERVER_FILE],
  ['backup-server', NODE_FILE],
])('unblock %s leaves only %s', async (name, left) => {
  const folder = copyOfState();
  const { code } = await runCliInProcess(['unblock', name], { STATE_DIRECTORY: folder });
  expect([code, readdirSync(folder)]).toEqual([0, [left]]);
});

function copyOfState(): string {
  const folder = mkdtempSync(join(tmpdir(), 'state-'));
  cpSync(`${SAVED}/state`, folder, { recursive: true });
  return folder;
}
