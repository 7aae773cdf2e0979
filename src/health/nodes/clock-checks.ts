/** Checks that the nodes' clocks agree with each other, and with that of the machine which this server runs on. */

import { formatDuration } from '../../answer/units.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER, type Finding, onNode } from '../../findings/finding.ts';
import type { NodeClock } from '../../pve/nodes/read-node-status.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';
import type { PerNode } from '../engine/define-fact.ts';
import { contradictsEntryNode, type ThresholdLookup } from './clock-fault.ts';

/** A smaller difference from this machine alone raises no alarm, because a laptop's clock can be a minute or two off. */
const MIN_DIFFERENCE_FROM_THIS_MACHINE_S = 5 * MINUTE;
const THIS_MACHINE = 'the machine this server runs on';

/** The clock that counts as right. */
interface Reference {
  /** Names it in a finding's evidence. Undefined for the entry node's. */
  readonly name?: string;
  /** In seconds. */
  readonly aheadOfEntry: number;
}

const ENTRY_NODE: Reference = { aheadOfEntry: 0 };

export const clocksOutOfSyncCheck: Check = defineCheck({
  id: CHECK.clocksOutOfSync,
  area: 'nodes',
  severity: 'critical',
  isTransient: true,
  what: 'Clocks out of sync',
  headline: 'The clock of <label> is out of sync',
  why: 'corosync, Ceph, logins and TOTP codes need synchronised clocks',
  remark: 'make sure that the time service runs on every node and reaches its time servers',
  command: 'ssh <node> timedatectl',
  needs: ['clocks'],
  uses: ['membership'],
  uncertainWithout: [],
  thresholds: ['clock-warning', 'clock-critical'],
  // Findings on nodes replace the one on the cluster, which doesn't show that its difference is gone.
  cannotProveFixOf: ({ clocks }) => (findDifferenceFromThisMachine(clocks) === undefined ? [] : [CLUSTER]),
  judge: ({ clocks, membership }, { threshold }) => {
    const entryNode = membership?.members.find(({ local }) => local)?.node;
    const onNodes = judgeNodes(clocks, entryNode, threshold);
    return onNodes.length > 0 ? onNodes : judgeAgainstThisMachine(clocks);
  },
});

/** Finds the nodes whose clocks differ from the one that counts as right. */
function judgeNodes(clocks: PerNode<NodeClock>, entryNode: string | undefined, threshold: ThresholdLookup): readonly Finding[] {
  const reference = chooseReference(clocks, threshold);
  return [...clocks].flatMap(([node, { aheadOfEntry }]): Finding[] => {
    if (aheadOfEntry === undefined) return [];
    const secondsAhead = aheadOfEntry - reference.aheadOfEntry;
    if (Math.abs(secondsAhead) < threshold('clock-warning')) return [];
    const entryName = entryNode === undefined || entryNode === node ? 'the node this server is connected to' : entryNode;
    return [
      {
        on: onNode(node),
        severity: Math.abs(secondsAhead) >= threshold('clock-critical') ? 'critical' : 'warning',
        evidence: differenceText(secondsAhead, reference.name ?? entryName),
        causedBy: [{ check: CHECK.noTimeSync, node }],
      },
    ];
  });
}

/**
 * Returns the entry node's clock, unless this machine's sides with other nodes. It counts as one vote and wins a tie, but not
 * against a majority: a container on the one wrong node has that node's clock.
 */
function chooseReference(clocks: PerNode<NodeClock>, threshold: ThresholdLookup): Reference {
  const opponents = [...clocks].filter(([, clock]) => contradictsEntryNode(clock, threshold));
  const supporters = [...clocks.values()].filter(
    ({ aheadOfEntry }) => aheadOfEntry !== undefined && Math.abs(aheadOfEntry) < threshold('clock-warning'),
  );
  const [nearest] = opponents.toSorted(([, a], [, b]) => Math.abs(a.ahead ?? 0) - Math.abs(b.ahead ?? 0));
  if (nearest === undefined || supporters.length > opponents.length + 1) return ENTRY_NODE;
  const [node, { aheadOfEntry = 0 }] = nearest;
  return { name: `${node}, which agrees with ${THIS_MACHINE}`, aheadOfEntry };
}

/** Warns once if all nodes are far from this machine's clock. Nothing shows which side is wrong. */
function judgeAgainstThisMachine(clocks: PerNode<NodeClock>): readonly Finding[] {
  const secondsAhead = findDifferenceFromThisMachine(clocks);
  const [node] = clocks.keys();
  if (secondsAhead === undefined || node === undefined) return [];
  const isOneNode = clocks.size === 1;
  return [
    {
      // Naming the nodes keeps the finding in an answer about one of them.
      on: { ...CLUSTER, nodes: [...clocks.keys()] },
      severity: 'warning',
      headline: `The clocks of ${isOneNode ? node : 'the nodes'} and of ${THIS_MACHINE} differ, and either may be wrong`,
      evidence: `${isOneNode ? `${node} is` : 'the nodes are'} ${differenceText(secondsAhead, THIS_MACHINE)}; either side may be wrong`,
      why: 'a wrong clock on a node breaks TOTP logins and shifts its jobs; one on this machine falsifies the ages in answers',
      remark: 'compare both with a clock that you trust, and make sure that the wrong one reaches its time servers',
      // One node's missing time service can't explain a difference that several nodes share.
      causedBy: isOneNode ? [{ check: CHECK.noTimeSync, node }] : undefined,
    },
  ];
}

/** Returns how many seconds the nearest node is ahead of this machine, or undefined unless even that one is far off. */
function findDifferenceFromThisMachine(clocks: PerNode<NodeClock>): number | undefined {
  const [smallest] = [...clocks.values()].flatMap(({ ahead }) => ahead ?? []).sort((a, b) => Math.abs(a) - Math.abs(b));
  return smallest !== undefined && Math.abs(smallest) >= MIN_DIFFERENCE_FROM_THIS_MACHINE_S ? smallest : undefined;
}

function differenceText(secondsAhead: number, otherClock: string): string {
  return `${formatDuration(Math.abs(secondsAhead))} ${secondsAhead > 0 ? 'ahead of' : 'behind'} ${otherClock}`;
}
