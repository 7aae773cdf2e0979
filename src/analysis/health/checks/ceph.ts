import { counted, shareOf, shortList } from '../../../answer/units.ts';
import type { CheckInfo } from '../../../findings/check.ts';
import type { CheckId } from '../../../findings/check-ids.ts';
import { type Cause, type Finding, type FindingTarget, onObject, related } from '../../../findings/finding.ts';
import type { Severity } from '../../../findings/severity.ts';
import { hasTooFewMonitors, poolRisks } from '../../../pve/ceph/ceph-risks.ts';
import { type CephCheck, isGrave } from '../../../pve/ceph/read-ceph.ts';
import { withJournal } from '../../../pve/tool/steps.ts';
import { see, type Words } from '../../../words/phrase.ts';
import type { CephFacts } from '../facts/ceph.ts';
import { cephNodeOf, onCephNode, unsetting } from './ceph-advice.ts';
import { type Check, defineCheck, limitCheck } from './define-check.ts';

const CEPH = onObject('Ceph');
/** Ceph's own check for OSDs that are down. */
const OSD_DOWN = 'OSD_DOWN';
/** Ceph's own checks that only restate a finding of ours, or follow from it. */
const EXPLAINED_BY: Readonly<Record<string, CheckId>> = {
  [OSD_DOWN]: 'PVE-E02',
  OSD_HOST_DOWN: 'PVE-E02',
  PG_DEGRADED: 'PVE-E02',
  MON_DOWN: 'PVE-E05',
  MGR_DOWN: 'PVE-E06',
  POOL_NO_REDUNDANCY: 'PVE-E09',
  MON_CLOCK_SKEW: 'PVE-N11',
  OSDMAP_FLAGS: 'PVE-E03',
};
/** Ceph's own checks for OSDs and pools that are full or nearly so. */
const FULLNESS = /^(?:OSD|POOL)_(?:NEAR_?|BACKFILL)?FULL$/;
/** Flags that stop the I/O of guests. */
const HALTING_FLAGS: ReadonlySet<string> = new Set(['pause', 'pauserd', 'pausewr', 'full']);
/** Flags that affect the data or its redundancy; the others only pause background work such as scrubbing. */
const DATA_FLAGS: ReadonlySet<string> = new Set(['noup', 'nodown', 'noin', 'noout', 'norecover', 'nobackfill', 'norebalance']);
/** The daemon or pool that a detail of Ceph's health is about. */
const NAMED = /^(?:osd|mon|mgr|mds|client)\.[\w-]+|\bpool '[^']+'/;
const USAGE = { command: 'ceph df; ceph osd df', remark: 'free space or add OSDs, and rebalance if one is much fuller' };
const POOLS = {
  command: 'ceph osd pool ls detail',
  remark:
    'if the pool is replicated, set size 3 and min_size 2 once there is room for that; if it is erasure-coded, leave min_size alone and move its data to a pool with more parity',
};

export const cephChecks: readonly Check[] = [
  cephCheck({
    id: 'PVE-E01',
    severity: 'critical',
    hasSeveralFaults: true,
    isTransient: true,
    mayPass: true,
    what: 'Ceph not healthy',
    why: "Ceph's own health check reports problems",
    remark: "deal with what Ceph's health report names, and restart no node or OSD needlessly until it is healthy",
    command: 'ceph health detail',
    reads: [],
    judge: ({ status: { health, checks }, flags = [] }) => {
      if (health === 'HEALTH_OK') return [];
      const open = checks.filter(({ muted }) => !muted);
      if (open.length === 0) return [{ on: CEPH, severity: health === 'HEALTH_ERR' ? 'critical' : 'warning', evidence: health }];
      return open.flatMap((check) =>
        faultsOf(check).map((fault) => ({
          on: CEPH,
          fault,
          severity: checkSeverity(check, flags),
          evidence: `${health}: ${check.summary}`,
          causedBy: causesOf(check, flags),
        })),
      );
    },
  }),
  cephCheck({
    id: 'PVE-E02',
    severity: 'warning',
    hasSeveralFaults: true,
    isTransient: true,
    mayPass: true,
    what: 'OSDs down',
    why: 'redundancy is reduced until they are back or Ceph has recovered the data onto other OSDs',
    remark: "check the OSD's node and disk, then start the OSD again, or replace the disk if it has failed",
    command: 'ceph osd tree down',
    judge: ({ status }) => {
      const { osds, osdsUp } = status;
      if (osds === undefined || osdsUp === undefined || osdsUp >= osds) return [];
      const share = `${osds - osdsUp} of ${osds} down`;
      const down = downOsds(status.checks);
      // Without their names, only their number tells one OSD that is down from two.
      if (down.length === 0) return [{ on: CEPH, fault: `${osds - osdsUp} down`, evidence: share }];
      // A row names only some of the OSDs, so no host must be hidden behind the many of another.
      const hosts = [...new Set(down.flatMap(({ host }) => host ?? []))];
      const allHosts = hosts.length > 1 && down.length > hosts.length ? `; on ${hosts.join(', ')} in all` : '';
      return down.map(({ osd, host }) => ({
        on: CEPH,
        fault: osd,
        evidence: `${share}: ${host === undefined ? osd : `${osd} on ${host}`}${allHosts}`,
        causedBy: ifOffline(host),
        next: whatWasLogged(host),
      }));
    },
  }),
  cephCheck({
    id: 'PVE-E03',
    severity: 'critical',
    hasSeveralFaults: true,
    isTransient: true,
    what: 'Ceph flags set',
    why: 'they disable scrubbing, recovery or rebalancing; pause stops all I/O',
    remark: 'unset the flag once the work that it was set for is done and all OSDs are up; if Ceph is full, add space',
    command: 'ceph status',
    reads: [],
    judge: ({ status, flags = [] }) =>
      flags.map((flag) => ({
        on: CEPH,
        fault: flag,
        severity: flagSeverity([flag]),
        evidence: `flag set: ${flag}`,
        ...unsetting(flag, flags, status),
      })),
  }),
  cephCheck({
    id: 'PVE-E04',
    severity: 'warning',
    isTransient: true,
    what: 'Ceph daemons running different versions',
    why: 'mixed versions are only supported during an upgrade',
    remark: 'finish the upgrade by restarting the older daemons one at a time: monitors, then managers, then OSDs',
    command: 'ceph versions',
    judge: ({ versions }) => {
      const running = new Map<string, string[]>();
      for (const v of versions ?? [])
        if (v.kind !== 'node') running.set(v.version, [...(running.get(v.version) ?? []), ...v.who]);
      if (running.size < 2) return [];
      const parts = [...running].map(
        ([version, who]) => `${version}: ${who.length > 2 ? counted(who.length, 'daemon') : who.join(', ')}`,
      );
      // An update doesn't restart the daemons, so their point releases often differ.
      const majors = new Set([...running.keys()].map((version) => version.split('.')[0]));
      return [{ on: CEPH, severity: majors.size > 1 ? 'warning' : 'info', evidence: parts.join(', ') }];
    },
  }),
  cephCheck({
    id: 'PVE-E05',
    severity: 'critical',
    hasSeveralFaults: true,
    isTransient: true,
    mayPass: true,
    what: 'Ceph monitors out of quorum',
    why: 'without a majority of monitors, all of Ceph stops',
    remark: "check the monitor's node, its clock and its free disk space, and take no other monitor down meanwhile",
    command: 'ceph mon stat',
    judge: ({ status }) => {
      const out = status.monitors.filter((m) => !status.inQuorum.includes(m));
      if (out.length === 0) return [];
      const left = status.monitors.length - out.length;
      const severity = (left - 1) * 2 <= status.monitors.length ? 'critical' : 'warning';
      // Monitors are usually named after their hosts.
      return out.map((monitor) => ({
        on: CEPH,
        fault: monitor,
        severity,
        evidence: `not in quorum: ${monitor}`,
        causedBy: ifOffline(monitor),
        next: whatWasLogged(),
      }));
    },
  }),
  cephCheck({
    id: 'PVE-E06',
    severity: 'critical',
    isTransient: true,
    what: 'Ceph manager or standby missing',
    why: 'without an active manager, statistics and balancing stop',
    remark: 'start the manager again, and have a second one on another node as a standby',
    command: 'ceph status',
    judge: ({ status }) => {
      if (status.managerAvailable === false)
        return [{ on: CEPH, severity: 'critical', evidence: 'no active manager', next: whatWasLogged() }];
      return status.standbyManagers === 0 && status.monitors.length > 1
        ? [{ on: CEPH, severity: 'info', evidence: 'no standby manager' }]
        : [];
    },
  }),
  limitCheck({
    id: 'PVE-E07',
    area: 'ceph',
    severity: 'critical',
    what: 'Ceph filling up',
    why: 'all writes stop once one OSD is 95% full, and recovering from a node failure needs free space',
    ...USAGE,
    needs: ['ceph'],
    uses: ['storageOutlooks', 'cephPools', 'nodes'],
    limits: ['ceph-warning', 'ceph-critical'],
    measure: ({ ceph, cephPools = [], nodes, storageOutlooks = [] }) => {
      if (ceph === 'absent') return [];
      const reported = ceph.status.checks.filter(({ check, muted }) => !muted && FULLNESS.test(check)).flatMap(faultsOf);
      const alike: readonly Cause[] =
        reported.length > 0 ? reported.map((fault) => ({ check: 'PVE-E01', fault })) : [{ check: 'PVE-E07', name: CEPH.name }];
      const common = { of: 'its space', causedBy: related(...alike), ...onCephNode(USAGE, cephNodeOf(ceph, nodes)) };
      const outlooksOf = (pool: string) =>
        storageOutlooks.filter(({ storage }) => storage.plugin === 'rbd' && storage.place === pool);
      return [
        { on: CEPH, share: shareOf(ceph.status.used, ceph.status.total), ...common },
        // A pool is full when its fullest OSD is, which can be long before the whole cluster.
        ...cephPools.map(({ name, usedShare }) => ({
          on: onPool(name),
          share: usedShare,
          outlooks: outlooksOf(name),
          ...common,
        })),
      ];
    },
  }),
  cephCheck({
    id: 'PVE-E08',
    severity: 'info',
    what: 'OSDs out',
    why: 'their space is not used',
    command: 'ceph osd tree out',
    judge: ({ status }) => {
      const { osds, osdsIn } = status;
      return osds === undefined || osdsIn === undefined || osdsIn >= osds
        ? []
        : [{ on: CEPH, evidence: `${osds - osdsIn} of ${counted(osds, 'OSD')} out` }];
    },
  }),
  defineCheck({
    id: 'PVE-E09',
    area: 'ceph',
    severity: 'critical',
    stake: 'redundancy',
    what: 'Ceph pool with too few copies',
    why: 'one failure loses data or stops the pool; size 3 with min_size 2 avoids both',
    ...POOLS,
    needs: ['cephPools'],
    uses: ['ceph', 'nodes'],
    judge: ({ cephPools, ceph, nodes }) =>
      poolRisks(cephPools).map((risk) => ({
        on: onPool(risk.pool),
        severity: risk.isGrave ? 'critical' : 'warning',
        evidence: risk.text,
        ...onCephNode(POOLS, cephNodeOf(ceph, nodes)),
      })),
  }),
  defineCheck({
    id: 'PVE-E10',
    area: 'ceph',
    severity: 'warning',
    stake: 'redundancy',
    what: 'Fewer than three Ceph monitors',
    why: 'all of Ceph stops if one of them is down',
    remark: 'add monitors under Ceph > Monitor until three nodes have one',
    needs: ['ceph', 'nodes'],
    judge: ({ ceph, nodes }) =>
      ceph !== 'absent' && hasTooFewMonitors(ceph.status, nodes.length)
        ? [{ on: CEPH, evidence: `only ${shortList(ceph.status.monitors)}` }]
        : [],
  }),
  cephCheck({
    id: 'PVE-E11',
    severity: 'warning',
    hasSeveralFaults: true,
    what: 'Ceph health checks muted',
    why: "the problems remain, but don't count towards Ceph's health",
    remark: 'mend what the muted check reports, then unmute it',
    command: 'ceph health detail',
    judge: ({ status }) =>
      status.checks
        .filter(({ muted }) => muted)
        .flatMap((check) =>
          faultsOf(check).map((fault) => ({
            on: CEPH,
            fault,
            severity: isGrave(check) ? 'warning' : 'info',
            evidence: `${check.check}: ${check.summary}`,
          })),
        ),
  }),
];

function checkSeverity(check: CephCheck, flags: readonly string[]): Severity {
  if (isGrave(check)) return 'critical';
  const isHarmless = check.check === 'OSDMAP_FLAGS' && flags.length > 0 && flagSeverity(flags) === 'info';
  return isHarmless ? 'info' : 'warning';
}

function causesOf({ check }: CephCheck, flags: readonly string[]): readonly Cause[] | undefined {
  const cause = EXPLAINED_BY[check];
  if (cause !== 'PVE-E03') return cause && [{ check: cause }];
  const mostSevere = flags.filter((flag) => flagSeverity([flag]) === flagSeverity(flags));
  return mostSevere.map((fault) => ({ check: cause, fault }));
}

/** One of Ceph's checks stands for all the daemons or pools that have its fault. Its details name them. */
function faultsOf({ check, details }: CephCheck): readonly string[] {
  if (EXPLAINED_BY[check] !== undefined) return [check];
  const names = new Set(details.flatMap((line) => NAMED.exec(line)?.[0] ?? []));
  return names.size === 0 ? [check] : [...names].map((name) => `${check} ${name.replaceAll("'", '')}`);
}

function flagSeverity(flags: readonly string[]): Severity {
  if (flags.some((flag) => HALTING_FLAGS.has(flag))) return 'critical';
  return flags.some((flag) => DATA_FLAGS.has(flag)) ? 'warning' : 'info';
}

function onPool(pool: string): FindingTarget {
  return onObject(`Ceph pool ${pool}`);
}

/** Reads lines such as `osd.3 (root=default,host=pve2) is down`. */
function downOsds(checks: readonly CephCheck[]): readonly { readonly osd: string; readonly host: string | undefined }[] {
  return (checks.find(({ check }) => check === OSD_DOWN)?.details ?? []).map((line) => {
    const [, osd = line, host] = /^(\S+) \(.*host=([^,)]+).*\) is down$/.exec(line) ?? [];
    return { osd, host };
  });
}

/** Ceph says that a daemon is down, and only the journal of its node says why. */
function whatWasLogged(node?: string): Words {
  const where = node === undefined ? '' : `node=${node} `;
  return withJournal(node, see('get_incident_timeline', `${where}since=24h shows what Ceph logged`));
}

function ifOffline(node: string | undefined): readonly Cause[] | undefined {
  return node === undefined ? undefined : [{ check: 'PVE-Q02', node }];
}

interface CephCheckDefinition extends Omit<CheckInfo, 'area' | 'stake' | 'about' | 'thresholds'> {
  readonly command: string;
  judge(ceph: CephFacts): readonly Finding[];
}

function cephCheck({ command, judge, ...info }: CephCheckDefinition): Check {
  return defineCheck({
    ...info,
    area: 'ceph',
    command,
    needs: ['ceph'],
    uses: ['nodes'],
    judge: ({ ceph, nodes }) => {
      if (ceph === 'absent') return [];
      const node = cephNodeOf(ceph, nodes);
      return judge(ceph).map((finding) => ({ ...finding, ...onCephNode({ command, remark: info.remark, ...finding }, node) }));
    },
  });
}
