import { describe, expect, it } from 'vitest';
import { CLIENTS } from './clients.ts';
import { type ClientSnippet, clientSnippet, type EntryOptions } from './entry.ts';
import { appendJsonc, parseJsonc, setJsonc } from './jsonc-edit.ts';
import { mergeClientFile } from './merge.ts';

const OPTIONS: EntryOptions = {
  name: 'proxmox',
  launch: { command: 'node', args: ['/x.mjs'] },
  demo: true,
  secretBy: 'file',
  envFile: '~/x.env',
  toolsets: undefined,
  values: {},
};

function merge(
  id: string,
  text: string | undefined,
  options: Partial<EntryOptions> = {},
): { text: string; change: string; snippet: ClientSnippet } {
  const client = CLIENTS.find((c) => c.id === id);
  if (client === undefined) throw new Error(`no client ${id}`);
  const snippet = clientSnippet(client, { ...OPTIONS, ...options });
  const merged = mergeClientFile(client, snippet, text);
  if (!merged.ok) throw new Error(merged.why);
  return { ...merged, snippet };
}

describe('JSON files', () => {
  const text = [
    '// my settings',
    '{',
    '    "theme": "dark", // of course',
    '    "mcpServers": {',
    '        "files": { "command": "x", "env": { "API_KEY": "sk-123" } }, /* keep */',
    '    },',
    '    "n": 1.50,',
    '}',
    '',
  ].join('\n');

  it('keeps comments, order, indentation, trailing commas and numbers as written', () => {
    const { text: merged, change } = merge('gemini', text);
    expect(change).toBe('added');
    expect(merged).toBe(
      text.replace(
        '/* keep */\n',
        [
          '/* keep */',
          '        "proxmox": {',
          '            "command": "node",',
          '            "args": [',
          '                "/x.mjs",',
          '                "--demo"',
          '            ]',
          '        }',
          '',
        ].join('\n'),
      ),
    );
  });

  it('changes nothing the second time', () => {
    const once = merge('gemini', text).text;
    expect(merge('gemini', once)).toMatchObject({ change: 'none', text: once });
  });

  it('replaces only the entry with the same name', () => {
    const once = merge('gemini', text).text;
    const { text: twice, change } = merge('gemini', once, { demo: false });
    expect(change).toBe('replaced');
    expect(twice).toContain('"~/x.env"');
    expect(twice).not.toContain('--demo');
    expect(twice).toContain('"files": { "command": "x"');
  });

  it.each([
    ['no file', undefined],
    ['an empty file', ' \n'],
    ['an empty object', '{}'],
    ['an object with only a comment', '{ // nothing yet\n}'],
    ['an object without servers', '{"a": 1}'],
    ['an empty list of servers', '{"mcpServers": {}}'],
    ['a byte order mark', '\uFEFF{"a": 1}'],
    ['a duplicate key, where the last one wins', '{"mcpServers": {"a": 1}, "mcpServers": {"b": 2}}'],
  ])('adds the server, given %s', (_, before) => {
    const { text: after, snippet } = merge('cursor', before);
    const value = parseJsonc(after);
    expect(value).toMatchObject({ mcpServers: { proxmox: snippet.entry } });
    expect(after.endsWith('}') || after.endsWith('}\n')).toBe(true);
  });

  it('preserves Windows line endings', () => {
    const { text: merged } = merge('cursor', '{\r\n\t"mcpServers": {\r\n\t\t"a": {}\r\n\t}\r\n}\r\n');
    expect(merged.replaceAll('\r\n', '')).not.toContain('\n');
    expect(merged).toContain('\r\n\t\t"proxmox": {\r\n\t\t\t"command"');
  });

  it('VS Code: inputs are added once', () => {
    const { text: merged } = merge('vscode', '{"inputs": [{"id": "proxmox-url"}], "servers": {}}', {
      demo: false,
      secretBy: 'prompt',
    });
    expect(parseJsonc(merged)).toMatchObject({
      inputs: [{ id: 'proxmox-url' }, { id: 'proxmox-token-id' }, { id: 'proxmox-token-secret', password: true }],
    });
    expect(merge('vscode', merged, { demo: false, secretBy: 'prompt' }).change).toBe('none');
  });

  it.each([
    ['invalid JSON', '{ "a": }', 'line 1 is not JSON'],
    ['a truncated file', '{\n"a": 1', 'line 2 is not JSON: the file ends too early'],
    ['a list', '[]', 'the file is not an object'],
    ['servers that are not an object', '{"mcpServers": []}', 'mcpServers is not an object'],
    ['trailing text', '{} {}', 'line 1 is not JSON'],
    ['a malformed number', '{"a": 1.2.3}', 'line 1 is not JSON'],
  ])('rejects %s', (_, before, why) => {
    expect(() => merge('cursor', before)).toThrow(why);
  });

  it('keeps what the user added to our entry, but not the old connection', () => {
    const old = { command: 'npx', args: [], disabled: true, env: { PROXMOX_TIMEOUT: '30', PROXMOX_URL: 'https://old' } };
    const { text: merged, snippet } = merge('cursor', JSON.stringify({ mcpServers: { proxmox: old } }));
    expect(parseJsonc(merged)).toEqual({
      mcpServers: { proxmox: { ...snippet.entry, disabled: true, env: { PROXMOX_TIMEOUT: '30' } } },
    });
  });

  it.each([
    [{}, {}],
    [{ secretBy: 'env', values: { PBS_URL: 'https://new' } }, { PBS_TIMEOUT: '30' }],
  ])("drops the earlier entry's backup server (%j)", (options, kept) => {
    const env = { PBS_URL: 'https://old', PBS_TOKEN_SECRET: 'x', PBS_VERIFY_TLS: 'false', PBS_TIMEOUT: '30', TZ: 'UTC' };
    const { text, snippet } = merge('cursor', JSON.stringify({ mcpServers: { proxmox: { env } } }), { demo: false, ...options });
    expect(JSON.parse(text).mcpServers.proxmox.env).toEqual({ ...snippet.entry.env, ...kept, TZ: 'UTC' });
  });

  it("keeps the earlier entry's backup server if only the cluster's variables are replaced", () => {
    const env = { PBS_URL: 'https://old', PBS_TOKEN_SECRET: 'x' };
    const { text } = merge('cursor', JSON.stringify({ mcpServers: { proxmox: { env } } }), { demo: false, secretBy: 'env' });
    expect(JSON.parse(text).mcpServers.proxmox.env).toMatchObject(env);
  });

  it('keeps the comments in a list', () => {
    expect(appendJsonc('{"a": [\n  1 // one, only\n]}', ['a'], 2)).toBe('{"a": [\n  1, // one, only\n  2\n]}');
  });

  it('sets and appends values at any depth', () => {
    expect(setJsonc('{"a":{"b":[1]}}', ['a', 'b'], 2)).toBe('{"a":{"b":2}}');
    expect(appendJsonc('{"a":{"b":[1]}}', ['a', 'b'], 2)).toBe('{"a":{"b":[1,\n2\n]}}');
    expect(parseJsonc('{"__proto__": {"x": 1}, "y": "\\u00e9 // no comment"}')).toEqual(
      JSON.parse('{"__proto__": {"x": 1}, "y": "é // no comment"}'),
    );
  });
});

describe('TOML files', () => {
  it("gives an inline table no trailing comma, which TOML 1.0 forbids, although one of the user's arrays has it", () => {
    const before = 'notify = [\n  "x",\n]\n\n[mcp_servers.proxmox]\ncommand = "old"\n';
    const { text } = merge('codex', before, { demo: false, secretBy: 'env', values: { PROXMOX_URL: 'https://pve' } });
    expect(text).toContain('notify = [\n  "x",\n]');
    expect(text).toMatch(/^env = \{.*" \}$/m);
  });

  it.each([
    ['its last variable', '[mcp_servers.proxmox.env]\nPROXMOX_URL = "https://pve"'],
    ['its last key', 'env_vars = ["PROXMOX_TOKEN_SECRET"]'],
  ])('keeps the comments below an entry that loses %s', (_, last) => {
    const below = '# [mcp_servers.off]\n# command = "x"\n\n# about other\n[mcp_servers.other]\ncommand = "x"\n';
    const { text } = merge('codex', `[mcp_servers.proxmox]\ncommand = "old"\nargs = []\n${last}\n\n${below}`);
    expect(text).not.toContain('PROXMOX_');
    expect(text.slice(-below.length)).toBe(below);
  });

  const text = [
    'model = "x" # [mcp_servers.proxmox]',
    'notes = """',
    '[mcp_servers.proxmox]',
    'see # here"""',
    '',
    '[mcp_servers.files]',
    'command = "f"',
    '',
    '# mine',
    "[mcp_servers.'proxmox']",
    'command = "old"',
    '[ mcp_servers . proxmox . env ]',
    'A = "1"',
    '',
    '# of the next',
    '[tui]',
    'theme = "dark"',
    '',
  ].join('\n');
  const mine = '[mcp_servers.proxmox]\ncommand = "node"\nargs = [ "/x.mjs", "--demo" ]';

  it("replaces only this server's tables", () => {
    const { text: merged, change } = merge('codex', text);
    expect(change).toBe('replaced');
    expect(merged).toContain(text.slice(0, text.indexOf('command = "old"')));
    expect(merged).toContain('command = "node"\nargs = [ "/x.mjs", "--demo" ]\n');
    expect(merged).toContain(text.slice(text.indexOf('A = "1"')));
    expect(merge('codex', merged).change).toBe('none');
  });

  it.each([
    ['a broken file', 'a = 1\nb = ', 'line 2 is not TOML'],
    ['an inline table of other servers', 'mcp_servers = { files = { command = "f" } }', 'cannot edit safely'],
  ])('refuses %s', (_, before, why) => {
    expect(() => merge('codex', before)).toThrow(why);
  });

  it("doesn't quote a line that only the editing library rejects", () => {
    const before = 'other = { key = "sk-123", until = 2026-02-30 }\n[mcp_servers.proxmox]\ncommand = "old"\n';
    expect(() => merge('codex', before)).toThrow('cannot edit safely');
    expect(() => merge('codex', before)).not.toThrow('sk-123');
  });

  it('keeps dates and large numbers', () => {
    expect(merge('codex', 'at = 2026-01-01\nn = 9007199254740993\n').change).toBe('added');
  });

  it('adds the tables at the end', () => {
    const { text: merged, change } = merge('codex', 'model = "x"\r\n\r\n');
    expect(change).toBe('added');
    expect(merged).toBe(`model = "x"\r\n\r\n${mine.replaceAll('\n', '\r\n')}\r\n`);
    expect(merge('codex', '').text).toBe(`${mine}\n`);
  });

  it.each([
    ['an inline table', 'mcp_servers = { proxmox = { command = "x" } }'],
    ['dotted keys', 'mcp_servers.proxmox.command = "x"'],
    ['a key in the parent table', '[mcp_servers]\nproxmox = { command = "x" }'],
    ['an escaped key', '[mcp_servers."pro\\u0078mox"]\ncommand = "x"'],
    ['a nested array that looks like a table', '[mcp_servers.proxmox]\nargs = [\n["a"]\n]'],
    ['a file with a date and a large number', 'at = 2026-01-01\nn = 9007199254740993\n[mcp_servers.proxmox]\ncommand = "x"'],
  ])('replaces our entry in %s', (_, before) => {
    const { text: merged, change } = merge('codex', before);
    expect([change, merge('codex', merged).change]).toEqual(['replaced', 'none']);
  });
});
