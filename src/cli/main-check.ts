#!/usr/bin/env node
// `mcp-proxmox-check` is the manual's other name for `mcp-proxmox check`.
import { run } from './run.ts';

await run(['check', ...process.argv.slice(2)]);
