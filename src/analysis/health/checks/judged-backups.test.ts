import { expect, test } from 'vitest';
import { job } from '../../../../test/support/health-facts.ts';
import { onJob } from './judged-backups.ts';

const DIGEST = '0123456789abcdef0123456789abcdef01234567';

test.each([
  [`${DIGEST}:2`, '0123456789abcdef0123...:2', ['0123456789abcdef0123...']],
  ['production-databases-nightly', 'production-databases-nightly', ['production-databases...']],
  ['backup-0a1b2c3d-4e5f', 'backup-0a1b2c3d-4e5f', undefined],
])('the job %s has a name of its own', (id, name, formerNames) => {
  expect(onJob(job(id))).toMatchObject({ name, object: id, formerNames });
});
