import { z } from 'zod';
import { configJsonSchema } from '../../src/config/config-schema.ts';
import { tableRow } from './table-row.ts';

const NOTE = '<!-- Generated: `npm run docs` writes this page from .env.example and the schema. -->';

/** The fields that only `accept` writes. The schema describes them. */
const WRITTEN_BY_ACCEPT = ['exact', 'clusterIdentity', 'identity', 'cause', 'allWarnings'].map(
  (name) => `health.ignore[].${name}`,
);

/** Generates docs/settings.md, which lists every variable and field that a user sets. */
export function settingsPage(envExample: string): string {
  return [
    NOTE,
    '# Settings',
    '',
    'Keep the variables in a file that only you can read. [.env.example](../.env.example) is a template.',
    '',
    '## Which settings apply',
    '',
    'Commands read `~/.config/mcp-proxmox.env`, which is the file that setup writes. To use another file, pass `--settings FILE`. The address, the token and `PROXMOX_CONFIG` then come from that file only, even if the environment sets them too.',
    '',
    "Without `--settings`, you can also set a URL or token in the environment, for example in a client's `env` block. **The usual file is then ignored completely,** so set everything else in the environment too. The same happens if you pass `--config` with a [configuration file](#the-configuration-file) that lists clusters or backup servers.",
    '',
    'You can override the variables under [Answers](#answers) for a single command. For example, `PROXMOX_TIMEOUT=30 mcp-proxmox check` uses that timeout, whatever the settings file says.',
    '',
    'If you come from another Proxmox MCP server, run `mcp-proxmox check --settings FILE` with its `.env` file. It says which variables to rename or add.',
    ...envExample
      .split(/^# --- (.+?) -+$/m)
      .flatMap((part, i, parts) => (i % 2 === 1 ? variables(part, parts[i + 1] ?? '') : [])),
    '',
    '## Flags',
    '',
    '`mcp-proxmox serve --help` lists the flags of the server. Every other command has a `--help` too.',
    '',
    '## The configuration file',
    '',
    'Use a configuration file for [several clusters](clusters.md) or [other thresholds](health.md#changing-thresholds).',
    'Your editor can validate it against [its schema](schema/config.json).',
    '',
    '| field | meaning |',
    '| --- | --- |',
    ...dropRepeatedFields(fields(JsonSchema.parse(configJsonSchema()), '')),
    '| other fields of `health.ignore[]` | `accept` writes them; leave them as they are. |',
    '',
    '`backupServers.NAME` takes the same fields as `clusters.NAME`, except `toolsets`.',
    '',
  ].join('\n');
}

/** Drops each row of a backup server that only repeats a cluster's. */
function dropRepeatedFields(rows: readonly string[]): readonly string[] {
  const clusterRows = rows.filter((row) => row.includes('`clusters.NAME.'));
  const repeats = new Set(clusterRows.map((row) => row.replace('`clusters.', '`backupServers.')));
  return rows.filter((row) => !repeats.has(row));
}

/** Converts one section of .env.example into a table. Each comment in that file describes the variables below it. */
function variables(title: string, text: string): string[] {
  const rows = [...text.matchAll(/((?:^# .*\n)+)((?:^#?(?:PROXMOX|PBS)_.*\n?)+)/gm)].map(([, comment = '', assignments = '']) => {
    const meaning = comment.replace(/^# /gm, '').trim().replaceAll('\n', ' ');
    const names = assignments
      .trim()
      .split('\n')
      .map((line) => `\`${line.replace(/^#/, '')}\``);
    return tableRow(names.join('<br>'), meaning);
  });
  return ['', `## ${title}`, '', '| variable | meaning |', '| --- | --- |', ...rows];
}

interface Schema {
  readonly description?: string | undefined;
  readonly enum?: readonly unknown[] | undefined;
  readonly properties?: Readonly<Record<string, Schema>> | undefined;
  readonly additionalProperties?: Schema | boolean | undefined;
  readonly items?: Schema | undefined;
}
const JsonSchema: z.ZodType<Schema> = z.lazy(() =>
  z.object({
    description: z.string().optional(),
    enum: z.array(z.unknown()).optional(),
    properties: z.record(z.string(), JsonSchema).optional(),
    additionalProperties: z.union([z.boolean(), JsonSchema]).optional(),
    items: JsonSchema.optional(),
  }),
);

function fields(schema: Schema, path: string): string[] {
  const { additionalProperties: others } = schema;
  const inner = [
    ...Object.entries(schema.properties ?? {}).map(([name, field]) => [`${path}${name}`, field] as const),
    ...(typeof others === 'object' ? [[`${path}NAME`, others] as const] : []),
  ];
  return inner.flatMap(([name, field]) => {
    if (WRITTEN_BY_ACCEPT.includes(name)) return [];
    const meaning = field.description ?? field.enum?.join(' or ');
    const own = meaning === undefined ? [] : [tableRow(`\`${name}\``, meaning)];
    return [...own, ...fields(field, `${name}.`), ...(field.items === undefined ? [] : fields(field.items, `${name}[].`))];
  });
}
