import { expect, onTestFinished, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { DAY } from '../../util/time/durations.ts';

/** An auditor's view of a backup server that holds two old backups of VM 950, one of another user's 951, and last night's of 952. */
async function unusedOnServer(change = (_server) => undefined) {
  const h = await openHarness({ frozenClock: true, backupServer: {} });
  onTestFinished(() => h.close());
  const server = h.backupServer();
  // While a share is dead, no removed guest's backups are listed.
  const { storages } = worldOf(h.demo);
  storages.splice(0, Number.POSITIVE_INFINITY, ...storages.filter((storage) => storage.use('pve1').active));
  const groups = server.world.datastores
    .flatMap(({ namespaces }) => [...namespaces.values()])
    .find((some) => some.some(({ id }) => id === '120'));
  const [{ owner, snapshots }] = groups;
  const group = (id, days, own = {}) => {
    const aged = days.map((age) => ({ ...snapshots[0], time: h.demo.now() / 1000 - age * DAY }));
    return { type: 'vm', id, owner, snapshots: aged, ...own };
  };
  groups.push(group('950', [200, 100]), group('951', [100], { owner: 'other@pbs' }), group('952', [200, 1]));
  change(server);
  const ask = async (vmid) =>
    (await h.call('list_storage_content', { unused: true, content: 'backup', vmid }, { form: 'structured' })).structured;
  return Promise.all([950, 951, 952].map(ask));
}

test("a removed guest's backups come from the connected server, but not another owner's or a live VMID's", async () => {
  const [removed, others, live] = await unusedOnServer();
  expect(removed.volumes).toMatchObject([{ vmid: 950 }, { vmid: 950 }]);
  expect([others.volumes, others.users_unknown]).toEqual([[], undefined]);
  expect([live.volumes, live.users_unknown]).toMatchObject([[], [{ volumes: 2 }]]);
});

test('a server that refuses its token is a gap', async () => {
  const [removed] = await unusedOnServer((server) =>
    Object.assign(server.world.tokens, { auditor: { id: 'gone@pbs!x', secret: 'x' } }),
  );
  expect(removed.volumes).toEqual([]);
  expect(removed.problems).toContainEqual(expect.objectContaining({ kind: 'unauthenticated' }));
});
