/** Lists what programs can rely on in a built checkout, from the outside, so that it works for every release alike. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';

/** Names by kind. A name within a tool or command starts with that: `list_guests status`. */
export type Surface = Record<
  'flags' | 'variables' | 'checks' | 'arguments' | 'values' | 'fields' | 'keys' | 'prompts' | 'resources',
  string[]
>;

/** The part of JSON Schema that our tools use. */
interface Schema {
  readonly type?: string;
  readonly enum?: readonly string[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
}

const COMMANDS = [
  'serve',
  'demo',
  'setup',
  'view',
  'report',
  'accept',
  'check',
  'client-config',
  'call',
  'tools',
  'completion',
  'http-token',
  'unblock',
];
export const program = (root: string): string => join(root, 'dist/mcp-proxmox.mjs');
const distinct = (names: readonly string[] | null): string[] => [...new Set(names)].sort();

/** What the last release offered. Each release replaces both files, so their diffs show what it adds and removes. */
export const RELEASED_SURFACE = 'test/contract/releases/surface.json';
export const RELEASED_COLUMNS = 'test/contract/releases/columns.json';

/** Sorts the names of each kind, so that the file's diff is short. */
export function sortSurface(surface: Surface): Readonly<Record<string, readonly string[]>> {
  return Object.fromEntries(Object.entries(surface).map(([kind, names]) => [kind, distinct(names)]));
}

export function output(root: string, ...args: readonly string[]): string {
  return spawnSync(process.execPath, [program(root), ...args], { encoding: 'utf8', env: {} }).stdout;
}

function keysOf(schema: Schema, path: string): string[] {
  if (schema.items !== undefined) return keysOf(schema.items, `${path}[]`);
  const keys = Object.entries(schema.properties ?? {});
  return keys.length === 0 ? [`${path} ${schema.type}`] : keys.flatMap(([key, inner]) => keysOf(inner, `${path}.${key}`));
}

/** The flags for the demo cluster that has every fault. Before 0.18.0, that was the only one. */
export function demoFlags(root: string): readonly string[] {
  const choices = output(root, 'demo', '--fault', 'list');
  return choices.includes('everything') ? ['--demo', '--fault', 'everything'] : ['--demo'];
}

/** @param withFields whether to ask each tool for the values of `fields`, which takes a call for each */
export async function surfaceOf(root: string, withFields: boolean): Promise<Surface> {
  const client = new Client({ name: 'surface', version: '1' });
  const args = [program(root), ...demoFlags(root), '--toolsets', 'all', '--structured'];
  await client.connect(new StdioClientTransport({ command: process.execPath, args, stderr: 'ignore' }));
  try {
    // The cast is safe: the SDK types a schema's properties as any JSON.
    const tools = (await client.listTools()).tools as readonly { name: string; inputSchema: Schema; outputSchema: Schema }[];
    const params = tools.flatMap(({ name, inputSchema }) =>
      Object.entries(inputSchema.properties ?? {}).map(([key, schema]) => ({ name, key, schema })),
    );
    const fields: string[] = [];
    for (const { name } of withFields ? params.filter(({ key }) => key === 'fields') : []) {
      const refusal = JSON.stringify(await client.callTool({ name, arguments: { fields: ['?'] } }));
      fields.push(...(/Allowed: (\w+(?:, \w+)*)[,.]/.exec(refusal)?.[1]?.split(', ') ?? []).map((field) => `${name} ${field}`));
    }
    const read = (file: string): string => readFileSync(join(root, file), 'utf8');
    return {
      flags: COMMANDS.flatMap((command) => {
        const help = output(root, command, '--help');
        const exists = command === 'serve' || help.startsWith(`Usage: mcp-proxmox ${command}`);
        return exists ? distinct(help.match(/--[a-z][a-z-]+/g)).map((flag) => `${command} ${flag}`) : [];
      }),
      variables: distinct(read('.env.example').match(/\b(?:PROXMOX|PBS)_[A-Z_]*[A-Z]\b/g)),
      checks: distinct(read('docs/health-checks.md').match(/(?:PVE|PBS)-[A-Z]+\d+/g)),
      arguments: params.map(({ name, key }) => `${name} ${key}`),
      values: params.flatMap(
        ({ name, key, schema }) => (schema.items ?? schema).enum?.map((value) => `${name} ${key} ${value}`) ?? [],
      ),
      fields,
      keys: tools.flatMap(({ name, outputSchema }) => keysOf(outputSchema, name)),
      prompts: (await client.listPrompts()).prompts.flatMap(({ name, arguments: taken = [] }) => [
        name,
        ...taken.map((each) => `${name} ${each.name}`),
      ]),
      resources: (await client.listResourceTemplates()).resourceTemplates.map(({ uriTemplate }) => uriTemplate),
    };
  } finally {
    await client.close();
  }
}
