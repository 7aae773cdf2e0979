import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { CTRL_C, DOWN, ENTER, hasTerminal, openTerminal } from '../../support/terminal-session.ts';
import { talkTo } from '../packaging/talk.ts';

/**
 * Follows the README and its linked pages as a reader would, running every command block in order in an empty home directory, with
 * the program installed from this checkout. README_FULL=1 also runs the blocks that install from the network or run this test
 * suite.
 */
const full = process.env['README_FULL'] === '1';
const run = promisify(execFile);

let demo: DemoCluster;
let home: string;
let project: string;
let env: Record<string, string>;

const IN_CLONE = 'node dist/mcp-proxmox.mjs';

/**
 * The shell code blocks in these pages. `checkout` stands in for the README's `git clone` and `cd`. Those with jq need a healthy
 * cluster, so script-recipes.slow.test.ts runs them.
 */
const blocks = ['README.md', 'docs/clients.md', 'docs/shell.md']
  .map((page) => readFileSync(page, 'utf8'))
  .flatMap((page) => [...page.matchAll(/^```sh\n([\s\S]*?)^```$/gm)])
  .map(([, text = '']) => text.trim())
  .filter((block) => !block.includes('| jq '))
  .map((block) => block.replace(/^git clone \S+ (\S+)\ncd \1\n/, ''));

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 20 });
  home = await mkdtemp(join(tmpdir(), 'mcp-proxmox-readme-'));
  project = join(home, 'project');
  mkdirSync(project);
  symlinkSync(resolve('dist'), join(project, 'dist'));
  const prefix = join(home, '.local');
  env = {
    PATH: [join(prefix, 'bin'), dirname(process.execPath), process.env['PATH'] ?? ''].join(delimiter),
    HOME: home,
    npm_config_cache: join(home, '.npm'),
    npm_config_update_notifier: 'false',
    npm_config_offline: full ? 'false' : 'true',
  };
  const install = /^npm install --global .*$/m.exec(readFileSync('SETUP.md', 'utf8'))?.[0];
  await bash(`${install} --offline --no-audit --no-fund`, process.cwd());
});
afterAll(async () => {
  await demo?.close();
  await rm(home, { recursive: true, force: true });
});

async function bash(script: string, cwd = project): Promise<string> {
  const { stdout } = await run('bash', ['--norc', '-euo', 'pipefail', '-c', script], { env, cwd, maxBuffer: 32 * 1024 * 1024 });
  return stdout;
}

/** Runs `setup` and answers its questions. */
async function answerSetup(command: string): Promise<void> {
  const t = openTerminal(['bash', '--norc', '-c', command], env, project);
  try {
    await t.expect('Where is the cluster?');
    t.type(demo.url + ENTER);
    await t.expect('How do you want to trust it?');
    t.type(ENTER);
    await t.expect('Is it the same?');
    t.type('y');
    await t.expect('API token ID');
    t.type(`\u0015${demo.token('auditor').id}${ENTER}`);
    await t.expect('May the token read the system log?');
    t.type(ENTER);
    await t.expect("The token's secret");
    t.type(demo.token('auditor').secret + ENTER);
    await t.expect('Where should the settings be saved?');
    t.type(ENTER);
    for (const use of ['Ceph', 'SDN']) {
      await t.expect(`${use}. Add`);
      t.type(ENTER);
    }
    await t.expect('Write it?');
    t.type(ENTER);
    await t.expect('Connect it?');
    t.type(DOWN.repeat(2) + ENTER);
    await t.expect('Configure a client?');
    t.type(ENTER);
    await t.expect('on your phone');
    t.type(ENTER);
    await t.expect('Left to do:');
    expect(await t.ended).toBe(0);
  } finally {
    t.kill();
  }
}

async function openView(command: string): Promise<void> {
  const t = openTerminal(['bash', '--norc', '-c', `${command} --no-open`], env, project);
  try {
    await t.expect('Ctrl+C');
    const page = await fetch(/http:\/\/127\.0\.0\.1:\S+/.exec(t.text())?.[0] ?? '');
    expect(await page.text()).toMatch(/^<!doctype html>/i);
    t.type(CTRL_C);
    expect(await t.ended).toBe(0);
  } finally {
    t.kill();
  }
}

async function confirm(command: string): Promise<void> {
  const t = openTerminal(['bash', '--norc', '-c', command], env, project);
  try {
    await t.expect('[y/N]');
    t.type(`y${ENTER}`);
    expect(await t.ended).toBe(0);
  } finally {
    t.kill();
  }
}

/** Copies what a fresh clone would contain: tracked files, and new ones that aren't ignored. */
async function checkout(): Promise<string> {
  const folder = await mkdtemp(join(home, 'checkout-'));
  const { stdout } = await run('git', ['ls-files', '--cached', '--others', '--exclude-standard', '-z'], {
    maxBuffer: 32 * 1024 * 1024,
  });
  for (const file of stdout.split('\0').filter((name) => name !== '')) cpSync(file, join(folder, file));
  return folder;
}

it("the README's client entry reads SETUP.md's settings file, once their placeholders are filled in", async () => {
  const HOME = join(home, 'by-hand');
  mkdirSync(join(HOME, '.config'), { recursive: true });
  const ca = join(HOME, 'pve-root-ca.pem');
  await writeFile(ca, demo.ca);
  const readme = readFileSync('README.md', 'utf8');
  const [, pastedSettings = ''] = /```ini\n(.*?)```/s.exec(readFileSync('SETUP.md', 'utf8')) ?? [];
  const settings = pastedSettings
    .replace('/path/to/pve-root-ca.pem', ca)
    .replace('https://pve1.example.com:8006,https://pve2.example.com:8006', demo.url)
    .replace('mcp@pve!assistant', demo.token('auditor').id)
    .replace('the UUID from step 1', demo.token('auditor').secret);
  await writeFile(join(HOME, '.config/mcp-proxmox.env'), settings, { mode: 0o600 });
  const [, pastedEntry = ''] = /```json\n(.*?)```/s.exec(readme) ?? [];
  const filled = pastedEntry.replace('/usr/bin/node', process.execPath).replace('/path/to/mcp-proxmox', project);
  const entry: { command: string; args: string[] } = JSON.parse(filled).mcpServers.proxmox;
  expect(Object.keys(entry)).toEqual(['command', 'args']);
  expect(await talkTo(entry.command, entry.args, { ...env, HOME })).toEqual(['pve1', 'pve2']);
});

describe.runIf(hasTerminal)('every command block', () => {
  it('is found', () => {
    expect(blocks.length).toBeGreaterThanOrEqual(7);
  });

  it("has no comment, which a Mac's zsh would pass on as arguments", () => {
    expect(blocks.filter((block) => / # /.test(block))).toEqual([]);
  });

  it.for(blocks.map((block) => [block.split('\n')[0] ?? '', block]))(
    '%s',
    full ? { timeout: 1_800_000 } : {},
    async ([, block], { skip }) => {
      if (block === 'npm test' || block === 'npm run demo') {
        skip(!full, 'it installs from the registry, so it needs README_FULL=1');
        await bash(block, await checkout());
      } else if (block === 'npm run setup') {
        // Without the script's build, which would delete files that other tests are using.
        await answerSetup(manifest.scripts.setup.split(' && ').at(-1) ?? '');
      } else if (block.startsWith(`${IN_CLONE} accept`)) {
        await confirm(block);
      } else {
        expect(await bash(block)).not.toBe('');
      }
    },
  );

  it("opens the README's view", async () => {
    expect(readFileSync('README.md', 'utf8')).toContain(`\`${IN_CLONE} view\``);
    await openView(`${IN_CLONE} view`);
  });

  it('ends with a configured, working client', async () => {
    const file: { mcpServers: Record<string, { command: string; args: string[] }> } = JSON.parse(
      readFileSync(join(project, '.mcp.json'), 'utf8'),
    );
    const entry = file.mcpServers['proxmox'];
    expect(entry?.command).toMatch(/^\/.*node$/);
    expect(await talkTo(entry?.command ?? '', entry?.args ?? [], env)).toEqual(['pve1', 'pve2']);
    // Nothing else was written.
    expect(readdirSync(project)).toEqual(['.mcp.json', 'dist']);
    expect(readdirSync(join(home, '.config'))).toEqual(['mcp-proxmox.accepted.json', 'mcp-proxmox.env']);
    expect(readFileSync(join(project, '.mcp.json'), 'utf8')).not.toContain(demo.token('auditor').secret);
  });
});
