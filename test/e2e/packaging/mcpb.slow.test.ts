import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { talkTo } from './talk.ts';

const run = promisify(execFile);
const cli = 'dev/mcpb/node_modules/@anthropic-ai/mcpb/dist/cli/cli.js';

// CI installs the packer separately (`npm ci --prefix dev/mcpb`); without it there is nothing to test.
describe.runIf(existsSync(cli))('the MCPB bundle', () => {
  it('validates and packs, and its server responds when started as the manifest specifies', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'mcp-proxmox-mcpb-test-'));
    try {
      const bundle = join(folder, 'out.mcpb');
      await run(process.execPath, ['dev/build/pack-mcpb.mjs', bundle]);
      const unpacked = join(folder, 'unpacked');
      await run(process.execPath, [cli, 'unpack', bundle, unpacked]);
      const manifest: { server: { mcp_config: { command: string; args: string[]; env: Record<string, string> } } } = JSON.parse(
        await readFile(join(unpacked, 'manifest.json'), 'utf8'),
      );
      const { command, args, env } = manifest.server.mcp_config;
      expect(command).toBe('node');
      // Expand the `__dirname` placeholder as a client would, and leave all settings empty, as if the user had entered nothing.
      const here = args.map((arg) => arg.replace('$' + '{__dirname}', unpacked));
      const settings = Object.fromEntries(Object.keys(env).map((name) => [name, '']));
      expect(await talkTo(process.execPath, [...here, '--demo'], settings)).toEqual(['pve1', 'pve2', 'pve3']);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });
});
