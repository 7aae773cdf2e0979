import { NODE, serverTask } from 'fake-proxmox/pbs/tasks.ts';
import { assert, expect, onTestFinished, test } from 'vitest';
import { findingsIn } from '../../../test/recorded/pbs/answers.ts';
import { worldOf } from '../../../test/support/demo-world.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { ask, SECONDS, serverWithNas } from '../../../test/support/server-with-nas.ts';
import { damageOf } from '../../models/backup-server/damage.ts';

test.each([
  ['on this datastore', 'nas1', NODE, 'failed'],
  ['on another datastore', 'main', NODE, 'failed-elsewhere'],
  ["on another host's datastore of the same name", 'nas1', 'other', 'failed-elsewhere'],
])('a snapshot whose verification failed %s', async (_, datastore, node, verified) => {
  const { world, nas, newSession } = serverWithNas();
  const [group] = nas[0].namespaces.get('site') ?? [];
  assert(group?.snapshots[0]);
  const upid = serverTask('verificationjob', `${datastore}:daily`, SECONDS - 600).upid.replace(NODE, node);
  nas[0].namespaces = new Map([
    ['', [{ ...group, snapshots: [{ ...group.snapshots[0], verification: { state: 'failed', upid } }] }]],
  ]);
  world.tasks.push(serverTask('prune', 'main', SECONDS - 60));
  const isOwn = verified === 'failed';

  const { groups, snapshots } = await ask(newSession(), 'list_backup_snapshots', { datastore: 'nas1', vmid: 100 });
  expect([groups[0].state, snapshots[0].verified]).toEqual([isOwn ? 'failed' : 'ok', verified]);
  const found = [...findingsIn(await ask(newSession(), 'get_backup_server', { datastore: 'nas1' })).keys()];
  expect(found.filter((key) => key.includes('nas1 vm/100'))).toEqual([`${isOwn ? 'PBS-V01' : 'PBS-V03'} nas1 vm/100`]);
});

test.each([
  ['main', 'failed'],
  ['source', 'failed-elsewhere'],
])('a cluster that lists a failure of the datastore %s on its storage of main shows %s', async (datastore, state) => {
  const h = await openHarness({ role: 'full' });
  onTestFinished(() => h.close());
  const { upid } = serverTask('verificationjob', `${datastore}:daily`, SECONDS - 600);
  const backups = worldOf(h.demo).backups('pbs-main', 'pve1');
  for (const backup of backups.filter(({ vmid }) => vmid === 111))
    Object.assign(backup, { verification: { state: 'failed', upid } });
  const args = { vmid: 111, fields: ['state', 'verified'] };
  const { structured } = await h.call('check_backup_coverage', args, { form: 'structured', maxChars: 100_000 });
  // Without these backups, only an old one on another storage is left.
  const isUsable = state === 'failed-elsewhere';
  expect(structured).toMatchObject({ guests: [isUsable ? { verified: state } : { state: 'stale' }] });
});

test("a failure that came from another host's datastore of the same name doesn't clear a missing chunk", () => {
  const verification = { state: 'failed-elsewhere', time: SECONDS, node: 'other', datastore: 'main' } as const;
  const snapshot = { time: SECONDS - 900, finished: true, datastore: 'main', missedChunkAt: SECONDS - 600, verification };
  expect(damageOf(snapshot)).toBe('chunk');
});
