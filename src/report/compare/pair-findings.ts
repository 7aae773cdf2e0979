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
export type KeyOf = (finding: Pick<SavedFinding, 'check' | 'on' | 'fault'>) => string;

export function pairFindings(
  before: readonly CarriedFinding[],
  now: readonly CurrentFinding[],
  release: EarlierRelease,
  keyOf: KeyOf,
): Pairing {
  const earlierByKey = worstOfEach(before, keyOf);
  const todaysByKey = worstOfEach(now, keyOf);
  const unmatched = [...earlierByKey.values()].filter((old) => !todaysByKey.has(keyOf(old)));
  const findRenamed = createRenameLookup(unmatched, release, keyOf);
  const findMoved = createMoveLookup(before);
  const inBothRuns: (readonly [CarriedFinding, CurrentFinding])[] = [];
  const appeared: CurrentFinding[] = [];
  const ofUnknownAge: CurrentFinding[] = [];
  for (const [key, finding] of todaysByKey) {
    const old = earlierByKey.get(key) ?? findRenamed(finding) ?? findMoved(finding);
    if (old === undefined) appeared.push(finding);
    else if (isFaultMissingFromEvidence(old, finding)) ofUnknownAge.push(finding);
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

/** Maps each key to its worst finding. */
function worstOfEach<F extends SavedFinding>(findings: readonly F[], keyOf: KeyOf): ReadonlyMap<string, F> {
  const worst = new Map<string, F>();
  for (const finding of findings) {
    const key = keyOf(finding);
    const other = worst.get(key);
    if (other === undefined || outranks(finding, other)) worst.set(key, finding);
  }
  return worst;
}

/** An open finding wins over one that the administrator has accepted. Otherwise the more severe one wins. */
function outranks(finding: SavedFinding, other: SavedFinding): boolean {
  const isOpen = ({ accepted }: SavedFinding): boolean => accepted !== true;
  if (isOpen(finding) !== isOpen(other)) return isOpen(finding);
  return rankOf(finding.severity) < rankOf(other.severity);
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
  type Index = ReadonlyMap<string | undefined, readonly CarriedFinding[]>;
  const indexBy = (nameOf: (old: CarriedFinding) => string | undefined): Index =>
    groupBy(unmatched, (old) => {
      const name = nameOf(old);
      return name === undefined ? undefined : keyOf({ check: old.check, on: name, fault: old.fault });
    });
  const byName = indexBy(({ on }) => on);
  const byNameWithoutNode = indexBy(nameWithoutNode);
  const byDevice = indexBy(({ device }) => device);
  const byVmid = indexBy(({ vmid }) => vmid?.toString());

  return (finding) => {
    const { check, on, fault, formerNames = [], formerCheck, device, vmid } = finding;
    const faults = possibleEarlierFaults(finding, release);
    const lookUp = (index: Index, name: string | undefined): readonly CarriedFinding[] =>
      name === undefined
        ? []
        : faults.flatMap((earlierFault) => index.get(keyOf({ check, on: name, fault: earlierFault })) ?? []);
    const candidates = [
      // Only the fault has changed.
      ...lookUp(byName, on),
      // Former names count even within one release: the earlier run may have carried the finding over, or not known its exact
      // object.
      ...formerNames.flatMap((name) => lookUp(byName, name)),
      // `nas` has become `pve1/nas`.
      ...lookUp(byName, nameWithoutNode(finding)),
      // Another check reported the same problem.
      ...(formerCheck === undefined ? [] : (byName.get(keyOf({ check: formerCheck, on, fault })) ?? [])),
      // `pve1/nas` has become `nas`.
      ...lookUp(byNameWithoutNode, on),
      // `/dev/sda` has become `/dev/sdb`.
      ...lookUp(byDevice, device),
      // The oldest releases named guests' findings differently.
      ...(release === 'unrecorded' ? lookUp(byVmid, vmid?.toString()) : []),
    ];
    // Prefer a candidate that is accepted or open just as today's finding is. There can be one of each, because an earlier
    // release split a node's failed tasks that way.
    return candidates.find(({ accepted }) => accepted === finding.accepted) ?? candidates[0];
  };
}

/** Returns the faults under which the finding may have been saved. Another release may have named none, which is `undefined`. */
function possibleEarlierFaults({ fault, formerFault }: CurrentFinding, release: EarlierRelease): readonly (string | undefined)[] {
  const named = formerFault === undefined ? [fault] : [fault, formerFault];
  return release === 'same' ? named : [...named, undefined];
}

/**
 * Whether the earlier finding's evidence should mention today's fault, and doesn't. Some releases had one finding for all of an
 * object's faults. If its evidence names only `scsi1`, it doesn't stand for today's finding about `scsi2`.
 */
function isFaultMissingFromEvidence(
  { earlierEvidence }: SavedFinding,
  { fault = '', namesFault: wouldEvidenceNameFault }: CurrentFinding,
): boolean {
  return earlierEvidence !== undefined && wouldEvidenceNameFault === true && !mentions(earlierEvidence, fault);
}
