/** Runs the examples of the Agent Skill in bash, as an agent would, on the demo. Some need jq. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { DIST } from '../../support/run-cli.ts';

const run = promisify(execFile);
const ON_DEMO = 'mcp-proxmox() { "$NODE" "$PROGRAM" "$@" --demo; }';
const env = { PATH: process.env.PATH, NODE: process.execPath, PROGRAM: `${DIST}mcp-proxmox.mjs` };

const skill = readFileSync('skills/mcp-proxmox/SKILL.md', 'utf8');
const examples = [...skill.matchAll(/^```sh\n([\s\S]*?)^```$/gm)].flatMap(([, block]) => block.trim().split('\n'));

it('finds the examples', () => {
  expect(examples.length).toBeGreaterThan(10);
});

it.each(examples)('%s', async (example) => {
  const { stdout } = await run('bash', ['--norc', '-euo', 'pipefail', '-c', `${ON_DEMO}\n${example}`], { env });
  expect(stdout.trim()).not.toBe('');
  // jq prints null for a key that the answer doesn't have.
  expect(stdout).not.toMatch(/\bnull\b|^0 of|^Found 0/m);
});
