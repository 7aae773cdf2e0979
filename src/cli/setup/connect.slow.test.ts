import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { connect } from './connect.ts';
import type { Dialog } from './dialog.ts';
import { offerToolsets } from './offer-toolsets.ts';
import { variableChangesFor } from './settings-file.ts';
import { CLUSTER } from './setup-targets.ts';

liftTimeLimits();

const demo = await startDemoCluster({ authDelayMs: 0 });
afterAll(() => demo.close());

/** Agrees to everything, and goes on after a failed check. Returns the check's result, and the cure that was preselected. */
async function tryOut(url: string, { id, secret }: { readonly id: string; readonly secret: string }) {
  const printing = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => printing.mockRestore());
  const texts = [url, id];
  let cure: string | undefined;
  const [warn, success, show] = [vi.fn(), vi.fn(), vi.fn()];
  const ignore = () => undefined;
  const ui: Dialog = {
    ...{ intro: ignore, outro: ignore, info: ignore, success, warn, error: ignore, show },
    text: async ({ message }) => texts.shift() ?? expect.unreachable(message),
    secret: async () => secret,
    confirm: async () => true,
    async choose(message, choices, first) {
      const goOn = choices.find(({ value }) => value === 'go');
      if (goOn !== undefined) cure = first;
      return goOn?.value ?? first ?? choices[0]?.value ?? expect.unreachable(message);
    },
  };
  const { checked } = await connect(ui, CLUSTER, { saved: undefined });
  return { ...checked, cure, shown: show.mock.calls, warnings: warn.mock.calls.join(), successes: success.mock.calls.join() };
}

test('tells whether the token reads the system log', async () => {
  expect(await tryOut(demo.url, demo.token('auditor'))).toMatchObject({ readsSystemLog: false });
  expect(await tryOut(demo.url, demo.token('logs'))).toMatchObject({ readsSystemLog: true });
});

test('sees what the cluster uses, and the toolsets for it reach the settings', async () => {
  const checked = await tryOut(demo.url, demo.token('auditor'));
  const toolsets = await offerToolsets({ confirm: async () => true }, checked, {});
  expect(variableChangesFor(CLUSTER.product, toolsets)).toMatchObject({ PROXMOX_TOOLSETS: 'default,ceph,sdn' });
});

test('suggests another secret only if the token was refused', async () => {
  const token = demo.token('auditor');
  expect(await tryOut(demo.url, { ...token, secret: crypto.randomUUID() })).toMatchObject({ cure: 'secret' });
  expect(await tryOut(demo.url.replace('https', 'http'), token)).toMatchObject({ cure: 'connection' });
});

test('suggests checking again if the token has no permissions, but going on if it only lacks one guest', async () => {
  const checked = await tryOut(demo.url, demo.token('noacl'));
  expect([checked.cure, checked.readsSystemLog]).toEqual(['again', undefined]);
  expect(await tryOut(demo.url, demo.token('blind-one'))).toMatchObject({ cure: 'go' });
});

test('passes a token for one pool, says what it covers, and gives one command that widens it', async () => {
  const { exit, cure, scope, shown } = await tryOut(demo.url, demo.token('scoped'));
  expect([exit, cure]).toEqual([0, undefined]);
  expect(shown).toContainEqual([expect.stringContaining(scope.pools[0]), [expect.stringContaining('pveum acl modify / ')]]);
});

test('names the optional privileges with which the token can write', async () => {
  const { exit, warnings, successes } = await tryOut(demo.url, demo.token('backup-one'));
  expect(exit).toBe(0);
  expect(warnings).toContain('VM.Backup');
  expect(successes).not.toContain('no extra privileges');
  expect((await tryOut(demo.url, demo.token('auditor'))).successes).toContain('no extra privileges');
});
