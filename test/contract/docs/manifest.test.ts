import { expect, it } from 'vitest';
import { mcpbManifest } from '../../../dev/docs/write-manifest.ts';
import { loadSettings } from '../../../src/config/load-settings.ts';
import { VARIABLES } from '../../../src/config/variables.ts';
import { keepFile } from './keep.ts';

it('the bundle manifest lists the tools in the catalogue', () => {
  keepFile('packaging/mcpb/manifest.json', `${JSON.stringify(mcpbManifest(), undefined, 2)}\n`);
});

it('the bundle manifest sets only known variables, and hides the secrets', () => {
  const text = JSON.stringify(mcpbManifest());
  const manifest: { server: { mcp_config: { env: object } }; user_config: Record<string, { sensitive?: boolean }> } =
    JSON.parse(text);
  for (const variable of Object.keys(manifest.server.mcp_config.env)) expect(VARIABLES).toContain(variable);
  const sensitive = Object.entries(manifest.user_config).filter(([, value]) => value.sensitive === true);
  expect(sensitive.map(([key]) => key)).toEqual(['token_secret', 'pbs_token_secret']);
});

/** Loads the settings as a client passes them on. A field with neither a value nor a default keeps its placeholder. */
function loadForm(entered: Readonly<Record<string, string>>) {
  const manifest: { server: { mcp_config: { env: object } }; user_config: Record<string, { default?: string }> } = JSON.parse(
    JSON.stringify(mcpbManifest()),
  );
  const env = JSON.stringify(manifest.server.mcp_config.env).replace(
    /\$\{user_config\.(\w+)\}/g,
    (placeholder, key: string) => entered[key] ?? manifest.user_config[key]?.default ?? placeholder,
  );
  return loadSettings({ env: JSON.parse(env) });
}

const REQUIRED_FIELDS = { url: 'https://pve1.example.com', token_id: 'mcp@pve!assistant', token_secret: crypto.randomUUID() };

it("the bundle's optional fields can stay empty", async () => {
  const { clusters, backupServers, warnings, notes } = await loadForm(REQUIRED_FIELDS);
  expect([clusters.size, backupServers.size, warnings, notes]).toEqual([1, 0, [], false]);
});

it("the bundle's form can allow notes", async () => {
  expect(await loadForm({ ...REQUIRED_FIELDS, notes: 'true' })).toMatchObject({ notes: true });
});

it("the bundle's form can connect a backup server, and let disks sleep", async () => {
  const { backupServers, toolsets, health } = await loadForm({
    ...REQUIRED_FIELDS,
    pbs_url: 'https://pbs1.example.com',
    pbs_token_id: 'mcp@pbs!assistant',
    pbs_token_secret: crypto.randomUUID(),
    pbs_fingerprint: 'AB'.repeat(32),
    health_skip: 'smart',
  });
  expect(backupServers.size).toBe(1);
  expect(toolsets).toContain('pbs');
  expect(health.skip).toContain('smart');
});
