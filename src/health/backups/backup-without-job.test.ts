import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { guest, job } from '../../../test/support/health-facts.ts';
import { ENABLE_JOB_REMARK } from './backup-advice.ts';

const jobFor = (vmid: number, enabled: boolean) => job(`for-${vmid}`, { enabled, selection: { kind: 'guests', vmids: [vmid] } });

test.each([
  ['B01', [jobFor(101, true)], ['100', undefined, 'warning']],
  ['B02', [], ['cluster', 'all', 'critical']],
])("%s advises enabling only the guest's own job, and keeps its identity", (check, otherJobs, identity) => {
  const [own] = findingsOf(check, { guests: [guest(100)], jobs: [jobFor(100, false), ...otherJobs] });
  const [unrelated] = findingsOf(check, { guests: [guest(100)], jobs: [jobFor(102, false), ...otherJobs] });
  expect(own).toMatchObject({ remark: ENABLE_JOB_REMARK, headline: expect.stringContaining('for-100') });
  expect(unrelated?.remark).not.toBe(ENABLE_JOB_REMARK);
  for (const found of [own, unrelated]) expect([found?.on.name, found?.fault, found?.severity]).toEqual(identity);
});
