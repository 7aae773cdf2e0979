/** The commands for Ceph's findings. */

import { runOn } from '../../findings/advice.ts';
import type { Advice } from '../../findings/finding.ts';
import type { CephStatus } from '../../pve/ceph-map/parse-ceph.ts';
import { isOnline, type Node } from '../../pve/inventory/read-inventory.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { CephFacts } from './facts.ts';

/** `ceph` finds its configuration only on the nodes where Ceph was set up. Those with a monitor are among them. */
export function cephNodeOf(ceph: CephFacts | 'absent' | undefined, nodes: readonly Node[] = []): string | undefined {
  if (ceph === undefined || ceph === 'absent') return undefined;
  return ceph.status.inQuorum.find((monitor) => isOnline(nodes, monitor));
}

export function onCephNode(advice: Advice, node: string | undefined): Advice {
  if (node !== undefined) return runOn(node, advice);
  return { remark: `${advice.remark}; run the command on a node that has Ceph` };
}

const WORK_DONE = 'First make sure that the work it was set for is done';

/** How to unset one of the flags that are set, or why not yet. */
export function unsetting(flag: string, flags: readonly string[], { osds, osdsUp }: CephStatus): Advice {
  // Ceph sets and clears this one itself.
  if (flag === 'full' || shellWord(flag) !== flag) return {};
  const steps = [`ceph osd unset ${flag}`] as const;
  if (flag === 'nodown')
    return { change: { steps, risk: `${WORK_DONE}. Dead OSDs are then marked down, and Ceph may start to recover their data` } };
  if (flags.includes('nodown')) return { remark: 'nodown keeps dead OSDs marked up: unset that flag alone, then look again' };
  if (flag === 'noup') return { change: { steps, risk: `${WORK_DONE}. OSDs that are running then join again` } };
  if (flag.startsWith('pause')) return { change: { steps, risk: `${WORK_DONE}. The I/O of all guests on Ceph resumes at once` } };
  // The flags may be all that keeps Ceph from copying the data of the missing OSDs until the others are full.
  if (osds === undefined || osdsUp !== osds) return { remark: 'bring all OSDs up before you unset this flag' };
  return { change: { steps, risk: `${WORK_DONE}. Ceph may then move much data, which slows guests` } };
}
