#!/usr/bin/env node
/** The program's entry point. */

import module from 'node:module';
import { join } from 'node:path';
import { run } from './run.ts';

// Node 22 and later start faster with a compile cache. Keep it in the user's cache folder, because anyone who can write to the
// shared temporary folder could make this program run their code.
const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env;
const cacheFolder = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.cache'));
// The cast makes the function optional, because Node 20 lacks it.
if (cacheFolder) (module as { enableCompileCache?(folder: string): void }).enableCompileCache?.(join(cacheFolder, 'mcp-proxmox'));

await run(process.argv.slice(2));
