/** A backup server that is too slow for one answer: the pages reach every group. */
import { assert, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { WHOLE } from '../../recorded/pbs/answers.ts';
import { openHarness } from '../../support/harness.ts';

const Rows = z.array(z.record(z.string(), z.unknown())).default([]);
const Page = z.object({ findings: Rows, guests: Rows, snapshots: Rows, cursor: z.string().optional() });

async function pagesOf(tool: string, args: Record<string, unknown>) {
  const h = await openHarness({ guests: 75, backupServer: { history: 20, snapshotMs: 25 } });
  onTestFinished(() => h.close());
  const { world } = h.backupServer();
  const groups = world.datastores.flatMap(({ namespaces }) => [...namespaces.values()].flat());
  const last = groups.filter(({ type }) => type === 'vm').sort((a, b) => Number(b.id) - Number(a.id))[0];
  assert(last?.snapshots[0] && world.tasks[0]);
  last.snapshots[0].verification = { state: 'failed', upid: world.tasks[0].upid };
  const pages: z.infer<typeof Page>[] = [];
  for (let next: object | undefined = args; next !== undefined && pages.length < 20;) {
    const page = Page.parse((await h.call(tool, { ...next }, { ...WHOLE, budgetMs: 6_000 })).structured);
    pages.push(page);
    next = page.cursor === undefined ? undefined : { cursor: page.cursor };
  }
  return { pages, groups, damaged: last.id };
}

test('check_health finds the damage in the last group', async () => {
  const { pages, damaged } = await pagesOf('check_health', { area: ['backups'] });
  const later = pages.slice(1).flatMap(({ findings }) => findings);
  expect(later).toContainEqual(expect.objectContaining({ id: 'PBS-V01', on: [`pbs bulk vm/${damaged}`] }));
  expect(pages.at(-1)?.cursor).toBeUndefined();
});

test('the coverage gives each guest once, with its snapshots read', async () => {
  const { pages, groups } = await pagesOf('check_backup_coverage', {});
  const rows = pages.flatMap(({ guests }) => guests).filter(({ backup_storage }) => backup_storage === 'pbs-bulk');
  expect(pages.length).toBeGreaterThan(1);
  expect(rows.map(({ vmid }) => String(vmid)).sort()).toEqual(groups.map(({ id }) => id).sort());
  expect(rows.filter(({ copy_verified }) => copy_verified === 'unseen')).toEqual([]);
});

test('a search for failed snapshots reaches the last group', async () => {
  const { pages, damaged } = await pagesOf('list_backup_snapshots', { state: 'failed' });
  expect(pages.flatMap(({ snapshots }) => snapshots)).toMatchObject([{ group: `vm/${damaged}` }]);
});
