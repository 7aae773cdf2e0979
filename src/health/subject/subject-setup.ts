/**
 * Prepares the examination of a *subject* (the one guest, node, task or storage that an answer is about). For VM 100, that traces
 * its disk to the storage `local-zfs`, the pool `rpool` and the node pve1, which are its *dependencies*.
 */

import { attempt } from '../../api/attempt.ts';
import { NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { type CheckContext, checkContext } from '../../findings/check.ts';
import { readDependencies, type TracedDependencies } from '../../models/dependencies/read-dependencies.ts';
import { type Call, failingFast } from '../../pve/api/call.ts';
import { assumingFullView } from '../../pve/api/full-view.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { HealthFacts } from '../all-facts.ts';
import type { HealthBase } from '../engine/define-fact.ts';
import type { SubjectOutline } from '../engine/when.ts';
import { type ClusterEntries, readAcceptedEntries } from '../run/read-accepted.ts';
import type { Subject } from './define-subject.ts';
import { poolFacts } from './preset-facts.ts';

/** What the screening and the grading of a subject share. A *fact* is one kind of data for the health checks. */
export interface Setup {
  readonly call: Call;
  /** The inventory, and what is hidden from the token. */
  readonly base: HealthBase;
  readonly subject: Subject;
  /** What is known of the subject before any fact is read, including its dependencies. */
  readonly outline: SubjectOutline;
  /** The facts to take as they are, without reading them. */
  readonly presetFacts: Partial<HealthFacts>;
  /** The entries with which the owner accepts (silences) findings. */
  readonly acceptances: ClusterEntries['acceptances'];
  readonly context: CheckContext;
}

/** The reading's gaps say what couldn't be read of the dependencies. */
export async function readSetup(originalCall: Call, inventory: Inventory, subject: Subject): Promise<Reading<Setup>> {
  // Give up early on requests that can hang.
  const call = failingFast(originalCall);
  const [traced, { acceptances }, hasSysAudit] = await Promise.all([
    // `assumingFullView` saves the requests that ask whether objects are hidden.
    readDependencies(assumingFullView(originalCall), inventory, subject.directDependencies),
    readAcceptedEntries(call, inventory),
    attempt({}, () => call.rights.has('Sys.Audit', '/')),
  ]);
  // The lists of guests and storages count as complete. The grading asks what is hidden if a check must know.
  const base = { inventory, guests: NO_GAPS, storages: NO_GAPS, seesCluster: hasSysAudit.data ?? true };
  // Tracing has read the pools already, and the caller may have read more.
  const pools = poolFacts(new Map([[subject.directDependencies.node, traced.data]]), traced);
  const presetFacts = { ...pools, ...subject.preloadedFacts };
  const context = checkContext(call.now(), call.session.health.thresholds);
  return withGaps({ call, base, subject, outline: outlineOf(subject, traced.data), presetFacts, acceptances, context }, traced);
}

function outlineOf(subject: Subject, traced: TracedDependencies): SubjectOutline {
  const { guest, isNode = false, directDependencies, pendingBridges = [] } = subject;
  const { inventory } = traced.nodeLayout;
  const { withoutNode = false, bridges = [], hasVlan } = directDependencies;
  return {
    ...traced, // Its `dependencies`, and the storages, pools and network of its node
    inventory,
    guest,
    isNode,
    bridges: [...bridges, ...pendingBridges],
    hasVlan,
    withNode: !withoutNode,
    isClustered: inventory.nodes.length > 1,
  };
}
