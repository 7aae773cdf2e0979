/**
 * Prints the tables of dev/performance.md, which explains the method and the options.
 *
 * npm run bench [-- --waits --start --memory --report --growth --journal --placement] [--runs 9] [--program FILE]
 * npm run bench -- [--sizes healthy,12x1200] [--ways stdio,http,view,shell] [--only REGEX] [--rtt 40] [--mbit 50]
 *                  [--trace] [--json FILE] [--answers FOLDER]
 *
 * Without a part's name, all parts run. An option of the second form implies --waits.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { growthRows } from './growth-rows.mjs';
import { journalRows } from './journal-rows.mjs';
import { memoryRows } from './memory-rows.mjs';
import { placementRows } from './placement-rows.mjs';
import { reportRows } from './report-rows.mjs';
import { startRows } from './start-rows.mjs';
import { print } from './table.mjs';
import { WAIT_OPTIONS, waitRows } from './waits/wait-rows.mjs';

const LARGEST = { nodes: 32, guests: 5000 };

/** Each part returns the lines of its tables. */
const PARTS = {
  waits: () => waitRows(folder, program, options),
  start: () => startRows(folder, program, runs),
  memory: () => memoryRows(folder, program, LARGEST),
  report: () => reportRows(folder, program, LARGEST),
  growth: () => growthRows(folder, runs),
  journal: () => journalRows(folder, runs),
  placement: () => placementRows(folder, runs),
};

const { values: options } = parseArgs({
  options: {
    ...Object.fromEntries(Object.keys(PARTS).map((part) => [part, { type: 'boolean' }])),
    ...WAIT_OPTIONS,
    runs: { type: 'string', default: '9' },
    program: { type: 'string', default: new URL('../../dist/mcp-proxmox.mjs', import.meta.url).pathname },
  },
});
options.waits ||= Object.keys(WAIT_OPTIONS).some((option) => option in options);
const runs = Number(options.runs);
const program = resolve(options.program);

const folder = mkdtempSync(join(tmpdir(), 'mcp-proxmox-bench-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
// A signal would otherwise end the process without its `exit` event.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const chosen = Object.keys(PARTS).filter((part) => options[part]);
print([`Node.js ${process.versions.node}, ${cpus().length} cores (${cpus()[0]?.model.trim()})`]);
for (const part of chosen.length > 0 ? chosen : Object.keys(PARTS)) print(await PARTS[part]());
