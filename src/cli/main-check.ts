#!/usr/bin/env node
// `mcp-proxmox-check` is `mcp-proxmox check` under its old name.
import { run } from './run.ts';

await run(['check', ...process.argv.slice(2)]);
