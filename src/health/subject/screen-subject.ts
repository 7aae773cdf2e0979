/**
 * The *screening* is the first pass over a *subject* (the one guest, node, task or storage that an answer is about). It finds the
 * faults with few requests, because it reads a costly *fact* (kind of data) only if a *symptom* calls for it.
 *
 * A symptom says where the cause of a problem may lie, and each fact's `readInDiagnosis` says which symptoms it could explain
 * (engine/when.ts). For a VM on a ZFS pool that is suspended, the screening takes two rounds:
 *
 *     round   symptoms so far   reads                          finds
 *     1       none              the cheap facts                "ZFS pool not healthy", the symptom `infrastructure`
 *     2       infrastructure    also the node's services etc.  no symptom that calls for more, so the screening ends
 *
 * A check can't run without the facts in its `needs`, is incomplete without those in `also`, and describes or grades its
 * findings with the *optional* ones in `uses`.
 */

import { assumingFullView } from '../../pve/api/full-view.ts';
import { FACT_NAMES, type FactName, factDefinitionOf } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';
import { isDeferredFact, isDue, type SuspectedCause } from '../engine/when.ts';
import type { HealthVerdict } from '../run/judge.ts';
import { runsForTopics } from '../run/topics.ts';
import type { Subject } from './define-subject.ts';
import { NOT_READ } from './preset-facts.ts';
import { checksFor } from './subject-checks.ts';
import { judgeSubject, needsOtherGuests, readSubjectFacts } from './subject-pass.ts';
import type { Setup } from './subject-setup.ts';
import { symptomOf } from './symptoms.ts';

export interface Screening extends HealthVerdict {
  /** Where the causes of the subject's problems may lie, such as `clock` or `infrastructure`. */
  readonly symptoms: readonly SuspectedCause[];
  /** The facts that weren't read, but that another symptom would have called for. */
  readonly spared: readonly FactName[];
}

/** Facts that cost no request of their own. Some checks find nothing without them. */
const FACTS_WITHOUT_REQUESTS: readonly FactName[] = ['nodes', 'guests', 'storageMap', 'cpuUse'];
/** The facts that tie a fault in Ceph to its storages. Without them, it would concern every subject. */
const CEPH_LAYOUT_FACTS: readonly FactName[] = ['cephPools', 'cephParts'];
/** The only optional facts that the screening reads for a check, which would miss some findings without them. */
const REVEALING_OPTIONAL_FACTS: readonly FactName[] = ['rootDiskConfigs', 'memoryWaits'];

/** Runs rounds of checks for as long as their findings call for further facts. */
export async function screenSubject(setup: Setup): Promise<Screening> {
  // The caller may know of symptoms already, such as a failed task.
  let round = await runRound(setup, setup.subject.symptoms ?? []);
  while (round.callsForMoreFacts) round = await runRound(setup, round.symptoms);
  const { verdict, symptoms, skippedFacts } = round;
  const spared = skippedFacts.filter((name) => isDeferredFact(factDefinitionOf(name).readInDiagnosis, setup.outline, symptoms));
  return { ...verdict, symptoms, spared };
}

/** Reads the facts that the known symptoms call for, and runs the checks that can do with those. */
async function runRound(setup: Setup, knownSymptoms: readonly SuspectedCause[]) {
  const { call, subject } = setup;
  const skippedFacts = factsToSkip(setup, knownSymptoms);
  const checks = checksOnTopic(subject).filter((check) => canRunWithout(skippedFacts, check));
  const factNames = [...FACTS_WITHOUT_REQUESTS, ...CEPH_LAYOUT_FACTS, ...checks.flatMap(factsToScreenWith)];
  // Presetting a skipped fact as `NOT_READ` keeps it from being requested, even if it is among `factNames`.
  const presetFacts = { ...Object.fromEntries(skippedFacts.map((name) => [name, NOT_READ])), ...setup.presetFacts };
  const facts = await readSubjectFacts({ ...setup, call: assumingFullView(call), presetFacts }, factNames, 'screening');
  const verdict = judgeSubject(setup, checks, facts);

  const symptoms = [...knownSymptoms, ...verdict.findings.flatMap((finding) => symptomOf(finding, subject) ?? [])];
  const callsForMoreFacts = factsToSkip(setup, symptoms).length < skippedFacts.length;
  return { verdict, symptoms, skippedFacts, callsForMoreFacts };
}

/** Returns the facts that would have to be read, and that these symptoms don't call for. More symptoms leave fewer. */
function factsToSkip({ presetFacts, outline }: Setup, symptoms: readonly SuspectedCause[]): readonly FactName[] {
  return FACT_NAMES.filter((name) => !(name in presetFacts) && !isDue(factDefinitionOf(name).readInDiagnosis, outline, symptoms));
}

/**
 * Returns the subject's checks. A question about one topic, such as `network`, gets only those of that topic, and leaves the
 * comparison with other guests to check_health.
 */
function checksOnTopic(subject: Subject): readonly Check[] {
  const { topic, guest } = subject;
  if (topic === undefined) return checksFor(subject);
  return checksFor(subject).filter((check) => runsForTopics(check, [topic], guest?.vmid) && !needsOtherGuests(check));
}

function canRunWithout(skippedFacts: readonly FactName[], { needs, uses }: Check): boolean {
  // `neighbours` (the other running guests' configurations) counts even if it is optional, because the severity depends on it.
  const essentialFacts = [...needs, ...uses.filter((name) => name === 'neighbours')];
  return !essentialFacts.some((name) => skippedFacts.includes(name));
}

function factsToScreenWith({ needs, also, uses }: Check): readonly FactName[] {
  return [...needs, ...also, ...uses.filter((name) => REVEALING_OPTIONAL_FACTS.includes(name))];
}
