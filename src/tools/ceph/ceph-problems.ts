/** What get_ceph_status says is wrong, and what to do about it. */

import { priorityOf } from '../../answer/priority.ts';
import { counted, formatPercent, inSentence, shortList } from '../../answer/units.ts';
import { changeText } from '../../findings/advice.ts';
import { cephNodeOf, flagAdvice, isHalting, onCephNode } from '../../health/ceph/ceph-advice.ts';
import { adviceOn, type CodeAdvice, OSD_DOWN, OSD_OUT, urgencyOf } from '../../health/ceph/ceph-codes.ts';
import { hasTooFewMonitors, NO_MANAGER_NOTE, poolRisks } from '../../models/placement/ceph-risks.ts';
import type { CephMap } from '../../pve/ceph-map/ceph-map.ts';
import { affectedCephParts } from '../../pve/ceph-map/check-parts.ts';
import { type CephCheck, type CephStatus, isSevereCephCheck } from '../../pve/ceph-map/parse-ceph.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { opening, said } from '../common/first-lines.ts';
import { describeOsds } from './osd-states.ts';

const MAX_NAMES = 3;

/** A problem, with its description (`happened`) and what to do about it (`remark`, `command` and `change`). */
interface Problem extends CodeAdvice {
  /** Ceph's code, or a flag. */
  readonly key: string;
  /** The pools, daemons or flags that it is about. */
  readonly names: readonly string[];
}

/** Lists the problems from Ceph's health checks, flags and OSDs, the most urgent first. */
export function listCephProblems(map: CephMap, flags: readonly string[] = []): readonly Problem[] {
  const { status, osds = [] } = map;
  const flagProblem = (flag: string): Problem => ({ ...flagAdvice(flag, flags, status), key: flag, names: [flag] });
  // OSDMAP_FLAGS only says that flags are set, so the flags replace it if they are known.
  const checks = status.checks
    .filter(({ check }) => check !== 'OSDMAP_FLAGS' || flags.length === 0)
    .sort((a, b) => urgencyOf(a) - urgencyOf(b));
  // Take these from the list of OSDs, because Ceph's health checks stop reporting an OSD that is down once it is out.
  const downAndOut = osds.filter((osd) => osd.up === false && osd.in === false);
  const draining = osds.filter((osd) => osd.up !== false && osd.in === false);
  return [
    ...flags.filter(isHalting).map(flagProblem),
    ...checks.filter(isSevereCephCheck).map((check) => checkProblem(map, check)),
    ...describeOsds(downAndOut).map((happened) => ({ ...OSD_DOWN, happened, key: 'OSD_DOWN', names: [] })),
    ...checks.filter((check) => !isSevereCephCheck(check)).map((check) => checkProblem(map, check)),
    ...flags.filter((flag) => !isHalting(flag)).map(flagProblem),
    ...describeOsds(draining).map((happened) => ({ ...OSD_OUT, happened, key: 'OSDs out', names: [] })),
  ];
}

function checkProblem(map: CephMap, check: CephCheck): Problem {
  const { parts, isCut: isListIncomplete } = affectedCephParts(check, map.pools);
  const names = isListIncomplete
    ? []
    : parts.map(({ kind, name }) => (kind === 'pool' || kind === 'fs' ? `${kind} ${name}` : `${kind}.${name}`));
  const advice = adviceOn(map, check) ?? { happened: `Ceph reports: ${check.summary}` };
  return { ...advice, key: check.check, names: check.muted ? ['muted', ...names] : names };
}

/** Outranks every priority of `cephHeadline`. */
export const MONITORS_DOWN_PRIORITY = priorityOf({ critical: [Number.MAX_SAFE_INTEGER] });

export function cephHeadline(map: CephMap, problems: readonly Problem[], { nodes }: Inventory) {
  const { status, pools = [] } = map;
  const reported = [...groupBy(problems, ({ happened: description }) => description)].map(([description, group]) => {
    const names = unique(group.flatMap(({ names }) => names));
    return names.length === 0 ? description : `${description} (${shortList(names, MAX_NAMES)})`;
  });
  const fewMonitors = hasTooFewMonitors(status, nodes.length) && `Ceph has only ${counted(status.monitors.length, 'monitor')}`;
  const [worst, ...others] = said([
    ...reported,
    ...poolRisks(pools).map(({ pool, text }) => `Pool ${pool} has ${text}`),
    fewMonitors,
  ]);
  const usage = usageSentence(status);
  const statusSentence = `Ceph's status is ${status.health}`;
  const withoutProblem = status.health === 'HEALTH_OK' ? 'Ceph is healthy (HEALTH_OK).' : statusSentence;
  return {
    ...opening(
      worst === undefined ? [withoutProblem] : [statusSentence, worst, usage],
      [status.managerAvailable === false && NO_MANAGER_NOTE, others[0], fewMonitors],
      [...others, usage],
    ),
    priority: priorityOf({
      critical: [status.health === 'HEALTH_ERR', status.checks.filter(isSevereCephCheck).length],
      warning: [problems.length, worst !== undefined],
      // A cluster with a healthy Ceph says more than one without Ceph.
      info: [true],
    }),
  };
}

function usageSentence({ osds, osdsUp, used, total, managerAvailable, misplaced }: CephStatus): string {
  const figures = osds === undefined ? [] : [`${osdsUp ?? '?'} of ${osds} OSDs are up`];
  if (managerAvailable === false) return inSentence(figures);
  if (used !== undefined && total) figures.push(`${formatPercent(used / total)} of the space is used`);
  if (misplaced) figures.push(`${formatPercent(misplaced)} of the data has yet to move`);
  return inSentence(figures);
}

/** Problems with the same advice share a row. */
export function adviceRows({ status }: CephMap, problems: readonly Problem[], { nodes }: Inventory) {
  const node = cephNodeOf({ status }, nodes);
  const advised = problems.filter(({ remark }) => remark !== undefined);
  const rows = [...groupBy(advised, ({ remark, change }) => `${remark} ${change?.steps}`).values()].map((group) => {
    const [advice] = group;
    const commandsForNode = onCephNode(advice, node);
    const { why, command, remark, change } = { ...advice, ...commandsForNode };
    const about = unique(group.map(({ key }) => key));
    return { about, why: why?.toString(), command, remark: remark?.toString(), change: change && changeText(change) };
  });
  return nonEmpty(rows);
}
