/** check_backup_coverage with the simulated backup server. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { type Harness, openHarness } from '../../support/harness.ts';

const Page = z.object({
  guests: z.array(
    z.object({
      vmid: z.number(),
      state: z.string(),
      backup_storage: z.string().optional(),
      copy_verified: z.string().optional(),
      second_copy: z.string().optional(),
    }),
  ),
  problems: z.array(z.unknown()),
  cursor: z.string().optional(),
});

/** More than a test may take, so that a busy machine makes no healthy request late. */
const budgetMs = 600_000;

async function coverage(h: Harness, args: Record<string, unknown>) {
  return Page.parse(
    (await h.call('check_backup_coverage', args, { form: 'structured', maxChars: 100_000, budgetMs })).structured,
  );
}

test('one answer reads tens of thousands of snapshots, if the server is fast enough', async () => {
  const h = await openHarness({ backupServer: { history: 1_200 } });
  const page = await coverage(h, {});
  const all = await coverage(h, { fields: ['vmid', 'state', 'today', 'copy_verified'] });
  await h.close();
  expect(page.cursor).toBeUndefined();
  expect(page.guests.map(({ vmid }) => vmid).sort()).toEqual(all.guests.map(({ vmid }) => vmid).sort());
  expect([...page.guests, ...all.guests].filter(({ copy_verified }) => copy_verified === 'unseen')).toEqual([]);
});

test('a datastore that hangs costs only the copies on it', async () => {
  const h = await openHarness({ backupServer: { timeoutMs: 20 } });
  const second = h.backupServer().world.datastores.find(({ name }) => name === 'second');
  Object.assign(second ?? {}, { trouble: 'hangs' });
  const { guests, problems } = await coverage(h, { vmid: 120 });
  await h.close();
  expect(guests).toMatchObject([{ state: 'covered', copy_verified: 'yes', second_copy: 'unseen' }]);
  expect(JSON.stringify(problems)).toContain('second');
});
