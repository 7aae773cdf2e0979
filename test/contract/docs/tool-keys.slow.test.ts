/** The pages in docs/tools/ offer no key in `fields=` that the tool refuses. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { TOOL_INDEX } from '../../../src/server/tool-index.ts';
import { periodColumns } from '../../../src/tools/backups/period-answer.ts';
import { openHarness } from '../../support/harness.ts';

/** The arguments that make a table the paged one, if the tool has several. */
const ARGUMENTS = {
  'list_guests disks': { list: 'disks' },
  'list_guests nics': { list: 'nics' },
  'list_guests groups': { by: 'node' },
  'check_capacity sizing': { deep: true },
  'list_hardware pci': { sections: ['pci'] },
  'list_backup_snapshots snapshots': { vmid: 100 },
};

const harness = await openHarness({ nodes: 1, guests: 3, role: 'logs', backupServer: {} });
afterAll(() => harness.close());

const offers = TOOL_INDEX.flatMap(({ name }) =>
  [...readFileSync(`docs/tools/${name}.md`, 'utf8').matchAll(/^\| `(\w+)(?:\[\])?` \| (.*\\\*.*) \|$/gm)].map(
    ([, table, keys]) => ({
      tool: name,
      table,
      fields: [...keys.matchAll(/`(\w+)`\\\*/g)].map(([, key]) => key.replace(/_(?:bytes|pct|s)$/, '')),
    }),
  ),
);

it('finds the keys', () => {
  expect(offers.length).toBeGreaterThan(10);
});

it.each(offers)('$tool gives the further keys of $table', async ({ tool, table, fields }) => {
  // The keys about a period need `since=`, which rules out those about the present.
  const ofPeriod = tool === 'check_backup_coverage' ? fields.filter((field) => field in periodColumns) : [];
  const calls = [{ ...ARGUMENTS[`${tool} ${table}`], fields: fields.filter((field) => !ofPeriod.includes(field)) }];
  if (ofPeriod.length > 0) calls.push({ since: '7d', fields: ofPeriod });
  for (const args of calls) {
    const { structured, text } = await harness.call(tool, args, { form: 'structured' });
    expect(structured?.[table], text).toBeInstanceOf(Array);
  }
});
