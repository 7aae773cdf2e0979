import { expect, test } from 'vitest';
import { labWithPool } from '../../../test/support/limited-labs.ts';

/** 100 and 101 are in the pool `shop`, and 101 and 102 have the tag. */
async function ask(args) {
  const lab = labWithPool();
  for (const guest of lab.guests.slice(1)) guest.row = { ...guest.row, tags: 'dns;Prod' };
  return lab.ask('check_backup_coverage', args, { form: 'structured' });
}

test.each([
  [{ tag: 'prod' }, [101, 102], 'tagged prod'],
  [{ tag: 'prod', state: 'covered' }, [101, 102], 'tagged prod'],
  [{ tag: 'prod', state: 'stale' }, [], 'tagged prod'],
  [{ tag: 'prod', state: 'no-job' }, [], 'tagged prod'],
  [{ tag: 'prod', state: 'template' }, [], 'tagged prod'],
  [{ pool: 'shop' }, [100, 101], 'of pool shop'],
  [{ pool: 'shop', tag: 'prod', node: 'pve1' }, [101], 'of pool shop tagged prod on pve1'],
  [{ vmid: 100, pool: 'shop', tag: 'prod' }, [], 'tag prod'],
  [{ vmid: 102, pool: 'shop', tag: 'prod' }, [], 'pool shop'],
])('%j lists %j, and names its filter', async (args, vmids, filter) => {
  const { structured } = await ask(args);
  expect((structured.guests ?? []).map(({ vmid }) => vmid).sort()).toEqual(vmids);
  expect(structured.summary.split('. ')[0]).toContain(filter);
});

test('a tag that no guest has is an error, not an all-clear', async () => {
  expect(await ask({ tag: 'prd' })).toMatchObject({ isError: true, errorKind: 'not-found' });
});
