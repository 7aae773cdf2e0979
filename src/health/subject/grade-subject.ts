/**
 * The *grading* is the second pass over a *subject* (the one guest, node, task or storage that an answer is about). The first
 * pass, the *screening*, did without most optional *facts* (kinds of data). It can find that a ZFS pool is unhealthy, but not
 * which other guests are on it. The grading reruns such a check with all its facts, so that severity and wording match
 * check_health's.
 *
 * A *gap* is data that couldn't be read.
 */

import { NO_GAPS } from '../../api/reading.ts';
import { guestCoverage, storageCoverage } from '../../pve/inventory/inventory-gaps.ts';
import type { FactName } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';
import { causeChecksOf, factsOf, type HealthVerdict } from '../run/judge.ts';
import { otherGuestsFor, readOtherGuests, withOtherGuests } from './other-guests.ts';
import { judgeSubject, needsOtherGuests, readSubjectFacts } from './subject-pass.ts';
import type { Setup } from './subject-setup.ts';

/** Reruns the checks that found something, and those that need the other guests, which the screening went without. */
export async function gradeSubject(setup: Setup, screening: HealthVerdict) {
  const { call, base, subject, acceptances } = setup;
  const hasFinding = (check: Check): boolean => screening.findings.some((finding) => finding.check === check);
  const checks = screening.run.filter((check) => hasFinding(check) || needsOtherGuests(check));
  // A finding can be accepted for as long as its cause lasts, so the facts of the cause's check are needed too.
  const factNames = factsOf([...checks, ...causeChecksOf(checks, acceptances)]);
  // Undefined unless a check compares guests, or a finding's severity depends on who else uses its object.
  const otherGuests = subject.skipsOtherGuests ? undefined : otherGuestsFor(checks, screening.findings, base.inventory);
  const [ownFacts, otherConfigs] = await Promise.all([
    withInventoryGaps(setup, factNames).then((fullSetup) => readSubjectFacts(fullSetup, ['nodes', ...factNames], 'grading')),
    otherGuests && readOtherGuests(call, otherGuests, subject),
  ]);
  const facts = otherConfigs === undefined ? ownFacts : withOtherGuests(ownFacts, otherConfigs);
  const { findings, accepted, checkGaps } = judgeSubject(setup, checks, facts);

  // The checks that weren't rerun keep their gaps from the screening.
  const keptGaps = screening.checkGaps.filter(({ check }) => !checks.some(({ id }) => id === check.id));
  // For a guest, the checks that compare it with the others report these gaps themselves.
  const otherGuestGaps = subject.guest === undefined ? (otherConfigs ?? NO_GAPS) : NO_GAPS;
  return { findings, accepted, checkGaps: [...keptGaps, ...checkGaps], otherGuestGaps };
}

/** Adds which guests and storages the token can't see, if the complete list of guests (`allGuests`) has to be read. */
async function withInventoryGaps(setup: Setup, factNames: ReadonlySet<FactName>): Promise<Setup> {
  if (!factNames.has('allGuests') || 'allGuests' in setup.presetFacts) return setup;
  const [guests, storages] = await Promise.all([guestCoverage(setup.call), storageCoverage(setup.call)]);
  return { ...setup, base: { ...setup.base, guests, storages } };
}
