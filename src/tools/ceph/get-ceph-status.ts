import { z } from 'zod';
import { bool, bytes, int, list, percent, prose, rate, record, table, text, whole } from '../../answer/spec.ts';
import {
  attempt,
  capGaps,
  errorOf,
  gather,
  mergeGaps,
  NOT_ASKED,
  optional,
  type Reading,
  unreadGaps,
  withGaps,
} from '../../api/reading.ts';
import { scrubbingNodes, skewedNodes, stepFor } from '../../health/ceph/ceph-health.ts';
import { type CephInUse, whatWasLogged } from '../../health/ceph/ceph-parts.ts';
import { pickedText, readLinesAbout } from '../../models/related-lines/read-lines-about.ts';
import { keepSilence } from '../../models/storage/ceph-storages.ts';
import type { Call } from '../../pve/api/call.ts';
import {
  type CephReading,
  CephSilent,
  likelyNodes,
  readCephFlags,
  readCephStatus,
  readCephVersions,
} from '../../pve/ceph/read-ceph.ts';
import {
  readCephConfig,
  readCephCrush,
  readCephDaemons,
  readCephFileSystems,
  readCephRules,
} from '../../pve/ceph/read-ceph-details.ts';
import { readCephMap } from '../../pve/ceph/read-ceph-map.ts';
import type { CephMap } from '../../pve/ceph-map/ceph-map.ts';
import type { CephCheck, CephStatus, CephVersion } from '../../pve/ceph-map/parse-ceph.ts';
import { type Inventory, isOnline, offlineGaps, onlineNodes, readInventory } from '../../pve/inventory/read-inventory.ts';
import { idleTimeService, readServices } from '../../pve/inventory/read-services.ts';
import { serviceStep, withJournal } from '../../pve/inventory/steps.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { absentAnswer } from './absent-answer.ts';
import { type DeadDaemon, readLastErrors } from './ceph-lines.ts';
import { deadDaemons, osdsByNode, poolRows, readPoolUsers, roomNotes } from './ceph-pools.ts';
import { adviceRows, cephHeadline, problemsOf } from './ceph-problems.ts';

const SECTIONS = ['pools', 'versions', 'daemons', 'filesystems', 'rules', 'config', 'crush'] as const;
type Section = (typeof SECTIONS)[number];
/** Sections that are read by default, in addition to the health status. */
const DEFAULT_SECTIONS: readonly Section[] = ['pools', 'versions'];

const MAX_STEPS = 2;

export const getCephStatus = defineTool({
  name: 'get_ceph_status',
  title: 'Ceph status',
  toolset: 'ceph',
  description:
    'Is Ceph healthy? Why does it report HEALTH_WARN? Monitors, OSDs up and in, placement groups, pools, usage and flags.',
  searchHint: 'health healthy pg placement groups monitors pools warning usage rebalance',
  params: { sections: z.array(z.enum(SECTIONS)).min(1).optional() },
  output: {
    ceph: record({
      health: text(),
      monitors: text(),
      managers: text(),
      mds: text(),
      osds: text(),
      pgs: text('placement groups by state'),
      degraded: percent('share of all object copies'),
      misplaced: percent('share of all object copies'),
      used: bytes(),
      size: bytes(),
      full: percent(),
      objects: int(),
      reading: rate(),
      writing: rate(),
      read_ops: int('per second'),
      write_ops: int('per second'),
      recovering: rate(),
      flags: list('set'),
      fsid: text(),
      osds_by_node: list(),
    }),
    checks: table({ check: text(), severity: text(), summary: text(), details: list() }),
    advice: table({
      about: list('codes or flags'),
      why: text('what it means for the data'),
      command: whole(text('for a person to run; it only looks')),
      remark: whole(text('what to do')),
      change: whole(text('commands that change something, after their risk')),
    }),
    pools: table({
      pool: text(),
      used: bytes(),
      full: percent('share of its capacity in use'),
      copies: text('size and min_size'),
      pgs: int(),
      pgs_optimal: int('recommended by the autoscaler, if different'),
      autoscale: text(),
      rule: text(),
      application: list(),
      problem: text(),
      id: int('begins the ids of its PGs'),
      free: bytes('until its fullest OSD stops all writes'),
      storages: list(),
      guests: text('only for a pool with a problem'),
    }),
    versions: table({ kind: text(), version: text(), count: int(), where: list() }),
    daemons: table({
      kind: text('mon, mgr or mds'),
      name: text(),
      host: text(),
      address: text(),
      state: text(),
      in_quorum: bool('monitors only'),
      filesystem: text(),
    }),
    filesystems: table({ name: text(), metadata_pool: text(), data_pools: list() }),
    placement: record({ rules: list() }),
    settings: table({ section: text(), name: text(), value: text(), mask: text() }, "in the monitors' database"),
    config: prose('ceph.conf'),
    crush: prose('placement map'),
    journal: prose('last errors of the daemons that are down'),
  },
  async run(args, call) {
    const wants = (section: Section): boolean => (args.sections ?? DEFAULT_SECTIONS).includes(section);
    const inventory = await readInventory(call);
    const [status, flags] = await Promise.all([
      attempt({}, () => readCephStatus(call, onlineNodes(inventory)).catch(keepSilence)),
      optional(() => readCephFlags(call)),
    ]);
    if (status.data instanceof CephSilent) return monitorsDownAnswer(call, status.data, inventory);
    if (status.data?.state === 'absent') return absentAnswer(status.data, inventory);
    const versions = wants('versions') ? await optional(() => readCephVersions(call)) : NOT_ASKED;
    const data = status.data?.data;
    const [problem] = status.problems;
    // If nothing could be read, this must be an error: an empty answer would look as if all were well.
    if (data === undefined && flags.data === undefined && versions.data === undefined && problem !== undefined)
      throw errorOf(problem, 'Ceph status');
    const nodes = likelyNodes(data?.monitors ?? [], inventory);
    const read = <T>(section: Section, reader: (c: Call, n: readonly string[]) => Promise<CephReading<T>>) =>
      wants(section) ? readSection(section, () => reader(call, nodes)) : NOT_ASKED;
    const { data: parts, ...gaps } = await gather({
      map: data !== undefined && wants('pools') ? readCephMap(call, inventory, data, true) : NOT_ASKED,
      daemons: read('daemons', readCephDaemons),
      fileSystems: read('filesystems', readCephFileSystems),
      rules: read('rules', readCephRules),
      config: read('config', readCephConfig),
      crush: read('crush', readCephCrush),
    });
    const { map, daemons, fileSystems, rules, config, crush } = parts;
    const known = data && { status: data, ...map, nodes: inventory.nodes };
    const dead = known === undefined ? [] : deadDaemons(known, inventory);
    const problems = known === undefined ? [] : problemsOf(known, flags.data);
    const [users, errors, badCopies, clock] = await Promise.all([
      map === undefined ? NOT_ASKED : readPoolUsers(call, inventory, map),
      readLastErrors(call, dead),
      readLinesAbout(call, known === undefined ? [] : scrubbingNodes(known), { names: ['shard'] }),
      known === undefined ? NOT_ASKED : readClockNotes(call, known),
    ]);
    const pools = map && poolRows(map, users.data);
    return {
      ...(known === undefined ? { headline: "Ceph's health couldn't be read." } : cephHeadline(known, problems, inventory)),
      sections: {
        ceph: data === undefined ? { flags: flags.data } : { ...cephRecord(data, flags.data), osds_by_node: osdsByNode(map) },
        checks: data === undefined || data.checks.length === 0 ? undefined : data.checks.map(checkRow),
        advice: known && adviceRows(known, problems, inventory),
        pools,
        versions: versions.data === undefined || versions.data.length === 0 ? undefined : versions.data.map(versionRow),
        daemons: daemons?.map((d) => ({
          ...d,
          in_quorum: d.inQuorum,
          filesystem: d.fileSystem,
        })),
        filesystems: fileSystems?.map((f) => ({ name: f.name, metadata_pool: f.metadataPool, data_pools: f.dataPools })),
        placement: rules === undefined ? undefined : { rules },
        settings: config?.data.settings,
        config: config?.data.file,
        crush,
        journal: pickedText([...errors.data, ...badCopies.data], call.now()),
      },
      gaps: mergeGaps(status, flags, versions, gaps, users, errors, badCopies, clock, ...(config === undefined ? [] : [config])),
      incidentalGaps: mergeGaps(badCopies, clock),
      notes: [...(status.data?.notes ?? []), ...(clock.data ?? []), ...mixedVersionNotes(versions.data ?? []), ...roomNotes(map)],
      next: known === undefined ? [] : nextSteps(known, dead),
    };
  },
});

/** Ceph says whose clock is off, but not why. */
async function readClockNotes(call: Call, map: CephInUse): Promise<Reading<readonly string[] | undefined>> {
  const [node] = map.status.checks.flatMap((check) => skewedNodes(map, check));
  if (node === undefined) return NOT_ASKED;
  return attempt({ node }, async () => {
    const idle = idleTimeService(await readServices(call, node));
    return idle === undefined ? [] : [`The time service ${idle.service} isn't running on ${node}.`];
  });
}

async function monitorsDownAnswer(call: Call, { message, monitors }: CephSilent, inventory: Inventory) {
  const daemons = monitors.map(({ kind, name, host = name }) => ({ kind, name, node: host }));
  const reachable = daemons.filter(({ node }) => isOnline(inventory.nodes, node));
  const errors = await readLastErrors(call, reachable);
  return {
    headline: `${message} Guests on it hang.`,
    sections: { daemons: monitors, journal: pickedText(errors.data, call.now()) },
    gaps: mergeGaps(
      errors,
      offlineGaps(inventory),
      unreadGaps(true, "Ceph's health, pools and OSDs can't be read without the monitors"),
    ),
    next: [whatWasLogged({}, 'mon')],
  };
}

/**
 * Reads one section of the answer. Ceph is known to be in use, so if no node returns the data, it is reported as missing rather
 * than empty.
 */
async function readSection<T>(section: Section, read: () => Promise<CephReading<T>>): Promise<Reading<T | undefined>> {
  const { data, ...gaps } = await optional(read);
  const unread = capGaps(data?.state === 'absent', 'Ceph', `${section} not read, because none of the nodes checked has Ceph`);
  return withGaps(data?.state === 'present' ? data.data : undefined, gaps, unread);
}

/** Ceph's checks say what is wrong, and the journals of its nodes say why. */
function nextSteps(map: CephInUse, dead: readonly DeadDaemon[]): readonly Words[] {
  const { checks, osds, osdsUp = osds } = map.status;
  const unmutedChecks = checks.filter(({ muted }) => !muted);
  if (osdsUp === osds && unmutedChecks.length + dead.length === 0) return [];
  const specificSteps = [
    ...dead.map(({ kind, name, node }) => serviceStep(node, `ceph-${kind}@${name}`)),
    ...unmutedChecks.flatMap((check) => stepFor(map, check) ?? []),
  ];
  return [
    ...[...groupBy(specificSteps, String).values()].slice(0, MAX_STEPS).map(([step]) => step),
    ...(osdsUp === osds || map.osds ? [] : [suggestCall('list_ceph_osds', 'shows which OSDs are down, and on which nodes.')]),
    withJournal(
      undefined,
      suggestCall('get_incident_timeline', "since=24h shows what Ceph's daemons, the disks and the network logged."),
    ),
  ];
}

function checkRow(check: CephCheck) {
  return {
    ...check,
    severity: check.muted ? `${shortHealth(check.severity)} (muted)` : shortHealth(check.severity),
    details: nonEmpty(check.details),
  };
}

function shortHealth(health: string): string {
  return health.replace(/^HEALTH_/, '').toLowerCase();
}

function cephRecord(status: CephStatus, flags: readonly string[] | undefined) {
  const outOfQuorum = status.monitors.filter((monitor) => !status.inQuorum.includes(monitor));
  return {
    ...status,
    monitors:
      status.monitors.length === 0
        ? undefined
        : `${status.inQuorum.length} of ${status.monitors.length} in quorum (${status.inQuorum.join(', ')})${outOfQuorum.length === 0 ? '' : `; OUT: ${outOfQuorum.join(', ')}`}`,
    managers: managerText(status),
    mds: metadataServers(status),
    osds: status.osds === undefined ? undefined : `${status.osds} (${status.osdsUp ?? '?'} up, ${status.osdsIn ?? '?'} in)`,
    pgs:
      status.groups === undefined
        ? undefined
        : `${status.groups} (${status.groupStates.map((group) => `${group.count} ${group.state}`).join(', ')})`,
    size: status.total,
    full: status.used === undefined || !status.total ? undefined : status.used / status.total,
    reading: status.readRate,
    writing: status.writeRate,
    read_ops: status.readOps,
    write_ops: status.writeOps,
    recovering: status.recoveryRate,
    flags,
  };
}

function managerText(status: CephStatus): string | undefined {
  if (status.managerAvailable === undefined && status.activeManager === undefined) return undefined;
  const active = status.managerAvailable === false ? 'NONE active' : `${status.activeManager ?? 1} active`;
  return `${active}, ${status.standbyManagers ?? 0} standby`;
}

function versionRow(entry: CephVersion) {
  return { ...entry, where: entry.who, count: entry.who.length };
}

function mixedVersionNotes(versions: readonly CephVersion[]): string[] {
  const running = new Set(versions.filter((entry) => entry.kind !== 'node').map((entry) => entry.version));
  return running.size > 1
    ? [`The daemons are running ${running.size} different versions: ${[...running].sort().join(', ')}.`]
    : [];
}

function metadataServers({ mdsActive = [], mdsMax, mdsStandby = 0 }: CephMap['status']): string | undefined {
  if (mdsMax === undefined && mdsActive.length === 0) return undefined;
  return `${mdsActive.length}${mdsMax === undefined ? '' : ` of ${mdsMax}`} active, ${mdsStandby} standby`;
}
