import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadSettings } from '../config/load-settings.ts';
import { USUAL_ACCEPTED_FILE, withAcceptedFindings } from './accepted-findings.ts';

const [USUAL, OWN] = ['mcp-proxmox.accepted.json', 'clusters.accepted.json'];
const CLUSTER = {
  urls: ['https://pve.example:8006'],
  tokenId: 'mcp@pve!assistant',
  tokenSecret: '00000000-0000-4000-8000-000000000001',
};
const entryFile = (reason: string, cluster?: string) => JSON.stringify({ accepted: [{ id: 'B13', cluster, reason }] });

/** Loads `clusters.json` from the home folder, with these files in `.config`, and returns where entries go and which apply. */
async function open(flag: 'envFile' | 'config', files: Record<string, string>, env = {}) {
  const home = mkdtempSync(join(tmpdir(), 'accepted-'));
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, home);
  onTestFinished(() => void vi.unstubAllEnvs());
  mkdirSync(join(home, '.config'));
  const all = {
    '../clusters.json': JSON.stringify({ clusters: { home: CLUSTER } }),
    'mcp-proxmox.env': 'PROXMOX_CONFIG=../clusters.json',
    ...files,
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(home, '.config', name), text, { mode: 0o600 });
  const flags = { [flag]: join(home, flag === 'config' ? 'clusters.json' : '.config/mcp-proxmox.env') };
  const settings = await withAcceptedFindings(await loadSettings({ env, flags }), USUAL_ACCEPTED_FILE, () => undefined);
  const { acceptances } = await settings.health.accepted();
  return [basename(settings.acceptedFile), ...acceptances.map(({ reason }) => reason)];
}

const old = { [USUAL]: entryFile('old') };
const both = { ...old, [`../${OWN}`]: entryFile('new') };
const otherSite = { 'mcp-proxmox.env': 'PROXMOX_CONFIG=other.json' };

test.each([
  ["a settings file's is kept", 'envFile', old, [USUAL, 'old']],
  ["without one, it is the configuration file's", 'envFile', {}, [OWN]],
  ['if both exist, both apply', 'envFile', both, [OWN, 'new', 'old']],
  ['--config alone finds the usual one if the usual settings name that file', 'config', both, [OWN, 'new', 'old']],
  ['or if an entry names its host', 'config', { ...otherSite, [USUAL]: entryFile('old', 'pve.example') }, [OWN, 'old']],
  ["but not another site's", 'config', { ...otherSite, ...old }, [OWN]],
] as const)('the file of accepted findings: %s', async (_, flag, files, expected) => {
  expect(await open(flag, files)).toEqual(expected);
});

test('PROXMOX_ACCEPTED_FILE names the only file', async () => {
  expect(await open('envFile', both, { PROXMOX_ACCEPTED_FILE: '~/mine.json' })).toEqual(['mine.json']);
});
