/** The morning after a damaged backup has gone out of sight: that is never good news. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerDatastore, ServerGroup } from 'fake-proxmox/pbs/types.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
// Loaded here, so that no test spends its time on it.
import '../../../src/cli/report/report.ts';
import { runCliInProcess } from '../../support/run-cli.ts';
import { skipPauses } from '../../support/skip-pauses.ts';

const demo = await createLocalCluster({ guests: 2 });
const Findings = z.array(z.object({ id: z.string() })).default([]);
const Report = z.object({ changed: z.boolean(), changes: z.looseObject({ resolved: Findings }) });

function group(id: string, state: 'ok' | 'failed'): ServerGroup {
  const time = Math.floor(demo.now() / 1000) - 3_600;
  const verification = { state, upid: serverTask('verify', 'bulk', time + 60).upid };
  const snapshot = { time, size: 1e9, archives: ['a.img.fidx'], cryptMode: 'none', verification } as const;
  return {
    type: 'vm',
    id,
    owner: 'root@pam',
    snapshots: [snapshot, { ...snapshot, time: time - 600 }],
  };
}

/** A report gives a datastore 18 times the timeout. */
function shortenLongTimers(): void {
  const start = setTimeout;
  const spy = vi.spyOn(globalThis, 'setTimeout');
  spy.mockImplementation((action, ms = 0, ...rest) => start(action, ms > 10_000 ? ms / 6 : ms, ...rest));
  onTestFinished(() => spy.mockRestore());
}

test.each<[string, (store: ServerDatastore) => unknown, string[] | undefined]>([
  ['its datastore is unmounted', (store) => Object.assign(store, { namespaces: new Map([['', []]]) }), []],
  ['its namespace is unmounted', (store) => store.namespaces.set('office', []), []],
  ['its datastore times out', (store) => Object.assign(store, { trouble: 'hangs' }), []],
  ['its datastore is unplugged', (store) => Object.assign(store, { trouble: 'unplugged' }), undefined],
  ['its group was removed', (store) => store.namespaces.get('office')?.pop(), []],
  ['one of two damaged snapshots was pruned', (store) => store.namespaces.get('office')?.at(-1)?.snapshots.pop(), undefined],
])('what is resolved if %s', async (_, change, resolved) => {
  const server = await startBackupServer(demo);
  const folder = mkdtempSync(join(tmpdir(), 'lost-'));
  onTestFinished(() => server.close());
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [store] = server.world.datastores;
  assert(store);
  store.collectedFiles = 8;
  store.namespaces = new Map([
    ['', [group('1', 'ok'), group('2', 'ok')]],
    ['office', [group('100', 'ok'), group('101', 'failed')]],
  ]);
  const page = join(folder, 'report.html');
  const morning = () =>
    runCliInProcess(['report', '--out', page, '--previous', page, '--json'], {
      HOME: folder,
      PBS_URL: server.url,
      PBS_TOKEN_ID: server.token('auditor').id,
      PBS_TOKEN_SECRET: server.token('auditor').secret,
      PBS_TLS_FINGERPRINT: server.fingerprint,
      PBS_TIMEOUT: '1',
    });
  await morning();
  change(store);
  skipPauses();
  shortenLongTimers();
  const { changed, changes } = Report.parse(JSON.parse((await morning()).stdout));
  expect([changed, changes.resolved.map(({ id }) => id)]).toEqual([resolved !== undefined, resolved ?? []]);
});
