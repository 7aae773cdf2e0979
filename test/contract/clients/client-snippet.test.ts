import { describe, expect, it } from 'vitest';
import { CLIENTS, type HostEnvironment } from '../../../src/cli/clients/clients.ts';
import { clientSnippet, DEFAULT_ENV_FILE, type EntryOptions } from '../../../src/cli/clients/entry.ts';
import { installLink } from '../../../src/cli/clients/links.ts';
import { renderFile } from '../../../src/cli/clients/render.ts';

const OPTIONS: EntryOptions = {
  name: 'proxmox',
  launch: { command: 'node', args: ['/opt/mcp-proxmox/dist/mcp-proxmox.mjs'] },
  demo: false,
  secretBy: 'file',
  envFile: DEFAULT_ENV_FILE,
  toolsets: undefined,
  values: {},
};

function client(id: string) {
  const found = CLIENTS.find((c) => c.id === id);
  if (found === undefined) throw new Error(`no client ${id}`);
  return found;
}

describe('client configuration files', () => {
  it.each(CLIENTS.map((c) => c.id))('%s, with a settings file and with the embedded cluster', (id) => {
    expect(renderFile(client(id), clientSnippet(client(id), OPTIONS))).toMatchSnapshot('env file');
    const demo = { ...OPTIONS, name: 'proxmox-demo', demo: true, toolsets: 'default,logs' };
    expect(renderFile(client(id), clientSnippet(client(id), demo))).toMatchSnapshot('demo');
  });

  const others = CLIENTS.flatMap((c) => c.secretBy.filter((by) => by !== 'file').map((by) => [c.id, by] as const));
  it.each(others)('%s, settings from %s', (id, secretBy) => {
    const values = { PROXMOX_URL: 'https://pve1.example.com:8006', PROXMOX_CA_FILE: '/etc/pve-root-ca.pem' };
    expect(renderFile(client(id), clientSnippet(client(id), { ...OPTIONS, secretBy }))).toMatchSnapshot();
    expect(renderFile(client(id), clientSnippet(client(id), { ...OPTIONS, secretBy, values }))).toMatchSnapshot('with values');
  });

  it('contains every required setting, but no secret', () => {
    for (const each of CLIENTS) {
      for (const secretBy of each.secretBy) {
        const { entry, inputs } = clientSnippet(each, { ...OPTIONS, secretBy });
        const named = Object.keys(entry.env ?? {}).concat(entry.env_vars ?? []);
        if (secretBy === 'file') expect(entry.args).toContain('--settings');
        else expect(named.sort()).toEqual(['PROXMOX_TOKEN_ID', 'PROXMOX_TOKEN_SECRET', 'PROXMOX_URL']);
        if (entry.env?.['PROXMOX_TOKEN_SECRET'] !== undefined) expect(entry.env['PROXMOX_TOKEN_SECRET']).toMatch(/^\$\{.+\}$/);
        expect(inputs.filter((i) => i.password).length).toBe(secretBy === 'prompt' ? 1 : 0);
      }
    }
  });

  it('preserves backslashes in Windows paths', () => {
    const launch = { command: 'node', args: ['C:\\src\\mcp-proxmox.mjs'] };
    expect(renderFile(client('codex'), clientSnippet(client('codex'), { ...OPTIONS, launch }))).toContain(
      '"C:\\\\src\\\\mcp-proxmox.mjs"',
    );
  });
});

describe('file locations', () => {
  const bare = { exists: () => false, list: () => [], read: () => undefined };
  const linux: HostEnvironment = { ...bare, platform: 'linux', home: '/home/a', cwd: '/project', env: {} };
  const mac: HostEnvironment = { ...bare, platform: 'darwin', home: '/Users/a', cwd: '/project', env: {} };
  const windows: HostEnvironment = {
    ...bare,
    platform: 'win32',
    home: 'C:\\Users\\a',
    cwd: 'C:\\project',
    env: { APPDATA: 'C:\\Users\\a\\AppData\\Roaming' },
  };

  it('are correct on each platform', () => {
    const table = CLIENTS.map((c) => [c.id, c.file(linux), c.file(mac), c.file(windows)]);
    expect(table).toMatchSnapshot();
  });

  it('follow a client that keeps its files elsewhere', () => {
    const packaged = { ...windows, list: () => ['Other_1', 'Claude_pzs8'], exists: () => true };
    expect(client('claude-desktop').file(packaged)).toBe(
      'C:\\Users\\a\\AppData\\Local\\Packages\\Claude_pzs8\\LocalCache\\Roaming\\Claude\\claude_desktop_config.json',
    );
    expect(client('claude-desktop').file({ ...packaged, exists: () => false })).toBe(client('claude-desktop').file(windows));
    const used = { ...linux, exists: () => true };
    const pointed = { ...used, read: () => '/data/lms\n' };
    expect([{ ...pointed, env: { LMSTUDIO_HOME: '/lms' } }, pointed, used].map(client('lm-studio').file)).toEqual([
      '/lms/mcp.json',
      '/data/lms/mcp.json',
      '/home/a/.cache/lm-studio/mcp.json',
    ]);
    expect(client('windsurf').file(used)).toBe('/home/a/.config/devin/mcp_config.json');
    expect(client('windsurf').file(packaged)).toBe('C:\\Users\\a\\AppData\\Roaming\\devin\\mcp_config.json');
    expect(client('gemini').file({ ...linux, env: { GEMINI_CLI_HOME: '/g' } })).toBe('/g/.gemini/settings.json');
  });

  it('respect XDG_CONFIG_HOME and CODEX_HOME', () => {
    expect(client('zed').file({ ...linux, env: { XDG_CONFIG_HOME: '/cfg' } })).toBe('/cfg/zed/settings.json');
    expect(client('codex').file({ ...linux, env: { CODEX_HOME: '/cx' } })).toBe('/cx/config.toml');
  });
});

describe('install links', () => {
  it('contain the same entry as the file', () => {
    const piece = clientSnippet(client('cursor'), { ...OPTIONS, name: 'a b', demo: true });
    for (const id of ['cursor', 'lm-studio']) {
      const link = new URL(installLink(id, piece) ?? '');
      expect(link.searchParams.get('name')).toBe('a b');
      expect(JSON.parse(Buffer.from(link.searchParams.get('config') ?? '', 'base64').toString('utf8'))).toEqual(piece.entry);
    }
    const asking = clientSnippet(client('vscode'), { ...OPTIONS, secretBy: 'prompt' });
    const link = new URL(installLink('vscode', asking) ?? '');
    expect(JSON.parse(link.searchParams.get('config') ?? '')).toEqual(asking.entry);
    expect(JSON.parse(link.searchParams.get('inputs') ?? '')).toEqual(asking.inputs);
    expect(installLink('zed', piece)).toBeUndefined();
  });
});
