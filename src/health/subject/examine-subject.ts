/** Runs the health checks on one guest, node, task or storage, and on what it rests on. No answer about one thing has another judge. */

import { attempt, type Gaps, mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { checkContext, type RankedFinding } from '../../findings/check.ts';
import { groupsOf } from '../../findings/groups.ts';
import { type Dependencies, readDependencies } from '../../models/needs/read-dependencies.ts';
import { type Call, failingFast } from '../../pve/api/call.ts';
import { assumingFullView } from '../../pve/api/full-view.ts';
import { guestCoverage, type Inventory, storageCoverage } from '../../pve/inventory/read-inventory.ts';
import { entryOf, FACT_NAMES, type FactName, type HealthFacts } from '../all-facts.ts';
import { NO_BUDGET } from '../engine/budget.ts';
import type { Check } from '../engine/define-check.ts';
import type { Fact, HealthBase, PerNode } from '../engine/define-fact.ts';
import type { CheckGap } from '../engine/missing-data.ts';
import { readHealthFacts } from '../engine/read-facts.ts';
import { awaitsSymptom, isDue, type SubjectOutline, type SuspectedCause } from '../engine/when.ts';
import { UNKNOWN_RULES, undecidedOf } from '../run/check-gaps.ts';
import { causeChecksOf, factsOf, type HealthVerdict, judgeHealth } from '../run/judge.ts';
import { readAcceptedEntries } from '../run/read-accepted.ts';
import { compareAdvice } from '../run/select-checks.ts';
import { otherGuestsFor, readOtherGuests, withOtherGuests } from './other-guests.ts';
import { checksFor, concerns, type Subject, symptomOf } from './subject.ts';
import { type JudgedDependency, withWriteStops } from './write-stops.ts';

export interface SubjectExamination {
  readonly subject: Subject;
  readonly dependencies: readonly JudgedDependency[];
  /** Those that haven't been accepted, worst first. */
  readonly findings: readonly RankedFinding[];
  readonly accepted: HealthVerdict['accepted'];
  readonly symptoms: readonly SuspectedCause[];
  /** Whether it has any symptom. */
  readonly isWrong: boolean;
  /** The checks that ran. */
  readonly run: readonly Check[];
  /** The facts that weren't read because no symptom called for them. */
  readonly spared: readonly FactName[];
  /** What couldn't be read of its storages, pools and network. */
  readonly dependencyGaps: Gaps;
  /** What the checks tried to read, and couldn't. `toAnswerGaps` words it. */
  readonly checkGaps: readonly CheckGap[];
}

export type Examined = Pick<SubjectExamination, 'subject' | 'dependencies' | 'findings' | 'isWrong'> &
  Partial<Pick<SubjectExamination, 'symptoms'>>;

/** Some checks find nothing without these, which cost no request of their own. */
const FREE_FACTS: readonly FactName[] = ['nodes', 'guests', 'storageMap', 'cpuUse'];
/** Without these, a fault in any part of Ceph would concern every subject. */
const CEPH_LAYOUT_FACTS: readonly FactName[] = ['cephPools', 'cephParts'];
export const NOT_READ: Fact<never> = { data: undefined, factGaps: [{ why: 'not needed for this answer', skipped: 'asked' }] };

/**
 * A first look runs the checks with the facts that they can't do without, and each new symptom adds those that can explain it.
 * The checks that have found something then get all their facts, so that they grade it as in check_health.
 */
export async function examineSubject(
  wholeCall: Call,
  inventory: Inventory,
  subject: Subject,
): Promise<Reading<SubjectExamination>> {
  const call = failingFast(wholeCall);
  const [dependencies, { entries: acceptances }, sees] = await Promise.all([
    readDependencies(assumingFullView(wholeCall), inventory, subject.needs),
    readAcceptedEntries(call, inventory),
    attempt({}, () => call.rights.has('Sys.Audit', '/')),
  ]);
  const { list } = dependencies.data;
  const base = { inventory, guests: NO_GAPS, storages: NO_GAPS, seesCluster: sees.data ?? true };
  const known = { ...poolFacts(new Map([[subject.needs.node, dependencies.data]])), ...subject.preloadedFacts };
  const outline = outlineOf(subject, dependencies.data);
  const by = checkContext(call.now(), call.session.health.thresholds);

  function judge(checks: readonly Check[], facts: HealthFacts) {
    const focus = { node: undefined, vmid: undefined };
    const verdict = judgeHealth(checks, facts, { by, focus, guests: inventory.guests, acceptances });
    const checkGaps = [
      ...verdict.checkGaps.filter(({ what }) => what !== UNKNOWN_RULES),
      ...undecidedOf(verdict.run, facts, ({ vmid }) => vmid === subject.guest?.vmid),
    ];
    return { ...verdict, checkGaps, findings: verdict.findings.filter((found) => concerns(found, subject, list)) };
  }

  async function look(symptoms: readonly SuspectedCause[]): Promise<HealthVerdict & Pick<SubjectExamination, 'symptoms'>> {
    const skipped = FACT_NAMES.filter((name) => !(name in known) && !isDue(entryOf(name).when, outline, symptoms));
    const checks = checksFor(subject).filter((check) => essentialFacts(check).every((name) => !skipped.includes(name)));
    const needed = [...FREE_FACTS, ...CEPH_LAYOUT_FACTS, ...checks.flatMap(({ needs, also }) => [...needs, ...also])];
    const given = { ...Object.fromEntries(skipped.map((name) => [name, NOT_READ])), ...known };
    const facts = await readFacts(assumingFullView(call), needed, { base, subject, given, isFirstPass: true });
    const verdict = judge(checks, facts);
    const all = [...symptoms, ...verdict.findings.flatMap((found) => symptomOf(found, subject) ?? [])];
    return skipped.some((name) => isDue(entryOf(name).when, outline, all)) ? look(all) : { ...verdict, symptoms: all };
  }

  const screened = await look(subject.symptoms ?? []);
  const { symptoms, run } = screened;

  const hasFound = (check: Check): boolean => screened.findings.some((found) => found.check === check);
  const checks = run.filter((check) => hasFound(check) || check.needs.includes('peers'));
  const needed = factsOf([...checks, ...causeChecksOf(checks, acceptances)]);
  const guests = otherGuestsFor(checks, screened.findings, inventory);
  const [facts, others] = await Promise.all([
    withInventoryGaps(call, base, needed).then((seen) =>
      readFacts(call, ['nodes', ...needed], { base: seen, subject, given: known }),
    ),
    guests && readOtherGuests(call, guests, subject),
  ]);
  const verdict = judge(checks, others === undefined ? facts : withOtherGuests(facts, others));

  const checkGaps = [
    ...screened.checkGaps.filter(({ check }) => !checks.some(({ id }) => id === check.id)),
    ...verdict.checkGaps,
  ];
  const findings = groupsOf(verdict.findings).flatMap(({ members }) => members);
  // The checks that compare a guest with the others report these gaps themselves.
  const ofOthers = subject.guest === undefined ? (others ?? NO_GAPS) : NO_GAPS;
  const isWrong = symptoms.length > 0;
  const spared = FACT_NAMES.filter((name) => !(name in known) && awaitsSymptom(entryOf(name).when, outline, symptoms));
  const accepted = [...screened.accepted, ...verdict.accepted];
  const judged = withWriteStops(dependencies.data, [...findings, ...screened.accepted]);
  return withGaps(
    {
      subject,
      dependencies: judged,
      findings,
      accepted,
      symptoms,
      isWrong,
      run,
      spared,
      checkGaps,
      dependencyGaps: mergeGaps(dependencies),
    },
    dependencies,
    ofOthers,
  );
}

function outlineOf({ guest, isNode = false, needs }: Subject, dependencies: Dependencies): SubjectOutline {
  const { inventory } = dependencies.parts;
  const { withoutNode = false, bridges = [], hasVlan } = needs;
  return {
    ...dependencies,
    inventory,
    guest,
    isNode,
    bridges,
    hasVlan,
    withNode: !withoutNode,
    isClustered: inventory.nodes.length > 1,
  };
}

/** How a check that compares with a guest's neighbours grades its finding can't be told without them. */
function essentialFacts({ needs, uses }: Check): readonly FactName[] {
  return [...needs, ...uses.filter((name) => name === 'neighbours')];
}

/** Only the pools that the subject rests on were read in detail. */
export function poolFacts(byNode: ReadonlyMap<string, Dependencies>): Partial<HealthFacts> {
  function factOf<T>(pick: (parts: Dependencies['parts']) => T | undefined): Fact<PerNode<T>> {
    const entries = [...byNode].flatMap(([node, { parts }]) => {
      const data = pick(parts);
      return data === undefined ? [] : [[node, data] as const];
    });
    return entries.length === 0 ? NOT_READ : { data: new Map(entries), factGaps: [] };
  }
  return {
    zfsPools: factOf(({ zfs }) => zfs),
    thinPools: factOf(({ thin }) => thin),
    volumeGroups: factOf(({ groups }) => groups),
  };
}

async function withInventoryGaps(call: Call, base: HealthBase, needed: ReadonlySet<FactName>): Promise<HealthBase> {
  if (!needed.has('allGuests')) return base;
  const [guests, storages] = await Promise.all([guestCoverage(call), storageCoverage(call)]);
  return { ...base, guests, storages };
}

interface PassOptions {
  readonly base: HealthBase;
  readonly subject: Subject;
  readonly given: Partial<HealthFacts>;
  readonly isFirstPass?: boolean;
}

async function readFacts(call: Call, names: readonly FactName[], { base, subject, given, isFirstPass = false }: PassOptions) {
  const { guest, needs, judgeReplicas } = subject;
  const scope = {
    base,
    node: needs.node,
    vmid: guest?.vmid,
    deep: false,
    judgeReplicas,
    budget: guest === undefined ? NO_BUDGET : undefined,
    advice: compareAdvice([], undefined),
    subject: { storages: needs.storages, isFirstPass },
  };
  // `withOtherGuests` fills in the peers.
  return (await readHealthFacts(call, new Set(names), scope, { ...given, peers: { data: [], factGaps: [] } })).facts;
}
