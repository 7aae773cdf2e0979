#!/usr/bin/env node
/**
 * The program's entry point. With no command it serves over stdio, as MCP clients expect, and loads only the server code. The other
 * commands are in separate chunks.
 */
import module from 'node:module';
import { join } from 'node:path';

// Node 22 and later start faster with a compile cache. Keep it in the user's cache folder, because anyone who can write to the
// shared temporary folder could make this program run their code.
const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env;
const cache = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.cache'));
if (cache) (module as { enableCompileCache?(folder: string): void }).enableCompileCache?.(join(cache, 'mcp-proxmox'));

const [, , command] = process.argv;

if (command === undefined || command === 'serve' || command.startsWith('--')) {
  const { serve } = await import('./serve.ts');
  process.exitCode = await serve(process.argv.slice(command === 'serve' ? 3 : 2));
} else {
  const { runCommand } = await import('./commands.ts');
  process.exitCode = await runCommand(process.argv.slice(2));
}
