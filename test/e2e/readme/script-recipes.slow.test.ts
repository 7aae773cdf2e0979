/** Runs the manual's tests for scripts and monitors in a shell, as they are written there. They need jq. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { DAY, type HomeLab } from '../../support/home-lab.ts';
import { failReads, labWithPool, limitTo } from '../../support/limited-labs.ts';
import { DIST } from '../../support/run-cli.ts';
import { serveLab } from '../../support/served-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const PROGRAM = 'mcp-proxmox() { "$NODE" "$PROGRAM" "$@"; }';

function blockAfter(page: string, heading: string): string {
  const markdown = readFileSync(page, 'utf8');
  return /```sh\n([\s\S]*?)```/.exec(markdown.slice(markdown.indexOf(heading)))[1];
}

const pipeline = blockAfter('docs/shell.md', '## Tests for scripts');
const rows = [...readFileSync('docs/shell.md', 'utf8').matchAll(/^\| ([^|]+\?) \| `([^`]+)` \| `([^`]+)` \|$/gm)];
const recipes = new Map([
  ...rows.map(([, question, call, test]) => [question, pipeline.replace('CALL', call).replace('TEST', test)]),
  ['For monitoring', blockAfter('docs/report.md', '## For monitoring').replace(' --demo', '')],
  ['Nagios', readFileSync('packaging/nagios/check-proxmox', 'utf8')],
]);

async function runWithOutput(recipe: string, lab: HomeLab, variables = {}) {
  const program = { PATH: process.env.PATH, NODE: process.execPath, PROGRAM: `${DIST}mcp-proxmox.mjs` };
  const env = { ...(await serveLab(lab)), ...program, ...variables };
  const shell = spawn('bash', ['--norc', '-c', `${PROGRAM}\n${recipes.get(recipe)}`], {
    env,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [output, [code]] = await Promise.all([text(shell.stdout), once(shell, 'close')]);
  return { code, lines: output.trimEnd().split('\n') };
}

async function run(recipe: string, lab: HomeLab): Promise<number> {
  return (await runWithOutput(recipe, lab)).code;
}

function healthyLab(): HomeLab {
  const lab = labWithPool();
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  // No guest can leave its node, so a reboot has no step to wait for.
  for (const { config } of lab.guests) config.usb0 = 'host=1-2';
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
  'Can I restore it?': {
    fault: (lab) => Object.assign(lab.guests[1], { backupAges: [] }),
    mainRead: /prunebackups$|content$/,
  },
  'Can I reboot it now?': { fault: (lab) => lab.addGuest(103), mainRead: /\{vmid\}\/(?:config|pending)$/ },
  'Is a reboot safe after its plan?': {
    fault: (lab) => lab.offlineNodes.push('pve3'),
    mainRead: /\{vmid\}\/(?:config|pending)$/,
  },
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

describe.skipIf(process.platform === 'win32')('the Nagios check', () => {
  it('prints each alarm, without the bar that would start performance data', async () => {
    const lab = healthyLabWith(failDisk);
    Object.assign(lab.storages[1], { used: 830 * GIB });
    lab.addGuest(103, { row: { name: 'a|b' }, backupAges: [9 * DAY] });
    const { lines } = await runWithOutput('Nagios', lab);
    expect(lines[0]).toMatch(/^CRITICAL: /);
    for (const name of ['/dev/sda', lab.storages[1].storage, 'a/b']) expect(lines.slice(1).join()).toContain(name);
  });

  it("says something even if the program can't start", async () => {
    const outcome = await runWithOutput('Nagios', healthyLab(), { PROXMOX_URL: 'not a URL' });
    expect(outcome).toEqual({ code: 3, lines: [expect.stringMatching(/^UNKNOWN: /)] });
  });
});
