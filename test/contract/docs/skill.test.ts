/** Agents load a skill only if it follows the Agent Skills specification. Its examples run in test/e2e/readme/skill.slow.test.ts. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { parseCallArgs } from '../../../src/cli/shell/tool-words.ts';
import { openHarness } from '../../support/harness.ts';
import { toolNamed } from '../../support/tool-named.ts';

const FOLDER = 'mcp-proxmox';
const skill = readFileSync(`skills/${FOLDER}/SKILL.md`, 'utf8');
const [, frontmatter = ''] = /^---\n(.*?)\n---\n/s.exec(skill) ?? [];
const fields = Object.fromEntries(frontmatter.split('\n').map((line) => /^([\w-]+): (.+)$/.exec(line).slice(1)));

it("the skill has its folder's name, and fields within the specification's limits", () => {
  expect(Object.keys(fields)).toEqual(['name', 'description', 'compatibility']);
  expect(fields.name).toBe(FOLDER);
  expect(fields.description.length).toBeLessThanOrEqual(1_024);
  expect(fields.compatibility.length).toBeLessThanOrEqual(500);
});

it('its values are plain text to YAML', () => {
  for (const value of Object.values(fields)) expect(value).not.toMatch(/^\W|: | #/);
});

it('it has at most 500 words, because an agent loads all of it', () => {
  expect(skill.trim().split(/\s+/).length).toBeLessThanOrEqual(500);
});

it('it is in the package, and the manual links its folder', () => {
  expect(manifest.files).toContain('skills');
  expect(readFileSync('docs/shell.md', 'utf8')).toContain(`"$PWD/skills/${FOLDER}"`);
});

it('list_guests accepts its conditions and groups, which no schema lists', async () => {
  const harness = await openHarness();
  onTestFinished(() => harness.close());
  const calls = skill.match(/(?<=^mcp-proxmox call )list_guests (?!--output).+/gm);
  expect(calls.length).toBeGreaterThan(1);
  for (const call of calls) {
    const { params } = parseCallArgs(call.replaceAll("'", '').split(' '), toolNamed);
    const { isError, text } = await harness.call('list_guests', params);
    expect(isError, text).toBe(false);
  }
});
