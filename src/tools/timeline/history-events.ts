/** Turns what stands out in the history of a node or guest into events. */

import type { Grade, TimelineEvent } from '../../models/incidents/timeline.ts';
import { isWorthComparing } from '../../models/metrics/busy-guests.ts';
import { BOOT_TAKES, closeUpOf, hostAt, leadingTask, stops, tasksAt } from '../../models/metrics/explain.ts';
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
  readonly logged: readonly TimelineEvent[];
  readonly deaths?: readonly Death[];
}

/** What began before the period stands at its start. */
export function historyEvents(
  { target, points, ofNode = [] }: History,
  span: Period,
  around: Circumstances,
): readonly TimelineEvent[] {
  const vmid = target.kind === 'guest' ? target.vmid : undefined;
  const subject = vmid === undefined ? target.node : `guest ${vmid}`;
  const tasks = around.tasks.filter(({ node }) => vmid !== undefined || node === target.node);
  const boots = around.nodeBoots.filter(({ node }) => node === target.node);
  const logged = around.logged.filter(({ node, grade }) => node === target.node && grade !== 'info');
  return observe(points, target.kind, span).map((observation) => {
    const isChange = 'series' in observation;
    const met = tasksAt(observation, target, isChange ? tasks : tasks.filter((one) => stops(one, target)));
    const task = leadingTask({ observation, target, tasks: met });
    const wasOrdered = task !== undefined && !isChange;
    const wasBooting = !isChange && boots.some(({ time }) => endsAtBoot(observation, time));
    // The guest's own event reports that it went down.
    const beginsWith = (death: Death): boolean =>
      death.guest.vmid === vmid && Math.abs(death.time - observation.from) <= observation.interval + MINUTE;
    const wasDown = !isChange && around.deaths?.some(beginsWith) === true;
    const beside = task === undefined ? '' : `; ${tasksThenText(observation, [task])}`;
    const host = isChange || observation.isFirst ? undefined : hostAt(ofNode, observation);
    const from = eventStart(observation, span);
    // A history dates things only to one of its intervals, which mustn't put an effect ahead of its cause.
    const cause = logged.find(({ time }) => time >= from && time <= from + observation.interval);
    const began = cause?.time ?? from;
    const earlier = began < span.from ? earlierText(observation) : '';
    return {
      time: Math.max(began, span.from),
      source: 'metrics',
      grade: wasOrdered || wasBooting || wasDown ? 'info' : gradeOf(observation, target),
      node: target.node,
      vmid,
      what: `${isChange ? '' : 'metrics of '}${subject}: ${circumstancesText({ observation, target, host, tasks: undefined })}${earlier}${beside}`,
      name: observationName(observation),
      isRoutine: observation.kind === 'rhythm',
    };
  });
}

function eventStart(observation: Observation, span: Period): number {
  const { kind, isFirst, isOngoing, to } = observation;
  // All that is known of the time before a history's first measurement is when it ended.
  if (kind === 'gap' && isFirst && !isOngoing && to <= span.to) return to;
  const [first] = observation.kind === 'rhythm' ? during(observation.times, span) : [];
  return (first ?? observation).from;
}

function earlierText({ kind, from, isFirst }: Observation): string {
  const isDatedWithinPeriod = kind === 'rhythm' || (kind === 'gap' && isFirst);
  return isDatedWithinPeriod ? '' : `; it began before this period, ${isFirst ? 'by' : 'at'} ${minuteOf(from)}`;
}

interface PeakToCompare {
  readonly node: string;
  readonly period: Period;
}

/** The rise of a node for which get_metrics would name the guests behind it: the newest, a severe one first. */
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

/** The boot's own event says whether that was a fault. */
function endsAtBoot({ from, to, interval }: Observation, boot: number): boolean {
  return boot >= from - interval && Math.abs(to - boot) <= interval + BOOT_TAKES;
}

function gradeOf(observation: Observation, target: MetricsTarget): Grade {
  if (!observation.isSevere || observation.kind === 'rhythm') return 'info';
  // A guest may have been shut down from inside.
  return 'series' in observation || target.kind === 'guest' ? 'warning' : 'error';
}
