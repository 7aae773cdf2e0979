import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { settingsPage } from '../../../dev/docs/write-settings.ts';
import { configJsonSchema } from '../../../src/config/config-schema.ts';
import { VARIABLES } from '../../../src/config/variables.ts';
import { keepFile } from './keep.ts';

it("a backup server takes a cluster's fields except toolsets, as docs/settings.md says", () => {
  const listFields = (key: string) => Object.keys(configJsonSchema().properties[key].additionalProperties.properties);
  expect([...listFields('backupServers'), 'toolsets']).toEqual(listFields('clusters'));
});

it('docs/settings.md lists every variable and field', () => {
  const page = settingsPage(readFileSync('.env.example', 'utf8'));
  for (const name of VARIABLES) expect(page).toContain(`\`${name}=`);
  for (const field of ['clusters.NAME.tokenId', 'toolsets', 'health.ignore[].id']) expect(page).toContain(`\`${field}\``);
  keepFile('docs/settings.md', page);
});
