/**
 * Turns observations about the metrics of a node or guest into events. An observation is either a change in a series, such
 * as a CPU peak, or a stretch without measurements.
 */

import type { Grade, TimelineEvent } from '../../models/incidents/timeline.ts';
import { isWorthComparing } from '../../models/metrics/busy-guests.ts';
import { BOOT_TO_METRICS_SECONDS, closeUpOf, hostAt, leadingTask, stopsTarget, tasksAt } from '../../models/metrics/explain.ts';
import { circumstancesText, minuteOf, observationName, tasksThenText } from '../../models/metrics/observation-text.ts';
import { type Observation, observe } from '../../models/metrics/observe.ts';
import type { MetricsTarget, Point } from '../../pve/metrics/read-metrics.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { during, type Period } from '../../util/time/period.ts';
import type { Death } from './read-deaths.ts';

export interface History {
  readonly points: readonly Point[];
  readonly target: MetricsTarget;
  /** The history of a guest's node. Only read if the guest's has a gap. */
  readonly ofNode?: readonly Point[] | undefined;
}

/** What else is known of the period. */
interface Circumstances {
  readonly tasks: readonly Task[];
  readonly nodeBoots: readonly TimelineEvent[];
  /** The events from the journal. */
  readonly logged: readonly TimelineEvent[];
  readonly deaths?: readonly Death[];
}

/** Returns an event for each observation. One that began before the period is dated to the period's start. */
export function historyEvents(history: History, span: Period, circumstances: Circumstances): readonly TimelineEvent[] {
  const { target, points } = history;
  const relevant: Circumstances = {
    tasks: circumstances.tasks.filter(({ node }) => target.kind === 'guest' || node === target.node),
    nodeBoots: circumstances.nodeBoots.filter(({ node }) => node === target.node),
    logged: circumstances.logged.filter(({ node, grade }) => node === target.node && grade !== 'info'),
    deaths: circumstances.deaths,
  };
  return observe(points, target.kind, span).map((observation) => toEvent(observation, history, span, relevant));
}

function toEvent(observation: Observation, history: History, span: Period, circumstances: Circumstances): TimelineEvent {
  const { target, ofNode: nodePoints = [] } = history;
  const { tasks, logged } = circumstances;
  const vmid = target.kind === 'guest' ? target.vmid : undefined;
  const isChange = 'series' in observation;
  const candidateTasks = isChange ? tasks : tasks.filter((task) => stopsTarget(task, target));
  const task = leadingTask({ observation, target, tasks: tasksAt(observation, target, candidateTasks) });
  const isExplainedStop = !isChange && (task !== undefined || matchesOutage(observation, vmid, circumstances));

  const start = eventStart(observation, span);
  // Metrics are only as precise as their interval. Use the time of a problem logged within it, so that no effect precedes its cause.
  const cause = logged.find(({ time }) => time >= start && time <= start + observation.interval);
  const beganAt = cause?.time ?? start;

  const subject = vmid === undefined ? target.node : `guest ${vmid}`;
  const host = isChange || observation.isFirst ? undefined : hostAt(nodePoints, observation);
  const description = circumstancesText({ observation, target, host, tasks: undefined });
  const startRemark = beganAt < span.from ? earlierText(observation) : '';
  const taskRemark = task === undefined ? '' : `; ${tasksThenText(observation, [task])}`;
  return {
    time: Math.max(beganAt, span.from),
    source: 'metrics',
    grade: isExplainedStop ? 'info' : gradeOf(observation, target),
    node: target.node,
    vmid,
    what: `${isChange ? '' : 'metrics of '}${subject}: ${description}${startRemark}${taskRemark}`,
    name: observationName(observation),
    isRoutine: observation.kind === 'rhythm',
  };
}

/** Whether the observation ends as the node boots, or begins as the guest goes down. Both are graded in events of their own. */
function matchesOutage(observation: Observation, vmid: number | undefined, { nodeBoots, deaths = [] }: Circumstances): boolean {
  if (nodeBoots.some(({ time }) => endsAtBoot(observation, time))) return true;
  return deaths.some(
    ({ guest, time }) => guest.vmid === vmid && Math.abs(time - observation.from) <= observation.interval + MINUTE,
  );
}

function eventStart(observation: Observation, span: Period): number {
  const { kind, isFirst, isOngoing, to } = observation;
  // All that is known of the time before a history's first measurement is when it ended.
  if (kind === 'gap' && isFirst && !isOngoing && to <= span.to) return to;
  const [first] = observation.kind === 'rhythm' ? during(observation.times, span) : [];
  return (first ?? observation).from;
}

function earlierText({ kind, from, isFirst }: Observation): string {
  const needsNoStartTime = kind === 'rhythm' || (kind === 'gap' && isFirst);
  return needsNoStartTime ? '' : `; it began before this period, ${isFirst ? 'by' : 'at'} ${minuteOf(from)}`;
}

interface PeakToCompare {
  readonly node: string;
  readonly period: Period;
}

/** Picks a peak in a node's load for which get_metrics could name the busy guests: severe peaks first, then the newest. */
export function peakToCompare(histories: readonly History[], span: Period, tasks: readonly Task[]): PeakToCompare | undefined {
  const [peak] = histories
    .filter(({ target }) => target.kind === 'node')
    .flatMap(({ target, points }) => {
      const nodeTasks = tasks.filter(({ node }) => node === target.node);
      const observations = observe(points, 'node', span);
      return observations.map((observation) => ({ observation, target, tasks: tasksAt(observation, target, nodeTasks) }));
    })
    .filter((candidate) => isWorthComparing(candidate) && candidate.observation.kind !== 'rhythm')
    .sort((a, b) => Number(b.observation.isSevere) - Number(a.observation.isSevere) || b.observation.to - a.observation.to);
  return peak && { node: peak.target.node, period: closeUpOf(peak.observation) };
}

function endsAtBoot({ from, to, interval }: Observation, boot: number): boolean {
  return boot >= from - interval && Math.abs(to - boot) <= interval + BOOT_TO_METRICS_SECONDS;
}

function gradeOf(observation: Observation, target: MetricsTarget): Grade {
  if (!observation.isSevere || observation.kind === 'rhythm') return 'info';
  // A guest's silence is only a warning, because the guest may have been shut down from inside.
  return 'series' in observation || target.kind === 'guest' ? 'warning' : 'error';
}
