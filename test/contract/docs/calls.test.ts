/** Readers copy the calls in the manual, so their tools, parameters and values must exist. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { BACKUP_SERVER_TOOLSET } from '../../../src/config/toolsets.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { listRepoFiles } from '../../support/tree.ts';

const PAGE = /^(?:README|SETUP|SECURITY|docs\/[\w-]+|skills\/[\w-]+\/SKILL)\.md$/;
/** It lists prompts, whose names look like those of tools. */
const SKIPPED = ['docs/protocol.md'];
const CALL = /(?<=`|\bcall (?:--demo )?)(?:get|list|check|search|review|explain)_[a-z_]+[^`\n]*/g;

const Choices = z.object({ enum: z.array(z.string()).optional() });
const Schema = z.object({ properties: z.record(z.string(), Choices.extend({ items: Choices.optional() })).default({}) });

function mistakesInArgument(tool: Tool, key: string, values: readonly string[]): string[] {
  // With several clusters, a cluster's tool gets this parameter from the server.
  if (key === 'cluster' && tool.toolset !== BACKUP_SERVER_TOOLSET) return [];
  const parameter = Schema.parse(z.toJSONSchema(tool.schema, { io: 'input' })).properties[key];
  if (parameter === undefined) return [`${tool.name} has no ${key}`];
  const choices = parameter.enum ?? parameter.items?.enum;
  if (choices === undefined) return [];
  return values.filter((value) => !choices.includes(value)).map((value) => `${tool.name} has no ${key}=${value}`);
}

function mistakesIn(text: string): string[] {
  return [...text.matchAll(CALL)].flatMap(([call]) => {
    const [name] = call.split(' ');
    const tool = catalog.find((each) => each.name === name);
    if (tool === undefined) return [`${name} is not a tool`];
    // A flag's value can contain "=", as in `--query cpu=host`.
    const args = [...call.matchAll(/(?<!--query) (\w+)=(\S*)/g)];
    return args.flatMap(([, key = '', value = '']) => mistakesInArgument(tool, key, value.split(',').filter(Boolean)));
  });
}

it('finds a wrong tool, parameter or value', () => {
  const text = '`get_vm`, `get_guest colour=red`, `get_guest vmid=100`\nmcp-proxmox call get_guest sections=migration,mood';
  expect(mistakesIn(text)).toEqual(['get_vm is not a tool', 'get_guest has no colour', 'get_guest has no sections=mood']);
});

it.each(listRepoFiles().filter((file) => PAGE.test(file) && !SKIPPED.includes(file)))('the calls in %s exist', (file) => {
  expect(mistakesIn(readFileSync(file, 'utf8'))).toEqual([]);
});
