import { expect, test } from 'vitest';
import { ApiError } from '../../api/errors.ts';
import { ALL_STORAGES, createStorageWatch } from './storage-watch.ts';

test.each([
  ['just now', 0, []],
  ['only in the cache', 60_000, ['nas']],
])('the suspects of a list that timed out, beside a storage that answered %s', async (_, age, suspects) => {
  const now = 100_000;
  const { watch, suspectsAmong } = createStorageWatch(() => now);
  await watch('n1', 'nas', async () => ({
    data: [],
    total: 0,
    changes: undefined,
    chars: 1,
    redacted: 0,
    clockOffset: 0,
    at: now - age,
  }));
  await expect(watch('n1', ALL_STORAGES, () => Promise.reject(new ApiError('timeout', 'no answer')))).rejects.toThrow();
  expect(suspectsAmong('n1', ['nas'])).toEqual(suspects);
});
