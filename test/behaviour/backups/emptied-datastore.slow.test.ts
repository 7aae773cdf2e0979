/** A storage that only its certificate ties to a backup server, whose backups only the task logs show. */
import { createLocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { expect, test } from 'vitest';
import { createConnection } from '../../../src/api/connection.ts';
import { createSession } from '../../../src/api/session.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { dataOf, WHOLE } from '../../recorded/pbs/answers.ts';
import { openHarness } from '../../support/harness.ts';
import { inProcess } from '../../support/in-process.ts';
import { toolNamed } from '../../support/tool-named.ts';

async function coverageWith(change: (groups) => void, storageSettings: object = { server: '10.0.0.9' }) {
  const h = await openHarness({});
  const server = createLocalBackupServer(h.demo);
  Object.assign(h.demo.world.storages.find(({ storage }) => storage === 'pbs-main').section, storageSettings);
  change(server.world.datastores.find(({ name }) => name === 'main').namespaces.get('prod/pve'));
  const settings = {
    name: 'pbs',
    urls: ['https://pbs.demo.example:8007'],
    tls: { verify: true, fingerprints: [] },
    timeoutMs: 10_000,
  };
  const { id, secret } = server.token('auditor');
  const session = createSession(createConnection(pbs, settings, h.runtime.clock, inProcess(server)), id, secret);
  const { guests } = dataOf(await runTool(toolNamed('check_backup_coverage'), { vmid: 120 }, [h.session, session], WHOLE));
  await h.close();
  return guests[0];
}

test("its backups can't be confirmed if that datastore is empty", async () => {
  expect(await coverageWith((groups) => groups.splice(0))).toMatchObject({ state: 'hidden', copy_verified: 'unseen' });
});

test("the logs still count if it holds only others' backups, since it is then probably another server", async () => {
  const giveAway = (groups) => {
    for (const group of groups) group.owner = 'other@pbs';
  };
  expect(await coverageWith(giveAway)).toMatchObject({ state: 'covered' });
});

test('they also count if only the host matches, since another server may listen on the other port', async () => {
  const otherPort = { server: 'pbs.demo.example', port: 8008, fingerprint: undefined };
  expect(await coverageWith((groups) => groups.splice(0), otherPort)).toMatchObject({ state: 'covered' });
});
