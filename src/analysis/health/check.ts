import { formatBytes, shareOf, wholePercent } from '../../answer/units.ts';
import type { Words } from '../../api/words.ts';
import { type ThresholdName, thresholdOf } from '../../config/health-thresholds.ts';
import type { HealthSettings } from '../../config/settings.ts';
import type { Guest, GuestType } from '../../pve/inventory/read-inventory.ts';
import type { FactData, FactName, HealthFacts } from './facts.ts';

export const SEVERITIES = ['critical', 'warning', 'info'] as const;
/** `critical`: broken, or about to lose data; `warning`: will cause trouble if not fixed; `info`: good to know. */
export type Severity = (typeof SEVERITIES)[number];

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

/** The object that a finding applies to. */
export interface Target {
  /** Display name, e.g. `pve2`, `110`, `pve2/local`, `pve1 /dev/sdb` or `matcher backup-failures`. */
  readonly name: string;
  /** The name to use in commands, if it differs from `name`, e.g. `/dev/sdb`. */
  readonly object?: string | undefined;
  readonly node?: string | undefined;
  /** Set if the finding concerns several nodes. */
  readonly nodes?: readonly string[] | undefined;
  readonly vmid?: number | undefined;
  /** Set if the finding concerns several guests. */
  readonly vmids?: readonly number[] | undefined;
  readonly type?: GuestType | undefined;
  readonly storage?: string | undefined;
}

/** The guests that a finding concerns. */
export function vmidsOf({ vmid, vmids = [] }: Target): readonly number[] {
  return vmid === undefined || vmids.includes(vmid) ? vmids : [vmid, ...vmids];
}

export const CLUSTER: Target = { name: 'cluster' };

export function onNode(node: string): Target {
  return { name: node, node };
}

export function onGuest({ vmid, node, type }: Pick<Guest, 'vmid' | 'node' | 'type'>): Target {
  return { name: String(vmid), vmid, node, type };
}

export function onStorage(storage: string, node?: string): Target {
  return { name: node === undefined ? storage : `${node}/${storage}`, storage, node };
}

/** Builds a target for any named object other than a node, guest or storage. */
export function onObject(
  name: string,
  place: { readonly node?: string | undefined; readonly vmid?: number | undefined } = {},
): Target {
  return { name, ...place };
}

/** Identifies a node component, such as a disk, pool or bond, as the subject of a finding. */
export function onPart(node: string, object: string): Target {
  return { name: `${node} ${object}`, object, node };
}

/** The node in a name that `onNode`, `onStorage` or `onPart` made. A saved report has only these names. */
export function nodeInName(name: string, nodes: readonly string[]): string | undefined {
  return nodes.find((node) => name === node || [onStorage('', node), onPart(node, '')].some((on) => name.startsWith(on.name)));
}

/**
 * What would be lost, worst first. It orders findings of the same severity.
 * - `data`: data is being damaged or lost, or is about to be
 * - `copy`: a backup or replica is missing, incomplete or stale, so data couldn't be restored
 * - `service`: something that should run doesn't, or soon won't
 * - `redundancy`: everything runs, but one more failure would stop it
 * - `other`: security, speed and tidiness
 */
export const STAKES = ['data', 'copy', 'service', 'redundancy', 'other'] as const;
export type Stake = (typeof STAKES)[number];

/** Points to the findings of another check: those whose target has all the given fields. It is ignored if there are none. */
export interface Cause extends Partial<Pick<Target, 'name' | 'node' | 'vmid' | 'storage'>> {
  readonly check: string;
}

export interface Finding {
  readonly on: Target;
  /** Brief evidence for the finding, e.g. `92% of 64 GiB`. */
  readonly evidence: string;
  /** Overrides the check's default severity. */
  readonly severity?: Severity | undefined;
  /** Overrides the check's default stake. */
  readonly stake?: Stake | undefined;
  /** The findings that explain this one, the likeliest first, e.g. `[{ check: 'PVE-G01', vmid }]`. */
  readonly causedBy?: readonly Cause[] | undefined;
  /** Replaces the check's command and its remark. */
  readonly command?: Words | undefined;
  readonly remark?: Words | undefined;
}

/** A finding with the check that made it. */
export interface Found {
  readonly check: Check;
  readonly finding: Finding;
  readonly severity: Severity;
}

/** The context passed to every check, in addition to the cluster data. */
export interface CheckContext {
  /** In seconds since the epoch. */
  readonly now: number;
  /** Returns the configured value of a threshold, in that threshold's unit. */
  threshold(name: ThresholdName): number;
  /** Whether the administrator has accepted this check's finding on the object with exactly this name. */
  isAccepted(check: string, name: string): boolean;
}

export function checkContext(
  nowMs: number,
  thresholds: HealthSettings['thresholds'],
  ignore: HealthSettings['ignore'] = [],
): CheckContext {
  return {
    now: nowMs / 1000,
    threshold: (name) => thresholdOf(thresholds, name),
    isAccepted: (check, name) => ignore.some(({ id, on }) => id === check && on === name),
  };
}

type About = 'cluster' | 'node' | 'guest';

const USUAL_ABOUT: Partial<Record<Area, About>> = {
  access: 'cluster',
  notifications: 'cluster',
  ceph: 'cluster',
  guests: 'guest',
  backups: 'guest',
  ha: 'guest',
  replication: 'guest',
  firewall: 'guest',
  tasks: 'guest',
};

const USUAL_STAKE: Partial<Record<Area, Stake>> = {
  disks: 'data',
  backups: 'copy',
  replication: 'copy',
  cluster: 'service',
  storage: 'service',
  ceph: 'service',
  ha: 'service',
  nodes: 'service',
  guests: 'service',
  network: 'service',
};

type RequiredFacts<N extends FactName> = { readonly [K in N]: FactData[K] };
type OptionalFacts<U extends FactName> = { readonly [K in U]: FactData[K] | undefined };

interface CheckDefinition<N extends FactName, A extends FactName, U extends FactName> {
  /** A stable id, such as `PVE-Q01`, that is never reused. */
  readonly id: string;
  readonly area: Area;
  /** The highest severity that the check can report. */
  readonly severity: Severity;
  /** The finding's title, e.g. `Node offline`. It must make sense whether one object is affected or several. */
  readonly what: string;
  /** Why the problem matters, in one clause. */
  readonly why: Words;
  /**
   * Shell commands separated by `; `, or one tool call made with `see`. Never prose: people paste it. `<node>`, `<vmid>`, `<storage>` and `<name>` are filled in
   * from the finding's target; `<type>` becomes `qemu` or `lxc`, and `<qm>` becomes `qm` or `pct`. Upper-case words are
   * placeholders for the user to fill in.
   */
  readonly command?: Words;
  /** What to know before running the command, or what to do if there is no command. */
  readonly remark?: Words;
  /** What would be lost. Defaults to the usual stake of the area. */
  readonly stake?: Stake;
  /**
   * What the findings are about, if it isn't the usual for the area: the `cluster` as a whole, a `node` or another object on it, or
   * a `guest`. Calls with node= or vmid= leave out the checks that can't concern them.
   */
  readonly about?: About;
  /** The data that the check can't run without. */
  readonly needs: readonly N[];
  /** Additional data that the check examines. If any of it is missing, the check is reported as incomplete. */
  readonly also?: readonly A[];
  /** Optional data that only adds detail to a finding's message. */
  readonly uses?: readonly U[];
  readonly thresholds?: readonly ThresholdName[];
  judge(facts: RequiredFacts<N> & OptionalFacts<A | U>, by: CheckContext): readonly Finding[];
}

export interface Check {
  readonly id: string;
  readonly area: Area;
  readonly severity: Severity;
  readonly what: string;
  readonly why: Words;
  readonly command: Words | undefined;
  readonly remark: Words | undefined;
  readonly stake: Stake;
  readonly about: About;
  readonly needs: readonly FactName[];
  readonly also: readonly FactName[];
  readonly uses: readonly FactName[];
  readonly thresholds: readonly ThresholdName[];
  /** Runs the check. Returns undefined if required data is missing. */
  judge(facts: HealthFacts, by: CheckContext): readonly Finding[] | undefined;
}

/** Declares a check: a pure function of the cluster data, plus the messages that describe its findings. */
export function defineCheck<const N extends FactName, const A extends FactName = never, const U extends FactName = never>(
  definition: CheckDefinition<N, A, U>,
): Check {
  const { needs, also = [], uses = [] } = definition;
  return {
    ...definition,
    command: definition.command,
    remark: definition.remark,
    stake: definition.stake ?? USUAL_STAKE[definition.area] ?? 'other',
    about: definition.about ?? USUAL_ABOUT[definition.area] ?? 'node',
    also,
    uses,
    thresholds: definition.thresholds ?? [],
    judge(facts, by) {
      if (needs.some((name) => facts[name].data === undefined)) return undefined;
      const given = Object.fromEntries([...needs, ...also, ...uses].map((name) => [name, facts[name].data]));
      // The cast is safe: `given` has exactly the facts that the definition lists, and the required ones were checked above.
      return definition.judge(given as unknown as RequiredFacts<N> & OptionalFacts<A | U>, by);
    },
  };
}

/** A resource's usage. */
export interface Usage extends Omit<Finding, 'evidence' | 'severity'> {
  /** The fraction in use, from 0 to 1; undefined if unknown. */
  readonly share: number | undefined;
  /** The total capacity, formatted for display in a finding, e.g. `64 GiB`. */
  readonly of?: string | undefined;
  /** Overrides the check's default severity. Ignored if the check has a critical threshold. */
  readonly severity?: Severity | undefined;
}

export function bytesUsed(on: Target, used: number | undefined, total: number | undefined): Usage {
  return { on, share: shareOf(used, total), of: formatBytes(total ?? 0) };
}

interface LimitDefinition<N extends FactName, U extends FactName>
  extends Omit<CheckDefinition<N, never, U>, 'thresholds' | 'judge'> {
  /** Percentage thresholds: either a single one, or `[warning, critical]`. */
  readonly limits: readonly [ThresholdName, ThresholdName?];
  measure(facts: RequiredFacts<N> & OptionalFacts<U>): readonly Usage[];
}

/** Declares a simple threshold check: any usage that reaches a limit is a finding. */
export function limitCheck<const N extends FactName, const U extends FactName = never>({
  limits,
  measure,
  ...definition
}: LimitDefinition<N, U>): Check {
  const [warning, critical] = limits;
  return defineCheck({
    ...definition,
    thresholds: critical === undefined ? [warning] : [warning, critical],
    judge: (facts, by) =>
      measure(facts).flatMap(({ share, of, severity, ...finding }) => {
        const isOver = (limit: ThresholdName) => share !== undefined && share * 100 >= by.threshold(limit);
        const isCritical = critical !== undefined && isOver(critical);
        if (share === undefined || !(isCritical || isOver(warning))) return [];
        const grade = critical === undefined ? severity : isCritical ? ('critical' as const) : ('warning' as const);
        return [{ ...finding, severity: grade, evidence: `${wholePercent(share)}${of === undefined ? '' : ` of ${of}`}` }];
      }),
  });
}
