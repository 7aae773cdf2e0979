/** Picks a few of the last day's journal lines about storages, pools, disks, links or services that have a problem. */

import { type Reading, withGaps } from '../../api/reading.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { complaintsIn, lineText } from '../../logs/digest-lines.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import type { Call } from '../../pve/api/call.ts';
import { type NodeDigest, readLastDayDigests } from '../../pve/logs/read-digest.ts';
import { unique, uniqueBy } from '../../util/collections/unique.ts';
import { anyOf, wholeNamePattern } from './guest-patterns.ts';

const MAX_NODES = 2;
const MAX_LINES = 5;
/** How the kernel's lines about USB, disks and file systems begin. */
const DISK_LINE = /^(?:usb|uas|xhci|sd |scsi|ata\d|nvme|mpt\dsas|megaraid|md\/|device-mapper|EXT4-fs|XFS|BTRFS|JBD2)/;

/** A line that fits any of these is picked. */
interface Topic {
  /** Names of storages, pools, servers, nodes or units. */
  readonly names?: readonly string[];
  readonly programs?: readonly string[];
  /** Picks every problem with this kind of hardware, because a device that has gone can't be found by its name. */
  readonly hardware?: 'disk' | 'network';
}

export interface PickedLine {
  readonly node: string;
  readonly group: LineGroup;
}

/**
 * Returns the lines, oldest first. Everyday errors count too, because the problem may be old.
 *
 * @param nodes the most important first
 * @param topics the most important first
 */
export async function readLinesAbout(
  call: Call,
  nodes: readonly string[],
  ...topics: readonly Topic[]
): Promise<Reading<readonly PickedLine[]>> {
  const digests = await readLastDayDigests(call, unique(nodes).slice(0, MAX_NODES));
  const lines = pickLines(digests.data, (digest) =>
    topics
      .map((topic) => digest.linesAbout((group) => isAbout(group, topic)))
      .flatMap(({ unusual, chronic }) => [...unusual, ...chronic]),
  );
  return withGaps(lines, digests);
}

/**
 * Returns the top few complaints of all nodes, oldest first.
 *
 * @param pick returns a node's lines, the most important first
 */
export function pickLines(
  digests: readonly NodeDigest[],
  pick: (digest: NodeDigest) => readonly LineGroup[],
): readonly PickedLine[] {
  const candidates = digests.flatMap((digest) =>
    complaintsIn(pick(digest)).map((group, rank) => ({ node: digest.node, group, rank })),
  );
  // A line that several nodes have logged is shown once.
  const distinct = uniqueBy(candidates, ({ group }) => `${group.program} ${group.example}`);
  return distinct
    .sort((a, b) => a.rank - b.rank)
    .slice(0, MAX_LINES)
    .sort((a, b) => a.group.first - b.group.first);
}

/** Undefined if there are no lines. */
export function pickedText(lines: readonly PickedLine[], nowMs: number): string | undefined {
  const texts = lines.map(({ node, group }) => `${node}, ${lineText(group, nowMs)}`);
  return texts.length === 0 ? undefined : texts.join('\n');
}

export function isAbout(group: LineGroup, { names = [], programs = [], hardware }: Topic): boolean {
  const { program, whyShown, example = '' } = group;
  if (programs.includes(program) || anyOf(names.map(wholeNamePattern)).test(example)) return true;
  if (hardware !== undefined && faultTypeOf(group)?.part === hardware) return true;
  // A disk that drops off its bus needn't log an unmistakable fault, and the line that says why never is one.
  return hardware === 'disk' && program === 'kernel' && whyShown !== 'chronic' && DISK_LINE.test(example);
}
