import { expect, test } from 'vitest';
import { DAY, NOW } from '../../support/home-lab.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';

function labWithSnapshots(...agesInDays: readonly number[]) {
  const lab = labWith(100);
  const snapshots = agesInDays.map((days) => ({ name: `d${days}`, snaptime: NOW - days * DAY }));
  lab.responses['/nodes/{node}/qemu/{vmid}/snapshot'] = snapshots;
  return lab;
}

const labs = { north: labWithSnapshots(3, 9, 20), south: labWithSnapshots(9, 40) };

test('list_snapshots pages through all clusters, oldest first', async () => {
  const seen: string[] = [];
  let cursor: unknown;
  do {
    const { structured } = await askLabs(labs, 'list_snapshots', { limit: 1, cursor }, { form: 'structured' });
    seen.push(...structured.snapshots.map(({ cluster, name }) => `${cluster} ${name}`));
    cursor = structured.cursor;
  } while (cursor !== undefined);
  expect(seen).toEqual(['south d40', 'north d20', 'north d9', 'south d9', 'north d3']);
});

test('its first line begins with the cluster that has the oldest', async () => {
  expect((await askLabs(labs, 'list_snapshots', { cluster: 'all' })).firstLine).toMatch(/south.*north/);
});
