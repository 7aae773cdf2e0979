import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'smol-toml';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CLIENTS } from '../../../src/cli/clients/clients.ts';
import { DIST, runCli } from '../../support/run-cli.ts';

let home: string;

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'mcp-proxmox-client-'));
});
afterEach(() => rm(home, { recursive: true, force: true }));

const run = (...args: string[]) =>
  runCli(['client-config', ...args], { HOME: home, USERPROFILE: home, APPDATA: join(home, 'AppData') });

describe('client-config', () => {
  it("passes a backup server's variables only if one is named, and asks for its secret as a password", async () => {
    const url = 'https://pbs1.example.test:8007';
    const { servers, inputs } = JSON.parse(
      (await run('vscode', '--secret', 'prompt', '--pbs-url', url, '--pbs-fingerprint', 'AB')).stdout,
    );
    expect(servers.proxmox.env).toMatchObject({
      PBS_URL: url,
      PBS_TLS_FINGERPRINT: 'AB',
      PBS_TOKEN_SECRET: `\${input:pbs-token-secret}`,
    });
    expect(inputs).toContainEqual(expect.objectContaining({ id: 'pbs-token-secret', password: true }));
    const { stdout, stderr } = await run('cursor', '--secret', 'env');
    expect(Object.keys(JSON.parse(stdout).mcpServers.proxmox.env)).toEqual([
      'PROXMOX_URL',
      'PROXMOX_TOKEN_ID',
      'PROXMOX_TOKEN_SECRET',
    ]);
    expect(stderr).toContain('--pbs-url');
  });

  it.each(CLIENTS.map((c) => [c.id, c.format, c.root] as const))(
    '%s: prints only the configuration to standard output, and needs no settings',
    async (id, format, root) => {
      const { code, stdout, stderr } = await run(id, '--demo');
      expect(code).toBe(0);
      if (format === 'json') {
        expect(JSON.parse(stdout)[root]['proxmox-demo']).toMatchObject({
          command: expect.stringMatching(/^(?:\/|[A-Z]:).*node/),
          args: [`${DIST}mcp-proxmox.mjs`, '--demo'],
        });
      } else {
        expect(parse(stdout)).toEqual({
          [root]: { 'proxmox-demo': { command: expect.stringMatching(/node/), args: [`${DIST}mcp-proxmox.mjs`, '--demo'] } },
        });
      }
      expect(stderr).toContain('--write');
      expect(readdirSync(home)).toEqual([]);
    },
  );

  it('makes a relative env file path absolute, but leaves a ~/ path unchanged', async () => {
    expect((await run('cursor', '--settings', 'x.env')).stdout).toContain(JSON.stringify(join(process.cwd(), 'x.env')));
    expect((await run('cursor', '--settings', '~/x.env')).stdout).toContain('"~/x.env"');
  });

  it('--link prints only the URL', async () => {
    expect((await run('cursor', '--link')).stdout).toMatch(/^https:\/\/cursor\.com\/en\/install-mcp\?name=proxmox&config=\S+\n$/);
    expect((await run('zed', '--link')).code).toBe(2);
  });

  it('--dry-run previews the change, --write applies it and keeps a backup, and a second run changes nothing', async () => {
    const file = join(home, '.cursor', 'mcp.json');
    mkdirSync(join(home, '.cursor'));
    const before = '{\n  "mcpServers": {\n    "other": { "command": "x", "args": ["--api-key", "t-1"] }\n  }\n}\n';
    writeFileSync(file, before);
    const dry = await run('cursor', '--demo', '--dry-run');
    expect(dry.stdout).toContain('"proxmox-demo": {');
    expect(dry.stdout).not.toContain('t-1');
    expect(readFileSync(file, 'utf8')).toBe(before);
    const wet = await run('cursor', '--demo', '--write');
    expect(wet.code).toBe(0);
    expect(JSON.parse(readFileSync(file, 'utf8')).mcpServers).toMatchObject({
      other: { command: 'x' },
      'proxmox-demo': { command: expect.stringMatching(/^(?:\/|[A-Z]:).*node/) },
    });
    expect(readdirSync(join(home, '.cursor'))).toHaveLength(2);
    const again = await run('cursor', '--demo', '--write');
    expect(again.stderr).toContain('already has this entry');
    expect(readdirSync(join(home, '.cursor'))).toHaveLength(2);
  });

  it('leaves an unparsable file unchanged: exit 1, with the text to add by hand', async () => {
    const file = join(home, 'broken.json');
    writeFileSync(file, '{ "mcpServers": ');
    const { code, stdout, stderr } = await run('cursor', '--demo', '--write', '--file', file);
    expect(code).toBe(1);
    expect(stderr).toContain('line 1 is not JSON');
    expect(JSON.parse(stdout)).toHaveProperty('mcpServers');
    expect(readFileSync(file, 'utf8')).toBe('{ "mcpServers": ');
  });

  it('an unusable file path: a clear error, with the text to add by hand', async () => {
    writeFileSync(join(home, 'file'), '');
    for (const [path, why] of [
      [home, 'it is a directory'],
      [join(home, 'file', 'x.json'), 'it has a file where there should be a directory'],
    ] as const) {
      const { code, stdout, stderr } = await run('cursor', '--demo', '--write', '--file', path);
      expect(stderr).toBe(`${path} was not changed: ${why}. Add this by hand:\n`);
      expect(JSON.parse(stdout)).toHaveProperty('mcpServers');
      expect(code).toBe(1);
    }
  });

  it.runIf(process.platform === 'linux')('an unwritable location: a clear error', async () => {
    const { code, stderr } = await run('cursor', '--demo', '--write', '--file', '/sys/nowhere/x.json');
    expect(stderr).toMatch(/\nmcp-proxmox: \/sys\/nowhere\/x.json can't be written \(E\w+\)\n$/);
    expect(code).toBe(1);
  });

  it.each([
    ['an unknown client', ['nope'], 'claude-desktop, claude-code'],
    ['a --secret method that the client does not support', ['zed', '--secret', 'env'], 'Zed does not support env'],
    ['settings for the embedded cluster', ['cursor', '--demo', '--settings', 'x'], '--demo uses the demo cluster'],
    ['conflicting settings sources', ['cursor', '--secret', 'env', '--settings', 'x'], '--settings conflicts with'],
    ['a value that belongs in the settings file', ['cursor', '--url', 'https://x'], 'belong in the settings file'],
    ['an invalid name', ['cursor', '--name', 'a b'], '--name: use letters'],
  ])('%s: exit 2', async (_, args, message) => {
    const { code, stdout, stderr } = await run(...args);
    expect(stdout).toBe('');
    expect(stderr).toContain(message);
    expect(code).toBe(2);
    expect(existsSync(join(home, '.cursor'))).toBe(false);
  });
});
