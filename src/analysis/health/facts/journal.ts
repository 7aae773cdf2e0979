/** The unmistakable faults in the nodes' journals. Nothing here holds a line's text. */

import { formatDuration } from '../../../answer/units.ts';
import { eachNode } from '../../../api/fan-out.ts';
import { attempt } from '../../../api/reading.ts';
import type { Fault } from '../../../logs/digest.ts';
import { FAULTS } from '../../../logs/faults.ts';
import type { Call } from '../../../pve/api/call.ts';
import { type NodeDigest, readLastDayDigests } from '../../../pve/logs/read-digest.ts';
import { type Disk, readDisks } from '../../../pve/nodes/read-disks.ts';
import { DAY, HOUR } from '../../../time/durations.ts';
import type { Omission } from '../missing-data.ts';
import {
  type Fact,
  type Facts,
  nodesInScope,
  offlineOmissions,
  omissionsOf,
  type PerNode,
  type ReadContext,
  unknownIfEmpty,
} from '../read/define-fact.ts';

export interface LoggedFaults {
  readonly faults: readonly Fault[];
  /** The node's disks, without SMART. Undefined if no fault concerns one, or if they couldn't be read. */
  readonly disks: readonly Disk[] | undefined;
  /** True if no time was left to read the disks. */
  readonly isLate?: boolean;
}

export const journalFacts = {
  journal: { what: 'journal entries', node: 3, isLast: true, whyAbsent: whyUnreadable, read: readFaults },
} as const satisfies Facts;

/** Leaving the journal closed is a choice, and must change no headline, exit code or mail. */
async function whyUnreadable(call: Call): Promise<string | undefined> {
  if (call.journal === 'switched-off') return 'log excerpts are switched off in the settings';
  if (call.journal === 'needs-logs') return 'that needs the logs toolset';
  // If the privileges can't be read, the requests themselves will show whether access is denied.
  const { data: isGranted = true } = await attempt({}, () => call.rights.hasWithin('Sys.Syslog', '/nodes'));
  return isGranted ? undefined : 'that needs Sys.Syslog on /nodes';
}

async function readFaults(context: ReadContext): Promise<Fact<PerNode<LoggedFaults>>> {
  const { call, brief } = context;
  if (brief === true) return { data: undefined, omissions: [{ why: 'check_health reads them', skipped: 'spared' }] };
  const now = call.now() / 1000;
  const { data: digests, ...gaps } = await readLastDayDigests(call, nodesInScope(context));
  const logged = await withDisks(call, digests);
  const omissions = [
    ...offlineOmissions(context),
    ...omissionsOf({ ...gaps, coverage: 'complete' }),
    ...digests.flatMap((digest) => unreadPart(digest, now)),
    ...logged.omissions,
  ];
  const accountedFor = new Set([...digests.map(({ node }) => node), ...omissions.flatMap(({ nodes = [] }) => nodes)]);
  const late = gaps.hidden.length > 0 ? [] : nodesInScope(context).filter((node) => !accountedFor.has(node));
  if (late.length > 0)
    omissions.push({ why: 'the other checks left no time; check=N18 reads them', nodes: late, skipped: 'unable', isLate: true });
  return unknownIfEmpty({ data: logged.data, omissions });
}

/** Adds the list of a node's disks where a fault concerns one. */
export async function withDisks(
  call: Call,
  digests: readonly Pick<NodeDigest, 'node' | 'faults'>[],
): Promise<Fact<PerNode<LoggedFaults>>> {
  const troubled = digests.filter(({ faults }) => faults.some(({ kind }) => FAULTS[kind].part === 'disk'));
  // If the request fails, the finding says that it can't tell whether the disk is in use.
  const { results, left } = await eachNode(
    call,
    troubled.map(({ node }) => node),
    (_, node) => readDisks(call, node, false),
  );
  const disks = new Map(results.map(({ item, data }) => [item, data]));
  const why = 'no time was left to see whether the disks with errors are in use; check=N18 does that';
  return {
    data: new Map(digests.map(({ node, faults }) => [node, { faults, disks: disks.get(node), isLate: left.includes(node) }])),
    omissions: left.length === 0 ? [] : [{ why, what: 'disks', nodes: left, isLate: true }],
  };
}

/** How much a node logs changes from day to day, so a report mustn't take a shorter reach for lost visibility. */
function unreadPart({ node, from, isWhole }: NodeDigest, now: number): readonly Omission[] {
  // A journal that is kept in memory is whole, but begins at the last boot.
  const isShort = now - from < DAY - HOUR;
  if (isWhole && !isShort) return [];
  const why = isShort
    ? `what was read of ${node}'s journal reaches back only ${formatDuration(now - from)}`
    : `${node}'s journal has more lines than were read`;
  return [{ why, nodes: [node], skipped: 'unable' }];
}
