/** An answer about one thing has the findings of check_health, with the same grades and figures. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { readGuestDetails, readLiveGuest } from '../../src/analysis/details/read-guest-details.ts';
import { readGuestReview } from '../../src/analysis/details/read-guest-review.ts';
import { healthChecks } from '../../src/analysis/health/checks/catalog.ts';
import { examine } from '../../src/analysis/health/examine.ts';
import { readHealthBase } from '../../src/analysis/health/read/read-facts.ts';
import type { SubjectExamination } from '../../src/analysis/health/subject/examine-subject.ts';
import { findingRows } from '../../src/analysis/health/subject/show-findings.ts';
import { concerns } from '../../src/analysis/health/subject/subject.ts';
import { createCallContext } from '../../src/api/call.ts';
import { withGaps } from '../../src/api/reading.ts';
import type { Judged } from '../../src/findings/check.ts';
import { type Call, clusterCallIn } from '../../src/pve/api/call.ts';
import { readInventory } from '../../src/pve/inventory/read-inventory.ts';
import { openOffice } from '../recorded/office.ts';
import { openHarness } from '../support/harness.ts';

const CLUSTERS = {
  'the demo': () => openHarness({ frozenClock: true, backupServer: {} }),
  'the demo with the journal': () => openHarness({ frozenClock: true, role: 'logs' }),
  'the office': () => openOffice('audit'),
  "the office's administrator": () => openOffice('admin'),
};

const keyOf = ({ check, severity, finding }: Judged): string => `${check.id} ${severity} ${finding.on.name}: ${finding.evidence}`;

/** What the whole health check finds about the subject, with the checks that ran for it. One that spared hard disks may find less. */
function expectedOf(examination: SubjectExamination, all: readonly Judged[]): readonly string[] {
  const { subject, dependencies, run, unchecked, findings } = examination;
  const spared = unchecked.filter(({ skipped }) => skipped === 'spared').map(({ check }) => check.id);
  const isShown = (found: Judged): boolean => findings.some((own) => keyOf(own) === keyOf(found));
  const ran = all.filter(
    (found) => run.some(({ id }) => id === found.check.id) && (!spared.includes(found.check.id) || isShown(found)),
  );
  return ran.filter((found) => concerns(found, subject, dependencies)).map(keyOf);
}

async function examineGuest(call: Call, vmid: number): Promise<SubjectExamination | undefined> {
  const copy = await readInventory(call);
  const listed = copy.guests.find((guest) => guest.vmid === vmid);
  const { data: live } = await readLiveGuest(call, listed, copy);
  const question = { ...live, sections: undefined, isBrief: false };
  const details = await readGuestDetails(call, question);
  return (await readGuestReview(call, withGaps({ ...question, details: details.data }))).data.examination;
}

describe.each(Object.entries(CLUSTERS))('on %s', (_, open) => {
  test('get_guest agrees with check_health about every guest', async () => {
    const cluster = await open();
    onTestFinished(() => cluster.close());
    const newCall = () =>
      clusterCallIn(createCallContext([cluster.session, ...cluster.runtime.backupServers()], { budgetMs: 120_000 }));
    const call = newCall();
    const { verdict, inventory } = await examine(call, await readHealthBase(call), {
      checks: healthChecks,
      deep: true,
      isAboutAll: true,
    });
    let compared = 0;
    for (const { vmid } of inventory.guests.filter(({ template }) => !template)) {
      const examination = await examineGuest(newCall(), vmid);
      const found = examination.findings.map(keyOf);
      expect.soft(found.toSorted(), `guest ${vmid}`).toEqual(expectedOf(examination, verdict.findings).toSorted());
      const { structured } = await cluster.call('get_guest', { vmid }, { form: 'structured', maxChars: 100_000 });
      expect.soft(structured?.['findings'], `the answer about ${vmid}`).toEqual(findingRows(examination.findings, examination));
      compared += found.length;
    }
    expect(compared).toBeGreaterThan(50);
  });
});
