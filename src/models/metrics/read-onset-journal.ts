/**
 * For get_metrics: reads the journal around the *onset* (the beginning) of something that stood out in the metrics.
 *
 * Say IO delay on pve1 peaked from 12:00 to 13:00, in a history with a point every 30 minutes. The journal is then read from
 * 11:15 to 13:01, and the answer quotes what is unusual there, such as `kernel: nfs: server nas not responding` at 11:59.
 *
 * An *observation* is such a peak, or a step, a gap or the like; its `interval` is the time between the history's points.
 * `Circumstances` adds the `target` (the node, guest or storage) and the tasks and busy guests of that time. A *digest* is the
 * summary of a node's journal, with its `unusual` and its everyday (`chronic`) lines.
 */

import { isoMinute } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Boot, LineGroup } from '../../logs/digest.ts';
import { chronicText, problemLinesIn, summaryLines } from '../../logs/digest-lines.ts';
import type { Call } from '../../pve/api/call.ts';
import { hostPaths } from '../../pve/guests/claimed-devices.ts';
import { readGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { type NodeDigest, readShortDigest } from '../../pve/logs/read-digest.ts';
import type { MetricsTarget } from '../../pve/metrics/read-metrics.ts';
import { nodeAt } from '../../pve/tasks/guest-moves.ts';
import { movesData } from '../../pve/tasks/task-types.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { linesAboutGuest } from '../related-lines/guest-lines.ts';
import { isLoad } from './busy-guests.ts';
import { BOOT_TO_METRICS_SECONDS, isAccountedFor } from './explain.ts';
import { readMigrations } from './guest-location.ts';
import type { Observation } from './observe.ts';
import type { Circumstances } from './read-circumstances.ts';

export interface OnsetJournal {
  readonly node: string;
  readonly period: Period;
  /** The most important first. */
  readonly lines: readonly LineGroup[];
  /** The complaints that ordinary days have too. */
  readonly chronic: readonly LineGroup[];
  readonly boots: readonly Boot[];
  /** False if a part of the period wasn't read, or is older than the journal. */
  readonly isWhole: boolean;
}

/** A cause can be logged this long before its effect shows. */
const LEAD_SECONDS = 15 * MINUTE;

/** Whether it is worth reading the journal for an observation. */
export function needsExplaining(circumstances: Circumstances): boolean {
  const { observation, target, guests } = circumstances;
  if (target.kind === 'storage') return false;
  const isExplainedByTask = isAccountedFor(circumstances);
  const isGapInMetrics = !('series' in observation);
  if (isGapInMetrics) return observation.isSevere && !isExplainedByTask;
  // The journal can't help with these: a slow climb has no clear beginning, and what is logged daily doesn't stand out.
  if (observation.kind === 'climb' || (observation.kind === 'rhythm' && observation.every === DAY)) return false;
  if (observation.isSevere) return true;
  // A mild change is ordinary work, unless the node's load rose and neither a guest nor a task explains it.
  const didNoGuestRise = guests?.risen.length === 0;
  return isLoad(observation) && didNoGuestRise && !isExplainedByTask;
}

/** Returns the period to read: the observation's beginning and, for a gap, the boot that ends it. */
export function onsetOf(observation: Observation, now: number): Period {
  const from = observation.from - observation.interval - LEAD_SECONDS;
  return { from, to: Math.min(endOfOnset(observation), Math.floor(now)) };
}

/** Reading ends after the observation's first hour, or just after a shorter peak. A gap is read past its end, for up to a day. */
function endOfOnset({ from, to, interval, kind }: Observation): number {
  if (kind === 'gap') return Math.min(to + BOOT_TO_METRICS_SECONDS, from + DAY);
  const endOfFirstHour = from + interval + HOUR;
  const isShortPeak = kind === 'peak' && to < endOfFirstHour;
  return isShortPeak ? to + MINUTE : endOfFirstHour;
}

/** Reads the journal of the node on which the target was at the time. The data is undefined if it wasn't read. */
export async function readOnsetJournal(
  call: Call,
  inventory: Inventory,
  circumstances: Circumstances,
): Promise<Reading<OnsetJournal | undefined>> {
  if (call.journal !== 'allowed') return NOT_ASKED;
  const { target, observation } = circumstances;
  const period = onsetOf(observation, call.now() / 1000);
  const nodeReading = await readNodeAt(call, inventory, target, observation.from);
  const node = nodeReading.data;
  if (!isOnline(inventory.nodes, node)) return withGaps(undefined, nodeReading);
  const journalReading = await readShortDigest(call, node, period);
  const [digest] = journalReading.data;
  // The journal couldn't be read. Any failure to locate the guest no longer matters, so it isn't reported.
  if (digest === undefined) return withGaps(undefined, journalReading);
  const isWhole = digest.isWhole && digest.from <= period.from;
  const linesReading = await readLines(call, inventory, digest, circumstances);
  const { lines, chronic } = linesReading.data;
  // `withGaps` passes on what these readings couldn't read, which has nothing to do with a gap in the metrics.
  return withGaps({ node, period, isWhole, lines, chronic, boots: digest.boots }, nodeReading, journalReading, linesReading);
}

/**
 * Returns the node on which the target ran at that time. A migration resets a guest's uptime, so one that has run since then
 * hasn't moved.
 */
async function readNodeAt(call: Call, inventory: Inventory, target: MetricsTarget, time: number): Promise<Reading<string>> {
  if (target.kind !== 'guest') return withGaps(target.node);
  const uptime = inventory.guests.find(({ vmid }) => vmid === target.vmid)?.uptime ?? 0;
  const runningSince = inventory.readAt - uptime;
  if (runningSince < time) return withGaps(target.node);
  const migrations = await readMigrations(call, inventory, time);
  return withGaps(nodeAt(target, time, migrations.data), migrations);
}

/**
 * Selects the lines that concern the target. For a guest, they include its node's problems, except those of storages that it
 * doesn't use.
 */
async function readLines(
  call: Call,
  inventory: Inventory,
  digest: NodeDigest,
  { target, tasks }: Circumstances,
): Promise<Reading<Pick<OnsetJournal, 'lines' | 'chronic'>>> {
  if (target.kind !== 'guest') return withGaps({ lines: digest.unusual, chronic: problemLinesIn(digest.chronic) });
  const { node, vmid } = target;
  const guest = inventory.guests.find((candidate) => candidate.vmid === vmid);
  // A line names some storage, and only the guest's configuration shows whether it uses that one.
  const needsConfig = guest !== undefined && digest.unusual.some(namesStorage);
  const configReading = needsConfig
    ? await attempt({ node, vmid }, () => readGuestConfig(call, guest, { current: true }))
    : NOT_ASKED;
  const config = configReading.data;
  const { own: guestLines, ofNode: nodeLines, chronic } = linesAboutGuest(digest, { vmid, config });
  // A bind mount, a backup or a move can reach a storage that the configuration doesn't name.
  const mayHaveHostPaths = config === undefined || hostPaths(config).length > 0;
  const mayHaveMovedData = tasks === undefined || tasks.some(movesData);
  const mayUseOtherStorages = mayHaveHostPaths || mayHaveMovedData;
  const relevantNodeLines = mayUseOtherStorages ? nodeLines : nodeLines.filter((group) => !namesStorage(group));
  // The guest's problems come first, then the node's, and then the guest's other lines.
  const lines = unique([...problemLinesIn(guestLines), ...problemLinesIn(relevantNodeLines), ...guestLines]);
  return withGaps({ lines, chronic }, deniedAsHidden(configReading, "the guest's configuration"));
}

function namesStorage({ example = '' }: LineGroup): boolean {
  return example.includes("storage '");
}

/** The section `journal`; undefined if it would be empty. */
export function onsetJournalText({ lines, boots, chronic }: OnsetJournal, nowMs: number): string | undefined {
  const texts = [...summaryLines(lines, boots, nowMs), chronicText(chronic)].filter((text) => text !== undefined);
  return nonEmpty(texts)?.join('\n');
}

/** Notes that the journal is another node's, or that it has nothing unusual. The latter needs the whole period to be read. */
export function onsetJournalNotes(
  { node, period, isWhole, lines, boots }: OnsetJournal,
  target: MetricsTarget,
): readonly string[] {
  const aboutGuest = target.kind === 'guest' ? ' about this guest' : '';
  const isQuiet = isWhole && lines.length === 0 && boots.length === 0;
  const notes: string[] = [];
  if (node !== target.node) notes.push(`The guest was on ${node} then, so the journal is that node's.`);
  if (isQuiet)
    notes.push(
      `The journal of ${node} has nothing unusual${aboutGuest} from ${isoMinute(period.from)} to ${isoMinute(period.to)}.`,
    );
  return notes;
}
