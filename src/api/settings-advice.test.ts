import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { liftTimeLimits } from '../../test/support/lift-time-limits.ts';
import { toolNamed } from '../../test/support/tool-named.ts';
import { invocationOf, thisInstallation } from '../cli/installation.ts';
import { loadSettings } from '../config/load-settings.ts';
import { createRuntime } from '../server/runtime.ts';
import { runTool } from '../toolkit/run-tool.ts';
import { ANYWHERE, setInvocation } from '../util/words/own-command.ts';

liftTimeLimits();

const demo = await startDemoCluster({ authDelayMs: 0 });
afterAll(() => demo.close());
afterEach(() => setInvocation(ANYWHERE));

const SECRET = '11111111-1111-4111-8111-111111111111';
const { id } = demo.token('auditor');
const folder = mkdtempSync(join(tmpdir(), 'advice-'));
const [envFile, config] = [join(folder, 'lab.env'), join(folder, 'lab.json')];

async function errorFor(pin: string, argv: string[], isOwnToken = false) {
  const env = { PROXMOX_URL: demo.url, PROXMOX_TOKEN_ID: id, PROXMOX_TOKEN_SECRET: SECRET, PROXMOX_TLS_FINGERPRINT: pin };
  const lab = { urls: [demo.url], tokenId: id, tokenSecretEnv: 'SECRET', ...(pin && { fingerprints: [pin] }) };
  writeFileSync(
    envFile,
    Object.entries(env)
      .map((entry) => entry.join('='))
      .join('\n'),
  );
  writeFileSync(config, JSON.stringify({ clusters: { lab } }));
  setInvocation(invocationOf(thisInstallation(), argv));
  const flags = { '--settings': { envFile }, '--config': { config } }[argv[0]];
  const runtime = createRuntime(await loadSettings({ env: flags ? { SECRET } : env, flags, recordsOrigin: true }));
  onTestFinished(() => runtime.close());
  const session = isOwnToken ? runtime.sessionFor('default', 'ann@pve!own', SECRET, 'ann') : runtime.session();
  return (await runTool(toolNamed('list_nodes'), {}, session, { form: 'text', maxChars: 4000 })).text;
}

describe.each([
  ['a refused token', demo.fingerprint],
  ['a changed certificate', Array(32).fill('AA').join(':')],
  ['an unknown CA', ''],
])('the error for %s', (_, pin) => {
  test('points to where the setting comes from, and to a restart', async () => {
    expect(await errorFor(pin, ['--settings', envFile])).toMatch(/ setup --settings .*lab\.env.* restart/);
    expect(await errorFor(pin, ['--config', config])).toMatch(/edit .*lab\.json.* restart/);
    expect(await errorFor(pin, [])).toMatch(/variables.* restart/);
  });

  test.each([
    ['--settings', envFile],
    ['--config', config],
  ])('names no local path over HTTP (%s)', async (...flags) => {
    const text = await errorFor(pin, [...flags, '--http']);
    expect(text).toMatch(/administrator.* restart/);
    expect(text).not.toContain('advice-');
  });
});

test("a caller's own token isn't blamed on the settings", async () => {
  const text = await errorFor(demo.fingerprint, ['--settings', envFile, '--http'], true);
  expect(text).toContain('(unauthenticated)');
  expect(text).not.toContain('restart');
});
