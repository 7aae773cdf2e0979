/** Where Ceph's commands run, and what to do about its flags. */

import { runOn } from '../../findings/advice.ts';
import type { Advice } from '../../findings/finding.ts';
import type { CephStatus } from '../../pve/ceph-map/parse-ceph.ts';
import { isOnline, type Node } from '../../pve/inventory/inventory.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { CodeAdvice } from './ceph-codes.ts';
import type { CephFacts } from './facts.ts';

/**
 * Returns an online node with a monitor, on which to run commands: `ceph` finds its configuration only where Ceph was set
 * up.
 */
export function cephNodeOf(
  ceph: Pick<CephFacts, 'status'> | 'absent' | undefined,
  nodes: readonly Node[] = [],
): string | undefined {
  if (ceph === undefined || ceph === 'absent') return undefined;
  return ceph.status.inQuorum.find((monitor) => isOnline(nodes, monitor));
}

/** Makes the advice's commands run on this node or, without one, says where to run them. */
export function onCephNode(advice: Advice, node: string | undefined): Advice {
  if (node !== undefined) return runOn(node, advice);
  return { remark: `${advice.remark}; run the command on a node that has Ceph` };
}

/** Whether a flag stops the I/O of guests. */
export function isHalting(flag: string): boolean {
  return flag === 'full' || flag.startsWith('pause');
}

/**
 * For each flag, the states of the placement groups (PGs) that wait while it is set. Degraded PGs are backfilled despite
 * norebalance.
 */
const HELD_STATES: ReadonlyMap<string, RegExp> = new Map([
  ['nobackfill', /backfill/],
  ['norebalance', /^(?!.*degraded).*backfill/],
  ['norecover', /recover|backfill/],
]);

export function canHoldUpData(flag: string): boolean {
  return HELD_STATES.has(flag);
}

export function holdsUpRecovery(flag: string, { groupStates, checks }: CephStatus): boolean {
  if (flag === 'noout') return checks.some(({ check }) => check === 'OSD_DOWN');
  return groupStates.some(({ state }) => HELD_STATES.get(flag)?.test(state));
}

export const UNSET_FLAG = 'unset the flag once the work that it was set for is done';

export function flagAdvice(flag: string, flags: readonly string[], status: CephStatus): CodeAdvice {
  const advice = { remark: `${UNSET_FLAG}, with ceph osd unset`, ...unsetAdvice(flag, flags, status) };
  if (isHalting(flag)) return { ...advice, happened: "A flag stops Ceph's I/O", why: 'guests on Ceph hang', hindersIo: true };
  if (!holdsUpRecovery(flag, status)) return { ...advice, happened: 'Ceph has flags set' };
  return {
    ...advice,
    happened: "Flags hold up Ceph's recovery",
    why: "Ceph can't finish moving or restoring data while it is set",
  };
}

const WORK_DONE = 'First make sure that the work it was set for is done';

/** How to unset one of the flags that are set, or why not yet. */
function unsetAdvice(flag: string, allSetFlags: readonly string[], { osds: osdCount, osdsUp: osdsUpCount }: CephStatus): Advice {
  // Ceph sets and clears this one itself.
  if (flag === 'full') return { remark: 'add OSDs or free space, and Ceph clears the flag itself' };
  // A flag that would need quoting gets no command.
  if (shellWord(flag) !== flag) return {};
  const steps = [`ceph osd unset ${flag}`] as const;
  if (flag === 'nodown')
    return { change: { steps, risk: `${WORK_DONE}. Dead OSDs are then marked down, and Ceph may start to recover their data` } };
  if (allSetFlags.includes('nodown'))
    return { remark: 'nodown keeps dead OSDs marked up: unset that flag alone, then look again' };
  if (flag === 'noup') return { change: { steps, risk: `${WORK_DONE}. OSDs that are running then join again` } };
  if (flag.startsWith('pause')) return { change: { steps, risk: `${WORK_DONE}. The I/O of all guests on Ceph resumes at once` } };
  // The flags may be all that keeps Ceph from copying the data of the missing OSDs until the others are full.
  if (osdCount === undefined || osdsUpCount !== osdCount)
    return {
      remark:
        'bring all OSDs up before you unset this flag; if one is dead, first make sure that the others have room for its data',
    };
  return { change: { steps, risk: `${WORK_DONE}. Ceph may then move much data, which slows guests` } };
}
