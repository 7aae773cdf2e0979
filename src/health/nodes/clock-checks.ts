/** Checks that the nodes' clocks agree with each other, and with that of the machine which this server runs on. */

import { formatDuration } from '../../answer/units.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER, type Finding, type FindingTarget, onNode } from '../../findings/finding.ts';
import type { NodeClock } from '../../pve/nodes/read-node-status.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';
import type { PerNode } from '../engine/define-fact.ts';
import { findSideOfThisMachine, THIS_MACHINE_TOLERANCE_S, type ThresholdLookup } from './clock-fault.ts';

const THIS_MACHINE = 'the machine this server runs on';

/** This machine's clock outweighs one node's, but not two: a container on the one wrong node has that node's clock. */
const VOTES_OF_THIS_MACHINE = 1.5;

/** A node whose clock differs from the entry node's. */
interface Dissenter {
  readonly node: string;
  /** How far it is ahead of this machine, in seconds. */
  readonly ahead: number;
  readonly sideOfThisMachine: ReturnType<typeof findSideOfThisMachine>;
}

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
  cannotProveFixOf: ({ clocks }, { threshold }) => listUnproven(clocks, threshold),
  judge: ({ clocks, membership }, { threshold }) => {
    const entryNode = membership?.members.find(({ local }) => local)?.node;
    const onNodes = judgeNodes(clocks, entryNode, threshold);
    return onNodes.length > 0 ? onNodes : judgeAgainstThisMachine(clocks);
  },
});

/** Finds the nodes whose clocks differ from the one that counts as right. */
function judgeNodes(clocks: PerNode<NodeClock>, entryNode: string | undefined, threshold: ThresholdLookup): readonly Finding[] {
  const winner = findWinningDissenter(clocks, entryNode, threshold);
  return [...clocks].flatMap(([node, clock]): Finding[] => {
    const secondsAhead = measureLead(clock, winner);
    if (secondsAhead === undefined || Math.abs(secondsAhead) < threshold('clock-warning')) return [];
    const entryName = entryNode === undefined || entryNode === node ? 'the node this server is connected to' : entryNode;
    return [
      {
        on: onNode(node),
        severity: Math.abs(secondsAhead) >= threshold('clock-critical') ? 'critical' : 'warning',
        evidence: differenceText(secondsAhead, winner === undefined ? entryName : describeWinner(winner)),
        causedBy: [{ check: CHECK.noTimeSync, node }],
      },
    ];
  });
}

/** Returns how many seconds a clock is ahead of a dissenter's, or of the entry node's if none is given. */
function measureLead({ ahead, aheadOfEntry }: NodeClock, dissenter: Dissenter | undefined): number | undefined {
  if (dissenter === undefined) return aheadOfEntry;
  return ahead === undefined ? undefined : ahead - dissenter.ahead;
}

/**
 * Returns the node whose clock outvotes the entry node's, if one does. The entry node's time is that of the Date header, so
 * behind a proxy it may get no node's vote.
 */
function findWinningDissenter(
  clocks: PerNode<NodeClock>,
  entryNode: string | undefined,
  threshold: ThresholdLookup,
): Dissenter | undefined {
  const isSmall = (seconds: number | undefined): boolean =>
    seconds !== undefined && Math.abs(seconds) < threshold('clock-warning');
  const countAgreeing = (dissenter?: Dissenter): number =>
    [...clocks.values()].filter((clock) => isSmall(measureLead(clock, dissenter))).length;
  const wasEntryRead = entryNode !== undefined && clocks.has(entryNode);
  const entryVotes = wasEntryRead ? countAgreeing() : Math.max(1, countAgreeing());
  const marginOf = (dissenter: Dissenter): number => {
    const amongNodes = countAgreeing(dissenter) - entryVotes;
    if (dissenter.sideOfThisMachine === undefined) return amongNodes;
    return amongNodes + (dissenter.sideOfThisMachine === 'node' ? VOTES_OF_THIS_MACHINE : -VOTES_OF_THIS_MACHINE);
  };
  const dissenters = [...clocks].flatMap(([node, clock]): Dissenter[] => {
    const { ahead, aheadOfEntry = 0 } = clock;
    return ahead === undefined || isSmall(aheadOfEntry) ? [] : [{ node, ahead, sideOfThisMachine: findSideOfThisMachine(clock) }];
  });
  const winners = dissenters.filter((dissenter) => marginOf(dissenter) > 0);
  return winners.toSorted((a, b) => marginOf(b) - marginOf(a) || Math.abs(a.ahead) - Math.abs(b.ahead))[0];
}

function describeWinner({ node, sideOfThisMachine }: Dissenter): string {
  return sideOfThisMachine === 'node' ? `${node}, which is closer to ${THIS_MACHINE}` : node;
}

/**
 * Lists what may still be wrong although it has no finding. Findings on nodes replace the one on the cluster, and the only clock
 * that was read has no other node's to differ from.
 */
function listUnproven(clocks: PerNode<NodeClock>, threshold: ThresholdLookup): readonly FindingTarget[] {
  const loneClocks = clocks.size === 1 ? [...clocks] : [];
  const nodes = loneClocks.flatMap(([node, { ahead = 0 }]) =>
    Math.abs(ahead) >= threshold('clock-warning') ? onNode(node) : [],
  );
  return findDifferenceFromThisMachine(clocks) === undefined ? nodes : [CLUSTER, ...nodes];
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
  return smallest !== undefined && Math.abs(smallest) >= THIS_MACHINE_TOLERANCE_S ? smallest : undefined;
}

function differenceText(secondsAhead: number, otherClock: string): string {
  return `${formatDuration(Math.abs(secondsAhead))} ${secondsAhead > 0 ? 'ahead of' : 'behind'} ${otherClock}`;
}
