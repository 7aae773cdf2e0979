/** Puts a digest's lines in order: first its errors and warnings, and then the lines that are only unusual. */

import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { LineGroup } from './digest.ts';
import { inJournalOrder } from './fold-lines.ts';
import { groupIntoIncidents, interleave, rankOfIncident } from './incidents.ts';
import type { Candidate } from './unusual-lines.ts';

/** If more programs than this log something new within minutes, an upgrade or an administrator at work explains it. */
const MAX_ACTIVE_PROGRAMS = 2;
const WINDOW_SECONDS = 2 * MINUTE;
const MAX_UNEXPLAINED = 2;

export function rankLineGroups(candidates: readonly Candidate[]): readonly LineGroup[] {
  return [...rankProblems(candidates), ...rankInfos(candidates)];
}

/** Returns the errors and warnings, taking one line from each incident in turn. */
function rankProblems(candidates: readonly Candidate[]): readonly LineGroup[] {
  const problems = inJournalOrder(candidates.filter(({ group }) => group.level !== 'info'));
  const symptoms = problems.map(({ group: lines }) => {
    const { first, last, level, vmids, isOfTask } = lines;
    return { from: first, to: last, level, vmid: vmids[0], lines, isOfTask };
  });
  const incidents = groupIntoIncidents(symptoms).toSorted((a, b) => rankOfIncident(a) - rankOfIncident(b));
  return interleave(incidents).map(({ lines }) => lines);
}

/** Returns the other lines, with bursts and unexplained lines first. */
function rankInfos(candidates: readonly Candidate[]): readonly LineGroup[] {
  const infos = inJournalOrder(candidates.filter(({ group }) => group.level === 'info'));
  const unexplained = infos.filter(createUnexplainedTest(candidates)).slice(0, MAX_UNEXPLAINED);
  // Best first. A line that is in several of these lists keeps its first position.
  const infosInOrder = new Set([
    ...infos.filter(({ group }) => group.whyShown === 'burst'),
    ...unexplained,
    ...infos.filter(({ bucket, group }) => bucket.template.tone !== 'harmless' && group.example !== undefined),
    ...infos,
  ]);
  return [...infosInOrder].map((line) => (unexplained.includes(line) ? { ...line.group, isUnexplained: true } : line.group));
}

/**
 * Returns a test for new, neutral lines that came while little else happened. They may be faults: no list of words knows
 * every fault, and before Proxmox VE 9.2.4 lines have no priority.
 */
function createUnexplainedTest(all: readonly Candidate[]): (candidate: Candidate) => boolean {
  const windowOf = ({ group }: Candidate): number => Math.floor(group.first / WINDOW_SECONDS);
  const byWindow = groupBy(all, windowOf);
  const programsByWindow = new Map(
    [...byWindow].map(([window, lines]) => [window, new Set(lines.map(({ group }) => group.program))]),
  );
  return (candidate) => {
    const { tone, family } = candidate.bucket.template;
    if (tone !== 'plain' || candidate.group.whyShown !== 'new') return false;
    const isQuoted = family !== undefined;
    const logsWhatPeopleAndTimersDo = family === 'proxmox' || family === 'systemd';
    if (!isQuoted || logsWhatPeopleAndTimersDo) return false;
    const ownWindow = windowOf(candidate);
    const nearbyWindows = [ownWindow - 1, ownWindow, ownWindow + 1];
    const activePrograms = nearbyWindows.flatMap((window) => [...(programsByWindow.get(window) ?? [])]);
    return new Set(activePrograms).size <= MAX_ACTIVE_PROGRAMS;
  };
}
