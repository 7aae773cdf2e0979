import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { z } from 'zod';
import manifest from '../../../package.json' with { type: 'json' };
import { VARIABLES } from '../../../src/config/variables.ts';

/** The registry schema's rules (2025-12-11) for the fields that are used here. */
const Variable = z.strictObject({
  name: z.string().regex(/^[A-Z][A-Z0-9_]*$/),
  description: z.string().min(1).max(200),
  isRequired: z.boolean().optional(),
  isSecret: z.boolean().optional(),
  default: z.string().optional(),
});
const transport = z.strictObject({ type: z.literal('stdio') });
const environmentVariables = z.array(Variable);
const Server = z.strictObject({
  $schema: z.literal('https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json'),
  name: z
    .string()
    .max(200)
    .regex(/^[a-zA-Z0-9.-]+\/[a-zA-Z0-9._-]+$/),
  title: z.string().min(1).max(100),
  description: z.string().min(1).max(100),
  version: z.string().max(255),
  repository: z.strictObject({ url: z.url(), source: z.literal('github') }),
  packages: z.tuple([
    z.strictObject({
      registryType: z.literal('npm'),
      identifier: z.literal(manifest.name),
      version: z.literal(manifest.version),
      runtimeHint: z.literal('npx'),
      transport,
      environmentVariables,
    }),
    // An image identifier includes the version and must be lower case.
    z.strictObject({
      registryType: z.literal('oci'),
      identifier: z.literal(`ghcr.io/some-owner/a-name:${manifest.version}`),
      transport,
      environmentVariables,
    }),
    z.strictObject({
      registryType: z.literal('mcpb'),
      identifier: z.literal(`https://github.com/Some-Owner/a-name/releases/download/v${manifest.version}/LICENSE`),
      fileSha256: z.string().regex(/^[0-9a-f]{64}$/),
      transport,
    }),
  ]),
});

it('a release gets a valid registry entry named after its repository', () => {
  const printed = execFileSync(process.execPath, ['dev/build/server-json.mjs', 'Some-Owner/a-name', 'LICENSE'], {
    encoding: 'utf8',
  });
  const { name, packages } = Server.parse(JSON.parse(printed));
  expect(name).toBe('io.github.Some-Owner/a-name');
  const [{ environmentVariables: variables }] = packages;
  for (const variable of variables) expect(VARIABLES).toContain(variable.name);
  expect(variables.filter((v) => v.isSecret).map((v) => v.name)).toEqual(['PROXMOX_TOKEN_SECRET', 'PBS_TOKEN_SECRET']);
  expect(variables.filter((v) => v.isRequired).map((v) => v.name)).toEqual([
    'PROXMOX_URL',
    'PROXMOX_TOKEN_ID',
    'PROXMOX_TOKEN_SECRET',
  ]);
});
