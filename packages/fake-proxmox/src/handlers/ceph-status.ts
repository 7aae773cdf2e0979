import type { CephArea, Row } from '../world/area-types.ts';
import type { DemoWorld } from '../world/types.ts';

export const COMMIT = 'c92aebb279828e9c3c1f5d24613efca272649e62';

export function versionText(version: string): string {
  return `ceph version ${version} (${COMMIT}) squid (stable)`;
}

export function ipOf(world: DemoWorld, node: string): string {
  return world.nodes.find((candidate) => candidate.node === node)?.ip ?? '127.0.0.1';
}

export function status(world: DemoWorld, ceph: CephArea): Row {
  // An OSD that is marked out raises no health check.
  const down = ceph.osds.filter((osd) => !osd.up && osd.in);
  const total = ceph.osds.reduce((sum, osd) => sum + osd.total, 0);
  const used = ceph.osds.reduce((sum, osd) => sum + osd.used, 0);
  const groups = ceph.pools.reduce((sum, pool) => sum + pool.pgNum, 0);
  const degraded = down.length === 0 ? 0 : 41;
  const check = (count: number, message: string, details: string[]): Row => ({
    detail: details.map((detail) => ({ message: detail })),
    muted: false,
    severity: 'HEALTH_WARN',
    summary: { count, message },
  });
  const checks = {
    ...(down.length === 0
      ? {}
      : {
          OSD_DOWN: check(
            down.length,
            `${down.length} osds down`,
            down.map((osd) => `osd.${osd.id} (root=default,host=${osd.node}) is down`),
          ),
          PG_DEGRADED: check(
            degraded,
            `Degraded data redundancy: 18231/164079 objects degraded (11.111%), ${degraded} pgs degraded`,
            Array.from(
              { length: degraded },
              (_, n) => `pg 2.${n.toString(16)} is active+undersized+degraded, acting [${n % 2},2]`,
            ),
          ),
        }),
    ...(ceph.flags.some((flag) => flag.value === 1) ? { OSDMAP_FLAGS: check(1, 'noscrub flag(s) set', []) } : {}),
  };
  return {
    election_epoch: 38,
    fsid: ceph.fsid,
    fsmap: {
      by_rank: [{ filesystem_id: 1, gid: 24_117, name: ceph.monitors[0], rank: 0, status: 'up:active' }],
      epoch: 19,
      id: 1,
      in: 1,
      max: 1,
      up: 1,
      'up:standby': ceph.monitors.length - 1,
    },
    health: { checks, mutes: [], status: Object.keys(checks).length === 0 ? 'HEALTH_OK' : 'HEALTH_WARN' },
    mgrmap: { available: true, modules: ['dashboard', 'restful'], num_standbys: ceph.monitors.length - 1, services: {} },
    monmap: {
      epoch: 3,
      min_mon_release_name: 'squid',
      mons: ceph.monitors.map((name, rank) => {
        const addr = `${ipOf(world, name)}:6789/0`;
        return { addr, name, public_addr: addr, rank };
      }),
      num_mons: ceph.monitors.length,
    },
    osdmap: {
      epoch: 1_204,
      num_in_osds: ceph.osds.filter((osd) => osd.in).length,
      num_osds: ceph.osds.length,
      num_remapped_pgs: 0,
      num_up_osds: ceph.osds.filter((osd) => osd.up).length,
      osd_in_since: Math.floor(world.now / 1000) - 120 * 86_400,
      osd_up_since: Math.floor(world.now / 1000) - 1_800,
    },
    pgmap: {
      bytes_avail: total - used,
      bytes_total: total,
      bytes_used: used,
      data_bytes: Math.round(used / 3),
      ...(degraded > 0 ? { degraded_objects: 18_231, degraded_ratio: 0.111_111, degraded_total: 164_079 } : {}),
      num_objects: 54_693,
      num_pgs: groups,
      num_pools: ceph.pools.length,
      pgs_by_state: [
        { count: groups - degraded, state_name: 'active+clean' },
        ...(degraded > 0 ? [{ count: degraded, state_name: 'active+undersized+degraded' }] : []),
      ],
      read_bytes_sec: 18_432_000,
      read_op_per_sec: 412,
      write_bytes_sec: 7_340_032,
      write_op_per_sec: 233,
    },
    progress_events: {},
    quorum: ceph.monitors.map((_, rank) => rank),
    quorum_age: 312_000,
    quorum_names: ceph.monitors,
    servicemap: { epoch: 11, modified: new Date(world.now - 86_400_000).toISOString().replace('Z', '000+0000'), services: {} },
  };
}

/** With `scope=versions`, it has only the nodes. */
export function metadata(world: DemoWorld, ceph: CephArea, scope: string | undefined): Row {
  const daemon = (name: string, extra: Row) => ({
    ceph_version: versionText('19.2.3'),
    ceph_version_short: '19.2.3',
    hostname: name,
    mem_total_kb: String(Math.round((world.nodes.find((node) => node.node === name)?.maxmem ?? 0) / 1024)),
    name,
    ...extra,
  });
  const daemons = (extra: (ip: string) => Row) =>
    Object.fromEntries(ceph.monitors.map((name) => [`${name}@${name}`, daemon(name, extra(ipOf(world, name)))]));
  const all = {
    mds: daemons((ip) => ({ addr: `${ip}:6800/1` })),
    mgr: daemons((ip) => ({ addr: ip })),
    mon: daemons((ip) => ({ addrs: `[v2:${ip}:3300/0,v1:${ip}:6789/0]`, ceph_release: 'squid' })),
    node: Object.fromEntries(
      ceph.monitors.map((name, index) => {
        const version = index === 0 ? '19.2.3' : '19.2.2';
        return [name, { buildcommit: COMMIT, version: { parts: version.split('.'), str: version } }];
      }),
    ),
    // The monitors keep the metadata of an OSD that is down.
    osd: ceph.osds.map((osd) => ({
      back_addr: `${ipOf(world, osd.node).replace(/^10\.20\./, '10.21.')}:68${10 + osd.id}/1`,
      bluestore_bdev_devices: `nvme${osd.id}n1`,
      bluestore_bdev_size: String(osd.total),
      bluestore_bdev_type: 'ssd',
      ceph_version: versionText(osd.version),
      ceph_version_short: osd.version,
      front_addr: `${ipOf(world, osd.node)}:68${20 + osd.id}/1`,
      hostname: osd.node,
      id: osd.id,
      osd_objectstore: 'bluestore',
      pid: '0',
    })),
  };
  return scope === 'versions' ? { node: all.node } : all;
}
