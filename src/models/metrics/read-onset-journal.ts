/**
 * For get_metrics: reads the journal around the onset (the beginning) of a peak, gap or other observation that needs
 * explaining.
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

/** Whether the journal could add something. A mild peak of a guest's own, or one that a task or guest accounts for, is just work. */
export function needsExplaining(circumstances: Circumstances): boolean {
  const { observation, target, guests } = circumstances;
  if (target.kind === 'storage') return false;
  const isGapInMetrics = !('series' in observation);
  if (isGapInMetrics) return observation.isSevere && !isAccountedFor(circumstances);
  // The journal can't help with these: a slow climb has no clear beginning, and what is logged daily doesn't stand out.
  if (observation.kind === 'climb' || (observation.kind === 'rhythm' && observation.every === DAY)) return false;
  if (observation.isSevere) return true;
  const didNoGuestRise = guests?.risen.length === 0;
  return isLoad(observation) && didNoGuestRise && !isAccountedFor(circumstances);
}

/** Returns the period to read: the observation's beginning and, for a gap, the boot that ends it. */
export function onsetOf(observation: Observation, now: number): Period {
  const from = observation.from - observation.interval - LEAD_SECONDS;
  return { from, to: Math.min(endOfOnset(observation), Math.floor(now)) };
}

function endOfOnset({ from, to, interval, kind }: Observation): number {
  if (kind === 'gap') return Math.min(to + BOOT_TO_METRICS_SECONDS, from + DAY);
  const endOfFirstHour = from + interval + HOUR;
  const isShortPeak = kind === 'peak' && to < endOfFirstHour;
  return isShortPeak ? to + MINUTE : endOfFirstHour;
}

/** Undefined if the journal wasn't read. */
export async function readOnsetJournal(
  call: Call,
  inventory: Inventory,
  circumstances: Circumstances,
): Promise<Reading<OnsetJournal | undefined>> {
  if (call.journal !== 'allowed') return NOT_ASKED;
  const { target, observation } = circumstances;
  const period = onsetOf(observation, call.now() / 1000);
  const location = await readNodeAt(call, inventory, target, observation.from);
  const node = location.data;
  if (!isOnline(inventory.nodes, node)) return withGaps(undefined, location);
  const digests = await readShortDigest(call, node, period);
  const [digest] = digests.data;
  // Without a journal, it doesn't matter where the guest was, so those gaps are dropped.
  if (digest === undefined) return withGaps(undefined, digests);
  const isWhole = digest.isWhole && digest.from <= period.from;
  const lines = await readLines(call, inventory, digest, circumstances);
  return withGaps({ node, period, isWhole, ...lines.data, boots: digest.boots }, location, digests, lines);
}

/**
 * Returns the node on which the target ran at that time. A migration resets a guest's uptime, so one that has run since then
 * hasn't moved.
 */
async function readNodeAt(call: Call, inventory: Inventory, target: MetricsTarget, time: number): Promise<Reading<string>> {
  if (target.kind !== 'guest') return withGaps(target.node);
  const uptime = inventory.guests.find(({ vmid }) => vmid === target.vmid)?.uptime ?? 0;
  if (inventory.readAt - uptime < time) return withGaps(target.node);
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
  const needsConfig = guest !== undefined && digest.unusual.some(namesStorage);
  const configReading = needsConfig
    ? await attempt({ node, vmid }, () => readGuestConfig(call, guest, { current: true }))
    : NOT_ASKED;
  const config = configReading.data;
  const { own: guestLines, ofNode: nodeLines, chronic } = linesAboutGuest(digest, { vmid, config });
  // A bind mount, a backup or a move can reach a storage that the configuration doesn't name.
  const mayUseOtherStorages =
    config === undefined || hostPaths(config).length > 0 || tasks === undefined || tasks.some(movesData);
  const relevantNodeLines = mayUseOtherStorages ? nodeLines : nodeLines.filter((group) => !namesStorage(group));
  const lines = [...new Set([...problemLinesIn(guestLines), ...problemLinesIn(relevantNodeLines), ...guestLines])];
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
