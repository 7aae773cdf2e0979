/** The last day's few journal lines about something that is in trouble. */

import { type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../collections/group-by.ts';
import type { Digest, LineGroup } from '../../logs/digest.ts';
import { lineText, troubleIn } from '../../logs/digest-lines.ts';
import type { Call } from '../api/call.ts';
import { readLastDayDigests } from '../logs/read-digest.ts';

const MAX_NODES = 2;
const MAX_LINES = 5;
/** How the kernel's lines about USB, disks and file systems begin. */
const OF_DISKS = /^(?:usb|uas|xhci|sd |scsi|ata\d|nvme|mpt\dsas|megaraid|md\/|device-mapper|EXT4-fs|XFS|BTRFS|JBD2)/;

/**
 * Returns the lines in the order of time, or undefined if there are none. Errors of every day count too: the trouble may be old.
 *
 * @param nodes the most important first
 */
export function readLinesAbout(
  call: Call,
  nodes: readonly string[],
  isAbout: (group: LineGroup) => boolean,
): Promise<Reading<string | undefined>> {
  return readPickedLines(call, nodes, ({ news, chronic }) => [...news, ...chronic].filter(isAbout));
}

/** @param pick gives a node's lines, most telling first */
export async function readPickedLines(
  call: Call,
  nodes: readonly string[],
  pick: (digest: Digest) => readonly LineGroup[],
): Promise<Reading<string | undefined>> {
  const picked = await readPicked(call, nodes, pick);
  return withGaps(pickedText(picked.data, call.now()), picked);
}

export interface PickedLine {
  readonly node: string;
  readonly group: LineGroup;
}

export function pickedText(lines: readonly PickedLine[], nowMs: number): string | undefined {
  const texts = lines.map(({ node, group }) => `${node}, ${lineText(group, nowMs)}`);
  return texts.length === 0 ? undefined : texts.join('\n');
}

/** The same lines as data. */
export async function readPicked(
  call: Call,
  nodes: readonly string[],
  pick: (digest: Digest) => readonly LineGroup[],
): Promise<Reading<readonly PickedLine[]>> {
  const digests = await readLastDayDigests(call, [...new Set(nodes)].slice(0, MAX_NODES));
  const found = digests.data.flatMap((digest) =>
    troubleIn(pick(digest)).map((group, rank) => ({ node: digest.node, group, rank })),
  );
  // What both nodes have logged stands once.
  const distinct = [...groupBy(found, ({ group }) => `${group.program} ${group.example}`).values()].map(([first]) => first);
  const lines = distinct
    .sort((a, b) => a.rank - b.rank)
    .slice(0, MAX_LINES)
    .sort((a, b) => a.group.first - b.group.first);
  return withGaps(lines, digests);
}

/** Whether a line has one of these names, such as `nas` or `pve/data`, and not only as part of a longer one. */
export function namesAny({ example = '' }: LineGroup, names: readonly string[]): boolean {
  const wordsIn = (text: string): string => ` ${text.match(/[\w-]+(?:\.[\w-]+)*/g)?.join(' ')} `;
  const line = wordsIn(example);
  return names.some((name) => line.includes(wordsIn(name)));
}

/** A disk that drops off its bus needn't log an unmistakable fault, and the line that says why never is one. */
export function isBelowLocalStorage({ fault, program, category, example = '' }: LineGroup): boolean {
  if (fault === 'disk' || fault === 'file-system') return true;
  return program === 'kernel' && category !== 'chronic' && OF_DISKS.test(example);
}
