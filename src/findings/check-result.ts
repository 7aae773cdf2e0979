/**
 * Decides whether the absence of a finding means that its object has passed the check. Yesterday's report said "Disk failing:
 * pve1 /dev/sdb", and today the check says nothing about that disk:
 *
 *     the node lists the disk, with its health      passed
 *     the node lists the disk, without its health   unknown
 *     the node no longer lists the disk             unlisted
 *
 * A *fact* is a piece of cluster data that checks judge, such as the disks of all nodes. `factValues` says for each fact which
 * objects it listed today, and which of their values, such as `health`, were `missing`. A finding is `on` an object, and its
 * `fault`, such as `scsi1`, tells it from the check's other findings on that object.
 */

import { groupBy } from '../util/collections/group-by.ts';
import type { CheckInfo } from './check.ts';
import { EVERY_OBJECT, type FactValues, type ListedObject } from './fact-values.ts';
import { onStorage } from './finding.ts';
import type { SavedFinding } from './health-run.ts';

/**
 * - `passed`: the check had all the values that it needs
 * - `unknown`: a value is missing
 * - `unlisted`: the object has gone from its list, which doesn't show that it was repaired
 */
type CheckResult = 'passed' | 'unknown' | 'unlisted';

type EarlierFinding = Pick<SavedFinding, 'check' | 'on' | 'fault' | 'node' | 'vmid' | 'device'>;

type ResultLookup = (old: EarlierFinding) => CheckResult;

/** Returns a function that gives today's result for an earlier finding that its check no longer reports. */
export function createResultLookup(factValues: readonly FactValues[], checks: ReadonlyMap<string, CheckInfo>): ResultLookup {
  const judges = factValues.map((fact) => ({ checkIds: new Set(fact.checks), judge: createJudgeForFact(fact, checks) }));
  return (old) => {
    const results = judges.filter(({ checkIds }) => checkIds.has(old.check)).map(({ judge }) => judge(old));
    const hasNoFact = results.length === 0;
    // The check may need several facts. The least certain result wins.
    if (hasNoFact || results.includes('unknown')) return 'unknown';
    return results.includes('unlisted') ? 'unlisted' : 'passed';
  };
}

function createJudgeForFact({ mustStillList, objects }: FactValues, checks: ReadonlyMap<string, CheckInfo>): ResultLookup {
  const byName = groupBy(objects, ({ name }) => name);
  const byDevice = groupBy(objects, ({ device }) => device);

  /** Finds the finding's own object. A disk is found by its `device` (node and serial number), because its name can change. */
  function findOwnObjects({ on: objectName, device }: EarlierFinding): readonly ListedObject[] {
    const sameName = byName.get(objectName) ?? [];
    if (device === undefined) return sameName;
    // A dying disk may no longer give its serial number.
    return byDevice.get(device) ?? sameName.filter((object) => object.device === undefined);
  }

  /**
   * Finds the other objects that a pass depends on, such as a disk's node. If the fact is about nodes and the finding names none,
   * it is taken to compare them, and depends on them all.
   */
  function findOwners(old: EarlierFinding): readonly ListedObject[] {
    const comparesNodes = mustStillList === 'node' && old.node === undefined;
    return comparesNodes ? objects : possibleOwnerNames(old).flatMap((name) => byName.get(name) ?? []);
  }

  /**
   * `mustStillList` says what the fact must list for a pass: the `object` itself, as for a disk, which may have died if it has
   * gone, or the finding's `node`. If it is unset, removing the object is a repair.
   */
  function hasLeftList({ node }: EarlierFinding, ownObjects: readonly ListedObject[]): boolean {
    if (mustStillList === 'object') return ownObjects.length === 0;
    return mustStillList === 'node' && node !== undefined && !byName.has(node);
  }

  return (old) => {
    const ownObjects = findOwnObjects(old);
    const check = checks.get(old.check);
    if ([...ownObjects, ...findOwners(old)].some((object) => lacksNeededValue(object, check))) return 'unknown';
    if (ownObjects.some((object) => isFaultUnmeasured(old, object))) return 'unknown';
    return hasLeftList(old, ownObjects) ? 'unlisted' : 'passed';
  };
}

/** A check needs all of an object's values, unless it lists the ones that it needs. It always needs `state`. */
function lacksNeededValue({ missing }: ListedObject, check: CheckInfo | undefined): boolean {
  const neededValues = check?.valuesToProveFix;
  if (neededValues === undefined) return missing.length > 0;
  return missing.some((name) => name === 'state' || neededValues.includes(name));
}

/** Some objects measure each fault separately, as a disk does its SMART counters. The finding's own must be among them. */
function isFaultUnmeasured({ fault }: EarlierFinding, { faults: measuredFaults }: ListedObject): boolean {
  return fault !== undefined && measuredFaults !== undefined && !measuredFaults.includes(fault);
}

/**
 * Returns the names that the finding's node, backup server, storage or guest may have among a fact's objects. The fault is
 * included, because a finding about several nodes or guests has one of them as its fault.
 */
function possibleOwnerNames({ on, node, vmid, fault }: EarlierFinding): readonly string[] {
  // The name of a part begins with its node or server, as in `pve1 /dev/sdb`.
  const [host] = on.split(' ');
  const storageOnNode = onStorage(on, node).name;
  // `EVERY_OBJECT` is a made-up object, which holds the values that all objects of a fact depend on.
  return [EVERY_OBJECT, host, node, storageOnNode, vmid?.toString(), fault].filter((name) => name !== undefined);
}
