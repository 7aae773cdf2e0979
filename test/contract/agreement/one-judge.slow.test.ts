/** An answer about one thing has the findings of check_health, with the same grades and figures. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { createCallContext } from '../../../src/api/call.ts';
import { withGaps } from '../../../src/api/reading.ts';
import type { RankedFinding } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { readHealthBase } from '../../../src/health/engine/read-base.ts';
import { examine } from '../../../src/health/run/examine.ts';
import { examineSubject, type SubjectExamination } from '../../../src/health/subject/examine-subject.ts';
import { concerns } from '../../../src/health/subject/subject.ts';
import { type Call, clusterCallIn } from '../../../src/pve/api/call.ts';
import { onlineNodes } from '../../../src/pve/inventory/inventory.ts';
import { readInventory } from '../../../src/pve/inventory/read-inventory.ts';
import { findingRows } from '../../../src/tools/common/show-findings.ts';
import { readGuestDetails, readLiveGuest } from '../../../src/tools/guests/read-guest-details.ts';
import { readGuestReview } from '../../../src/tools/guests/read-guest-review.ts';
import { openOffice } from '../../recorded/office.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { askSharingReads, compareWithHealth } from './guest-verdicts.ts';

const CLUSTERS = {
  'the demo': () => openHarness({ frozenClock: true, backupServer: {} }),
  'the demo with the journal': () => openHarness({ frozenClock: true, role: 'logs' }),
  'the office': () => openOffice('audit'),
  "the office's administrator": () => openOffice('admin'),
};

const keyOf = ({ check, severity, finding }: RankedFinding): string =>
  `${check.id} ${severity} ${finding.on.name}: ${finding.evidence}`;

/** What the whole health check finds about the subject, with the checks that ran for it. One that spared hard disks may find less. */
function expectedOf(examination: SubjectExamination, all: readonly RankedFinding[]): readonly string[] {
  const { subject, dependencies, run, checkGaps, findings } = examination;
  const spared = checkGaps.filter(({ cause }) => cause === 'not-in-overview').map(({ check }) => check.id);
  const isShown = (found: RankedFinding): boolean => findings.some((own) => keyOf(own) === keyOf(found));
  const ran = all.filter(
    (found) => run.some(({ id }) => id === found.check.id) && (!spared.includes(found.check.id) || isShown(found)),
  );
  // A container's live status, which only get_guest reads, can show that pvestatd's figure of its CPU use is stale.
  const isStale = ({ check }: RankedFinding): boolean => check.id === 'PVE-G05' && subject.guest?.cpu === undefined;
  return ran.filter((found) => concerns(found, subject, dependencies) && !isStale(found)).map(keyOf);
}

async function examineGuest(call: Call, vmid: number): Promise<SubjectExamination | undefined> {
  const cached = await readInventory(call);
  const listed = cached.guests.find((guest) => guest.vmid === vmid);
  const { data: live } = await readLiveGuest(call, listed, cached);
  const question = { ...live, sections: undefined, isBrief: false };
  const details = await readGuestDetails(call, question);
  return (await readGuestReview(call, withGaps({ ...question, details: details.data }))).data.examination;
}

const Rows = z.array(z.object({ severity: z.string(), id: z.string(), evidence: z.string() })).default([]);
const Tasks = z.array(z.object({ upid: z.string() }));

/** The rows of an answer that the whole health check doesn't have, with that grade and that evidence. */
function unknownTo(all: readonly RankedFinding[], shown: unknown) {
  const known = findingRows(all, { subject: { directDependencies: { node: '', storages: [] } } }) ?? [];
  const isKnown = (row: z.infer<typeof Rows>[number]): boolean =>
    known.some(({ id, severity, evidence }) => id === row.id && severity === row.severity && evidence === row.evidence) ||
    all.some(
      ({ check, severity, finding }) => check.id === row.id && severity === row.severity && finding.evidence === row.evidence,
    );
  return Rows.parse(shown).filter((row) => !isKnown(row));
}

async function openChecked(open: () => Promise<Pick<Harness, 'session' | 'runtime' | 'call' | 'close'>>) {
  const cluster = await open();
  onTestFinished(() => cluster.close());
  const sessions = [cluster.session, ...cluster.runtime.backupServers()];
  const newCall = () => clusterCallIn(createCallContext(sessions, { budgetMs: 120_000 }));
  const call = newCall();
  const request = { checks: healthChecks, deep: true, isAboutAll: true };
  const { verdict, inventory } = await examine(call, await readHealthBase(call), request);
  const ask = async (tool: string, args: Record<string, unknown>) =>
    (await cluster.call(tool, args, { form: 'structured', maxChars: 100_000 })).structured ?? {};
  return { all: verdict.findings, inventory, newCall, ask, sessions };
}

describe.each(Object.entries(CLUSTERS))('on %s', (name, open) => {
  test('get_guest agrees with check_health about every guest', async () => {
    const { all, inventory, newCall, sessions } = await openChecked(open);
    const ask = askSharingReads(sessions);
    const isAskedPerGuest = name !== 'the demo with the journal';
    const alarms = [];
    let compared = 0;
    for (const { vmid, template } of inventory.guests) {
      const answer = await ask('get_guest', { vmid });
      if (isAskedPerGuest) alarms.push(...(await compareWithHealth(ask, vmid, answer)));
      if (template) continue;
      const examination = await examineGuest(newCall(), vmid);
      const found = examination.findings.map(keyOf);
      expect.soft(found.toSorted(), `guest ${vmid}`).toEqual(expectedOf(examination, all).toSorted());
      expect.soft(answer['findings'], `the answer about ${vmid}`).toEqual(findingRows(examination.findings, examination));
      compared += found.length;
    }
    expect(compared).toBeGreaterThan(50);
    expect(alarms.length > 0).toBe(isAskedPerGuest);
  });

  test('get_node_status, list_storage and get_task agree with check_health', async () => {
    const { all, inventory, newCall, ask } = await openChecked(open);
    for (const node of onlineNodes(inventory)) {
      const { data: examination } = await examineSubject(newCall(), inventory, {
        isNode: true,
        directDependencies: { node, storages: 'all' },
      });
      expect.soft(examination.findings.map(keyOf).toSorted(), node).toEqual(expectedOf(examination, all).toSorted());
      const { findings } = await ask('get_node_status', { node });
      expect.soft(Rows.parse(findings).length, node).toBeGreaterThan(0);
      expect.soft(unknownTo(all, findings), node).toEqual([]);
    }

    const { findings } = await ask('list_storage', {});
    expect.soft(unknownTo(all, findings)).toEqual([]);
    const ofStorages = all.filter(({ check, severity }) => /^PVE-S0[1239]$/.test(check.id) && severity !== 'info');
    const missed = ofStorages.filter(
      ({ finding }) => !Rows.parse(findings).some(({ evidence }) => evidence === finding.evidence),
    );
    expect.soft([ofStorages.length > 0, missed.map(keyOf)]).toEqual([true, []]);

    const failed = Tasks.parse((await ask('list_recent_tasks', { state: 'failed' }))['tasks']);
    let compared = 0;
    for (const { upid } of failed) {
      const answer = await ask('get_task', { upid });
      expect.soft(unknownTo(all, answer['findings']), upid).toEqual([]);
      expect.soft(String(answer['summary']).length, upid).toBeLessThanOrEqual(240);
      compared += Rows.parse(answer['findings']).length;
    }
    expect(compared).toBeGreaterThan(0);
  });
});
