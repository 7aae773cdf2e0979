import { z } from 'zod';
import { serveCommand } from '../../src/cli/serve-command.ts';
import { configJsonSchema } from '../../src/config/config-schema.ts';

const NOTE = '<!-- Generated: `npm run docs` writes this page from .env.example, the help text and the schema. -->';

/** Generates docs/settings.md, which lists every variable, flag and field. */
export function settingsPage(envExample: string): string {
  return [
    NOTE,
    '# Settings',
    '',
    'Keep the variables in a file that only you can read. Unless variables such as `PROXMOX_URL` are set, every command reads `~/.config/mcp-proxmox.env`; `--settings FILE` names another.',
    '[.env.example](../.env.example) is a template.',
    ...envExample
      .split(/^# --- (.+?) -+$/m)
      .flatMap((part, i, parts) => (i % 2 === 1 ? variables(part, parts[i + 1] ?? '') : [])),
    '',
    '## Flags',
    '',
    'These are the flags of the server. Every other command lists its own with `--help`.',
    '',
    '```text',
    serveCommand()
      .configureHelp({ helpWidth: 130 })
      .helpInformation()
      .trim()
      .replace('Usage: serve', 'Usage: mcp-proxmox [serve]'),
    '```',
    '',
    '## The configuration file',
    '',
    'Use a configuration file for [several clusters](clusters.md), or to [change thresholds](health.md#changing-thresholds) of the health check.',
    'Your editor can validate it against [its schema](schema/config.json).',
    '',
    '| field | meaning |',
    '| --- | --- |',
    ...fields(JsonSchema.parse(configJsonSchema()), ''),
    '',
  ].join('\n');
}

/** Converts one section of .env.example into a table. Each comment in that file describes the variables below it. */
function variables(title: string, text: string): string[] {
  const rows = [...text.matchAll(/((?:^# .*\n)+)((?:^#?(?:PROXMOX|PBS)_.*\n?)+)/gm)].map(([, comment = '', assignments = '']) => {
    const meaning = comment.replace(/^# /gm, '').trim().replaceAll('\n', ' ');
    const names = assignments
      .trim()
      .split('\n')
      .map((line) => `\`${line.replace(/^#/, '')}\``);
    return `| ${names.join('<br>')} | ${meaning} |`;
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
    const meaning = field.description ?? field.enum?.join(' or ');
    const own = meaning === undefined ? [] : [`| \`${name}\` | ${meaning} |`];
    return [...own, ...fields(field, `${name}.`), ...(field.items === undefined ? [] : fields(field.items, `${name}[].`))];
  });
}
