/**
 * Matches each of today's findings with the same finding in the earlier report. Two findings are the same if they have the same
 * `check`, object (`on`) and `fault`, which tells several findings on one object apart. But a finding can also change its name:
 *
 *     earlier         today           why it is the same
 *     pve1/nas        nas             the storage now fails on more nodes
 *     pve1 /dev/sda   pve1 /dev/sdb   the disk has the same serial number (`device`)
 *     vzdump on pve1  pve1            today's finding lists the old name among its `formerNames`
 *
 * A *release* is a version of this program. Earlier ones named some findings differently.
 */

import { mentions } from '../../findings/evidence.ts';
import { codeOf } from '../../findings/finding.ts';
import type { CurrentFinding, SavedFinding } from '../../findings/health-run.ts';
import { rankOf } from '../../findings/severity.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { CarriedFinding } from '../runs.ts';

export interface Pairing {
  /** The findings that both runs have. */
  readonly inBothRuns: readonly (readonly [old: CarriedFinding, finding: CurrentFinding])[];
  /** The findings that only today's run has. */
  readonly appeared: readonly CurrentFinding[];
  /**
   * The findings that may be new or old. An earlier release had one finding for all of their object's faults, and its
   * evidence doesn't mention this fault.
   */
  readonly ofUnknownAge: readonly CurrentFinding[];
  /** The findings that only the earlier run has. */
  readonly gone: readonly CarriedFinding[];
}

/** The release that made the earlier run: this one, another one, or one so old that it named guests' findings differently. */
export type EarlierRelease = 'same' | 'other' | 'unrecorded';

/** Equal for two findings that are the same. */
export type KeyOf = (check: string, name: string, fault: string | undefined) => string;

export function pairFindings(
  before: readonly CarriedFinding[],
  now: readonly CurrentFinding[],
  release: EarlierRelease,
  keyOf: KeyOf,
): Pairing {
  const [earlier, current] = [worstOfEach(before, keyOf), worstOfEach(now, keyOf)];
  const unmatched = [...earlier.values()].filter((old) => !current.has(keyOf(old.check, old.on, old.fault)));
  const findRenamed = createRenameLookup(unmatched, release, keyOf);
  const findMoved = createMoveLookup(before);
  const inBothRuns: (readonly [CarriedFinding, CurrentFinding])[] = [];
  const appeared: CurrentFinding[] = [];
  const ofUnknownAge: CurrentFinding[] = [];
  for (const [identity, finding] of current) {
    const old = earlier.get(identity) ?? findRenamed(finding) ?? findMoved(finding);
    if (old === undefined) appeared.push(finding);
    else if (wasFaultNotShown(old, finding)) ofUnknownAge.push(finding);
    else inBothRuns.push([old, finding]);
  }
  const matched = new Set(inBothRuns.map(([old]) => old));
  return { inBothRuns, appeared, ofUnknownAge, gone: unmatched.filter((old) => !matched.has(old)) };
}

/**
 * Some of Ceph's problems name other daemons or pools each day. Returns a function that finds such a finding in the earlier run,
 * on any object, by its code: the first word of its fault, such as `PG_DEGRADED`.
 */
function createMoveLookup(before: readonly CarriedFinding[]): (finding: CurrentFinding) => CarriedFinding | undefined {
  const codeKeyOf = (finding: SavedFinding): string => `${finding.check} ${codeOf(finding)}`;
  const byCode = groupBy(before, codeKeyOf);
  return (finding) => (finding.movesBetweenObjects === true ? byCode.get(codeKeyOf(finding))?.[0] : undefined);
}

/** Larger than the rank of any severity. */
const ACCEPTED_PENALTY = 10;

/** Maps each key to its most severe finding. An open finding wins over any accepted one. */
function worstOfEach<F extends SavedFinding>(findings: readonly F[], keyOf: KeyOf): ReadonlyMap<string, F> {
  const weight = ({ accepted, severity }: F): number => (accepted === true ? ACCEPTED_PENALTY : 0) + rankOf(severity);
  const worst = new Map<string, F>();
  for (const finding of findings) {
    const identity = keyOf(finding.check, finding.on, finding.fault);
    const other = worst.get(identity);
    if (other === undefined || weight(finding) < weight(other)) worst.set(identity, finding);
  }
  return worst;
}

/**
 * Returns `nas` for `pve1/nas`, or undefined if the name doesn't begin with the node. A storage is named with its node only
 * while no other node is affected.
 */
export function nameWithoutNode({ on, node }: SavedFinding): string | undefined {
  return node !== undefined && on.startsWith(`${node}/`) ? on.slice(node.length + 1) : undefined;
}

/**
 * Returns a function that finds the same finding in the earlier run under another name or check, or as part of a finding that
 * named no fault.
 */
function createRenameLookup(
  unmatched: readonly CarriedFinding[],
  release: EarlierRelease,
  keyOf: KeyOf,
): (finding: CurrentFinding) => CarriedFinding | undefined {
  const indexBy = (nameOf: (old: CarriedFinding) => string | undefined) =>
    groupBy(unmatched, (old) => {
      const name = nameOf(old);
      return name === undefined ? undefined : keyOf(old.check, name, old.fault);
    });
  const byName = indexBy(({ on }) => on);
  const byStorage = indexBy(nameWithoutNode);
  const byDevice = indexBy(({ device }) => device);
  const byGuest = indexBy(({ vmid }) => (release === 'unrecorded' ? vmid?.toString() : undefined));

  return (finding) => {
    const faults = [finding.fault, finding.formerFault ?? finding.fault];
    // Another release may have named no fault.
    if (release !== 'same') faults.push(undefined);
    const lookUp = (index: typeof byName, name: string | undefined): readonly CarriedFinding[] =>
      name === undefined ? [] : faults.flatMap((fault) => index.get(keyOf(finding.check, name, fault)) ?? []);
    // Try former names even within one release: the earlier run may have carried the finding over, or not known its exact
    // object.
    const { formerNames = [], formerCheck } = finding;
    const names = [finding.on, ...formerNames, nameWithoutNode(finding)];
    const ofFormerCheck = formerCheck === undefined ? undefined : byName.get(keyOf(formerCheck, finding.on, finding.fault));
    const candidates = [
      ...names.flatMap((name) => lookUp(byName, name)),
      ...(ofFormerCheck ?? []),
      ...lookUp(byStorage, finding.on),
      ...lookUp(byDevice, finding.device),
      ...lookUp(byGuest, finding.vmid?.toString()),
    ];
    // Prefer a candidate that is accepted or open just as today's finding is. There can be one of each, because an earlier
    // release split a node's failed tasks that way.
    return candidates.find(({ accepted }) => accepted === finding.accepted) ?? candidates[0];
  };
}

/**
 * Whether the earlier finding's evidence should mention today's fault, and doesn't. Some releases had one finding for all of an
 * object's faults. If its evidence names only `scsi1`, it doesn't stand for today's finding about `scsi2`.
 */
function wasFaultNotShown(
  { earlierEvidence }: SavedFinding,
  { fault = '', namesFault: wouldEvidenceNameFault }: CurrentFinding,
): boolean {
  return earlierEvidence !== undefined && wouldEvidenceNameFault === true && !mentions(earlierEvidence, fault);
}
