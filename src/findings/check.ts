import { type ThresholdName, thresholdOf } from '../config/health-thresholds.ts';
import type { HealthSettings } from '../config/settings.ts';
import type { Words } from '../util/words/phrase.ts';
import type { CheckId } from './check-ids.ts';
import type { ValueName } from './fact-values.ts';
import type { Advice, Finding } from './finding.ts';
import type { Severity, Stake } from './severity.ts';

export const AREAS = [
  'cluster',
  'nodes',
  'versions',
  'certificates',
  'storage',
  'disks',
  'ha',
  'replication',
  'backups',
  'tasks',
  'guests',
  'firewall',
  'access',
  'notifications',
  'updates',
  'ceph',
  'network',
] as const;
export type Area = (typeof AREAS)[number];

/** A bar, tile or cell of the view that takes its colour from findings. */
export type Gauge = 'cpu' | 'memory' | 'space' | 'backup' | 'lock';

/** What a check says about itself. */
export interface CheckInfo extends Advice {
  /** A stable id, such as `PVE-Q01`, that is never reused. */
  readonly id: string;
  readonly area: Area;
  /** The highest severity that the check can report. */
  readonly severity: Severity;
  /** The finding's title, e.g. `Node offline`. It must make sense whether one object is affected or several. */
  readonly what: string;
  /** A finding as a sentence, for a first line. It has the placeholders of `Advice`, and `<label>` for the object. */
  readonly headline?: string;
  readonly why: Words;
  readonly stake: Stake;
  /**
   * What the findings are about: the `cluster` as a whole, a `node` or another object on it, or a `guest`. Calls with node= or vmid=
   * leave out the checks that can't concern them.
   */
  readonly about: 'cluster' | 'node' | 'guest';
  readonly thresholds: readonly ThresholdName[];
  /** The readings that a pass needs besides the object's state. By default, it needs all that its facts can hold. */
  readonly requiredValues?: readonly ValueName[];
  /** Set if removing the object is no repair, although it is for the other checks of the same fact. */
  readonly mustList?: 'object';
  /** True if even its mildest findings can be why a guest is slow, or doesn't start, boot, respond or have a network. */
  readonly affectsRunningGuest?: boolean | undefined;
  /** True if no evidence of its findings quotes a log, a task's status or a server's error, so that the mail can have it. */
  readonly isFreeOfLogText?: boolean | undefined;
  /** Set if its findings name a `fault`. An entry that accepts them without one is broad, even on a day when there are none. */
  readonly hasSeveralFaults?: true;
  /** Set for events, loads, delays and outages. Each passes and the next is news, so `--all-warnings` accepts them only for a while. */
  readonly isTransient?: true;
  /** Set for a state that often ends within minutes, as during a reboot. A report looks again before it tells of it. */
  readonly recheckBeforeAlert?: true;
  /**
   * How a report treats a finding that has gone, if not as resolved:
   * - `silently`: the check covers a period, and that a finding has left it doesn't mean that it was fixed
   * - `with its last fault`: the object is fixed only when it has no fault left
   * - `with its code`: it is fixed only when no open finding has its fault's code
   */
  readonly resolves?: 'silently' | 'with its last fault' | 'with its code';
  /** The check that takes over when the forecast or the risk comes true. A report treats the two findings as one. */
  readonly forecasts?: CheckId;
  /** The check that takes over when the problem has lasted, or more data is visible. A report doesn't take that for a repair. */
  readonly agesInto?: CheckId;
  /**
   * What a finding means for its node's next boot:
   * - `blocks a guest`: the guest won't start
   * - `clashes`: it does harm once a guest that is off now starts
   * - `endangers the node`: the node may not come back, or not into its cluster
   * - `may matter`: only the administrator can tell
   */
  readonly atBoot?: 'blocks a guest' | 'clashes' | 'endangers the node' | 'may matter';
  /** Set if the advice for a finding's cause isn't enough, so that a mail gives this check's too. */
  readonly needsOwnAdvice?: true;
  readonly gauge?: Gauge;
}

/** Returns the id as `check=` accepts it: `Q01` for `PVE-Q01`. The ids of other products keep their prefix. */
export function shortId({ id }: Pick<CheckInfo, 'id'>): string {
  return id.replace(/^PVE-/, '');
}

/** A pure function of some facts, plus the messages that describe its findings. */
export interface CheckOn<Facts> extends CheckInfo {
  /** Returns undefined if facts that it can't do without are missing. */
  judge(facts: Facts, context: CheckContext): readonly Finding[] | undefined;
}

/** A finding with the check that made it. */
export interface CheckFinding {
  readonly check: CheckInfo;
  readonly finding: Finding;
  readonly severity: Severity;
}

/** A finding, seen among the others. */
export interface RankedFinding extends CheckFinding {
  /** Among findings of equal severity, the lowest number comes first. */
  readonly priority: number;
  /** The findings that explain this one, accepted or not. */
  readonly causes: readonly CheckFinding[];
}

/** The context passed to every check, in addition to its facts. */
export interface CheckContext {
  /** In seconds since the epoch. */
  readonly now: number;
  /** Returns the configured value of a threshold, in that threshold's unit. */
  threshold(name: ThresholdName): number;
}

export function checkContext(nowMs: number, thresholds: HealthSettings['thresholds']): CheckContext {
  return {
    now: nowMs / 1000,
    threshold: (name) => thresholdOf(thresholds, name),
  };
}
