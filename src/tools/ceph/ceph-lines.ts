/**
 * Finds the last errors of Ceph daemons that are down. Ceph reports that a daemon is down, but only its node's journal says
 * why.
 */

import { type Reading, withGaps } from '../../api/reading.ts';
import type { Digest, LineGroup } from '../../logs/digest.ts';
import type { PickedLine } from '../../models/related-lines/read-lines-about.ts';
import type { Call } from '../../pve/api/call.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NODES = 3;
const LINES_PER_DAEMON = 2;

export interface DeadDaemon {
  /** For example, `osd` or `mon`. */
  readonly kind: string;
  readonly name: string;
  readonly node: string;
}

/** Each daemon's last errors of the last day. */
export async function readLastErrors(call: Call, daemons: readonly DeadDaemon[]): Promise<Reading<readonly PickedLine[]>> {
  const digests = await readLastDayDigests(call, unique(daemons.map(({ node }) => node)).slice(0, MAX_NODES));
  const lines = digests.data.flatMap((digest) =>
    daemons
      .filter(({ node }) => node === digest.node)
      .flatMap((daemon) => lastErrorsOf(digest, daemon))
      .map((group) => ({ node: digest.node, group })),
  );
  return withGaps(lines, digests);
}

export function lastErrorsOf(digest: Digest, daemon: Pick<DeadDaemon, 'kind' | 'name'>): readonly LineGroup[] {
  const { unusual, chronic } = digest.linesAbout((group) => isErrorOf(group, daemon));
  return [...unusual, ...chronic].sort((a, b) => a.last - b.last).slice(-LINES_PER_DAEMON);
}

/** Captures the id from an OSD's name (`osd.3`) or from its directory (`/var/lib/ceph/osd/ceph-3`). */
const OSD_ID = /(?:\bosd\.|\/ceph-)(\d+)\b/;

/** Whether a warning or error comes from this daemon. All OSDs of a node log as `ceph-osd`, so only the text tells them apart. */
function isErrorOf({ program, level, example = '' }: LineGroup, { kind, name }: Pick<DeadDaemon, 'kind' | 'name'>): boolean {
  if (program !== `ceph-${kind}` || level === 'info') return false;
  return kind !== 'osd' || OSD_ID.exec(example)?.[1] === name;
}
