/** Runs the manual's tests for scripts and monitors in a shell, as they are written there. They need jq. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { DAY, type HomeLab } from '../../support/home-lab.ts';
import { failReads, labWithPool, limitTo } from '../../support/limited-labs.ts';
import { DIST } from '../../support/run-cli.ts';
import { serveLab } from '../../support/served-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const PROGRAM = 'mcp-proxmox() { "$NODE" "$PROGRAM" "$@"; }';

function blockAfter(page: string, heading: string): string {
  const text = readFileSync(page, 'utf8');
  return /```sh\n([\s\S]*?)```/.exec(text.slice(text.indexOf(heading)))[1];
}

const pipeline = blockAfter('docs/shell.md', '## Tests for scripts');
const rows = [...readFileSync('docs/shell.md', 'utf8').matchAll(/^\| ([^|]+\?) \| `([^`]+)` \| `([^`]+)` \|$/gm)];
const recipes = new Map([
  ...rows.map(([, question, call, test]) => [question, pipeline.replace('CALL', call).replace('TEST', test)]),
  ['For monitoring', blockAfter('docs/report.md', '## For monitoring').replace(' --demo', '')],
  ['Nagios', blockAfter('docs/shell.md', '### A Nagios check')],
]);

async function run(recipe: string, lab: HomeLab): Promise<number> {
  const env = { ...(await serveLab(lab)), PATH: process.env.PATH, NODE: process.execPath, PROGRAM: `${DIST}mcp-proxmox.mjs` };
  const shell = spawn('bash', ['--norc', '-c', `${PROGRAM}\n${recipes.get(recipe)}`], { env, stdio: 'ignore' });
  const [code] = await once(shell, 'close');
  return code;
}

function healthyLab(): HomeLab {
  const lab = labWithPool();
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  return lab;
}

function healthyLabWith(change: (lab: HomeLab) => unknown): HomeLab {
  const lab = healthyLab();
  change(lab);
  return lab;
}

const failDisk = (lab: HomeLab) => Object.assign(lab.disks[0], { health: 'FAILED' });

const CASES = {
  'Is it healthy?': { fault: failDisk, mainRead: /disks\/list$/ },
  'Is everything backed up?': {
    fault: (lab) => lab.addGuest(103, { backupAges: [9 * DAY] }),
    mainRead: /prunebackups$|content$/,
  },
  'Is it safe to reboot?': { fault: (lab) => lab.offlineNodes.push('pve3'), mainRead: /\{vmid\}\/(?:config|pending)$/ },
  'Does it fit?': { fault: (lab) => Object.assign(lab.memory, { total: 8 * GIB, used: 7 * GIB }), mainRead: /\/resources$/ },
  'For monitoring': { fault: failDisk, mainRead: /disks\/list$/ },
  Nagios: { fault: failDisk, mainRead: /disks\/list$/ },
};

it('has a case for each recipe', () => {
  expect([...recipes.keys()]).toEqual(Object.keys(CASES));
});

describe.skipIf(process.platform === 'win32').each(Object.entries(CASES))('%s', (recipe, { fault, mainRead }) => {
  it('passes on a healthy cluster', async () => {
    expect(await run(recipe, healthyLab())).toBe(0);
  });

  it.each([
    ['with its fault', () => healthyLabWith(fault)],
    ['without privileges', () => limitTo(healthyLab(), [])],
    ['if its main read fails', () => failReads(healthyLab(), mainRead)],
  ])('fails %s', async (_, lab) => {
    expect(await run(recipe, lab())).toBeGreaterThan(0);
  });
});

it.skipIf(process.platform === 'win32').each([
  ['a critical finding', () => healthyLabWith(failDisk), 2],
  ['unreadable disks', () => failReads(healthyLab(), /disks\/list$/), 3],
  ['a warning', () => healthyLabWith((lab) => Object.assign(lab.storages[1], { used: 830 * GIB })), 1],
  ['a cluster that only returns errors', () => failReads(healthyLab(), /./), 3],
])("the Nagios check gives Nagios's code for %s", async (_, lab, code) => {
  expect(await run('Nagios', lab())).toBe(code);
});
