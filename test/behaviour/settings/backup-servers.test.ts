import { describe, expect, test } from 'vitest';
import { DEFAULT_TOOLSETS } from '../../../src/config/toolsets.ts';
import { failure, filesOf, load, SECRET, VALID_ENV } from '../../support/settings.ts';

const PBS_ENV = { PBS_URL: 'https://pbs1.example.com', PBS_TOKEN_ID: 'mcp@pbs!1', PBS_TOKEN_SECRET: SECRET };
const entry = { urls: ['https://pbs1.example.com'], tokenId: 'mcp@pbs!assistant', tokenSecret: SECRET };
const withFile = (file: object, env = {}) => ({
  env,
  flags: { config: '/c.json' },
  readFile: filesOf({ '/c.json': JSON.stringify(file) }),
});
const faulty = async (options: Parameters<typeof failure>[0]) =>
  (await failure(options)).problems.map(({ variable }) => variable);

describe('a backup server in the environment', () => {
  test('gets port 8007 and the pbs toolset, and is not a cluster', async () => {
    const settings = await load({ env: { ...VALID_ENV, ...PBS_ENV, PROXMOX_TIMEOUT: '7' } });
    expect(settings.backupServers.get('pbs')).toMatchObject({ urls: ['https://pbs1.example.com:8007'], timeoutMs: 7_000 });
    expect([...settings.clusters.keys()]).toEqual(['default']);
    expect(settings.toolsets).toEqual([...DEFAULT_TOOLSETS, 'pbs']);
  });

  test('works without a cluster, with only its own tools', async () => {
    const settings = await load({ env: { ...PBS_ENV, PBS_TIMEOUT: '30' } });
    expect([settings.clusters.size, settings.toolsets, settings.backupServers.get('pbs')?.timeoutMs]).toEqual([
      0,
      ['pbs'],
      30_000,
    ]);
  });

  test("other programs' PBS_ variables change nothing", async () => {
    const others = { PBS_REPOSITORY: 'a@pbs@host:main', PBS_FINGERPRINT: 'aa', PBS_TIMEOUT: '5s', PBS_URI: 'x' };
    const settings = await load({ env: { ...VALID_ENV, ...others, PROXMOX_TOOLSETS: 'default' } });
    expect([settings.backupServers.size, settings.toolsets]).toEqual([0, DEFAULT_TOOLSETS]);
    expect((await load({ env: { ...PBS_ENV, PBS_FINGERPRINT: 'aa' } })).backupServers.size).toBe(1);
  });

  test.each([
    [{ PBS_URL: PBS_ENV.PBS_URL }, ['PBS_TOKEN_ID', 'PBS_TOKEN_SECRET']],
    [{ ...PBS_ENV, PROXMOX_URL: 'https://pve1' }, ['PROXMOX_TOKEN_ID', 'PROXMOX_TOKEN_SECRET']],
    [{ ...PBS_ENV, PBS_TOKEN_ID: `mcp@pbs!a:${SECRET}` }, ['PBS_TOKEN_ID']],
    [{ ...PBS_ENV, PBS_VERFIY_TLS: 'false' }, ['PBS_VERFIY_TLS']],
    [{ ...PBS_ENV, PBS_TLS_FINGERPRINT: 'nonsense' }, ['PBS_TLS_FINGERPRINT']],
    [{ ...PBS_ENV, PROXMOX_TOOLSETS: 'guests' }, ['toolsets']],
    [{ ...VALID_ENV, PROXMOX_TOOLSETS: 'pbs' }, ['toolsets']],
  ])('%j is refused because of %j', async (env, variables) => {
    expect(await faulty({ env })).toEqual(variables);
  });

  test('is not mixed with a settings file', async () => {
    const text = Object.entries(VALID_ENV)
      .map(([name, value]) => `${name}=${value}`)
      .join('\n');
    const settings = await load({ env: PBS_ENV, flags: { envFile: '/my.env' }, readFile: filesOf({ '/my.env': text }) });
    expect([settings.backupServers.size, settings.warnings.length]).toEqual([0, 1]);
  });
});

describe('backupServers in the configuration file', () => {
  test('holds several, needs no clusters, and their findings can be accepted', async () => {
    const health = { ignore: [{ id: 'PBS-D01', reason: 'known' }] };
    const settings = await load(withFile({ backupServers: { near: entry, far: { ...entry, timeoutSeconds: 60 } }, health }));
    expect([...settings.backupServers].map(([name, { timeoutMs }]) => [name, timeoutMs])).toEqual([
      ['near', 10_000],
      ['far', 60_000],
    ]);
    expect([settings.clusters.size, settings.health.ignore]).toEqual([0, health.ignore]);
  });

  test('reports mistakes by their path', async () => {
    expect(
      await faulty(withFile({ backupServers: { a: { ...entry, toolsets: ['pbs'] }, b: { ...entry, tokenId: 'x' } } })),
    ).toEqual(['backupServers.a', 'backupServers.b.tokenId']);
  });

  test('the environment supplies the backup server only if the file has none', async () => {
    expect((await load(withFile({ clusters: { a: entry } }, PBS_ENV))).backupServers.size).toBe(1);
    expect(await faulty(withFile({ backupServers: { a: entry } }, { PBS_URL: PBS_ENV.PBS_URL }))).toEqual(['PBS_URL']);
  });
});
