import { isAtLeast } from '../releases.ts';
import { DemoHttpError, type HandlerRequest, type HandlerTable } from '../types.ts';
import type { CephArea, CephOsd, CephPool, Row } from '../world/area-types.ts';
import type { DemoWorld } from '../world/types.ts';
import { directory, isPve9, logPage, missingLog, nodeOf, parameter } from './answers.ts';
import { COMMIT, ipOf, metadata, status, versionText } from './ceph-status.ts';

/** Throws the API's error if Ceph isn't installed or initialised. */
function required(ceph: CephArea): CephArea {
  if (ceph.state === 'absent') throw new DemoHttpError(500, 'binary not installed: /usr/bin/ceph-mon');
  if (ceph.state === 'bare') throw new DemoHttpError(500, 'pveceph configuration not initialized');
  return ceph;
}

/** Handlers for the cluster-level and node-level Ceph endpoints. Values that come straight from Ceph use JSON booleans. */
export function cephHandlers(world: DemoWorld): HandlerTable {
  const area = world.areas.ceph;
  const ready = () => required(area);
  /** Wraps a handler so that it runs only if the node exists and Ceph is set up. */
  const onNode =
    (answer: (ceph: CephArea, request: HandlerRequest) => unknown) =>
    (request: HandlerRequest): unknown => {
      nodeOf(world, request);
      return answer(ready(), request);
    };
  const configRaw = onNode((ceph) => ceph.conf);
  const configDb = onNode((ceph) => ceph.configDb);
  const poolList = onNode((ceph) => ceph.pools.map((pool) => poolRow(pool)));
  const poolStatus = onNode((ceph, request) => {
    const name = parameter(request, 'name');
    const pool = ceph.pools.find((candidate) => candidate.name === name);
    if (pool === undefined) throw new DemoHttpError(500, `mon_command failed - error parsing pool name`);
    return poolDetail(pool);
  });
  return {
    '/cluster/ceph': (request) =>
      directory('name', ['flags', 'metadata', ...(isAtLeast(request, '9.2.11') ? ['restart-bulk'] : []), 'status'])(request),
    '/cluster/ceph/status': () => status(world, ready()),
    '/cluster/ceph/metadata': ({ query }) => metadata(world, ready(), query['scope']),
    '/cluster/ceph/flags': () => ready().flags,
    '/cluster/ceph/flags/{flag}': (request) => {
      const name = parameter(request, 'flag');
      return ready().flags.find((flag) => flag.name === name)?.value ?? 0;
    },

    '/nodes/{node}/ceph': directory('name', [
      'cmd-safety',
      'cfg',
      'crush',
      'fs',
      'init',
      'log',
      'mds',
      'mgr',
      'mon',
      'osd',
      'pool',
      'restart',
      'rules',
      'start',
      'status',
      'stop',
    ]),
    '/nodes/{node}/ceph/status': onNode((ceph) => status(world, ceph)),
    '/nodes/{node}/ceph/cfg': (request) =>
      directory('name', request.release === '7.4' ? ['raw', 'db'] : ['raw', 'db', 'value'])(request),
    '/nodes/{node}/ceph/cfg/raw': configRaw,
    '/nodes/{node}/ceph/config': configRaw,
    '/nodes/{node}/ceph/cfg/db': configDb,
    '/nodes/{node}/ceph/configdb': configDb,
    '/nodes/{node}/ceph/cfg/value': onNode((ceph, request) => configValues(ceph, parameter(request, 'config-keys'))),
    '/nodes/{node}/ceph/crush': onNode((ceph) => crushMap(ceph)),
    '/nodes/{node}/ceph/rules': onNode(() => [{ name: 'replicated_rule' }, { name: 'nvme-only' }]),
    '/nodes/{node}/ceph/releases': onNode(() => [
      { available: 0, 'is-default': 0, release: 'reef', unsupported: 0, version: '18.2' },
      { available: 1, 'is-default': 1, release: 'squid', unsupported: 0, version: '19.2' },
      { available: 1, 'is-default': 0, release: 'tentacle', unsupported: 0, version: '20.2' },
    ]),
    '/nodes/{node}/ceph/cmd-safety': onNode((ceph, request) => {
      const { service, id } = request.query;
      const osd = service === 'osd' ? ceph.osds.find((candidate) => String(candidate.id) === id) : undefined;
      // With one OSD already down, stopping another leaves placement groups below their minimum size.
      if (osd?.up === true)
        return { safe: false, status: '41 PGs are already too degraded, would become too degraded or might become unavailable' };
      return { safe: true };
    }),
    '/nodes/{node}/ceph/log': (request) => {
      const { node } = nodeOf(world, request);
      const ceph = ready();
      return ceph.monitors.includes(node) ? logPage(ceph.log, request) : missingLog();
    },

    '/nodes/{node}/ceph/mon': onNode((ceph) =>
      ceph.monitors.map((name, rank) => ({
        addr: `${ipOf(world, name)}:6789/0`,
        host: name,
        name,
        quorum: 1,
        rank,
        state: 'running',
      })),
    ),
    '/nodes/{node}/ceph/mgr': onNode((ceph) =>
      ceph.monitors.map((name, index) => ({ host: name, name, state: index === 0 ? 'active' : 'standby' })),
    ),
    '/nodes/{node}/ceph/mds': onNode((ceph) =>
      ceph.monitors.map((name, index) => ({
        addr: `${ipOf(world, name)}:6800/1`,
        ...(index === 0 ? { fs_name: ceph.fileSystem } : {}),
        host: name,
        name,
        rank: index === 0 ? 0 : -1,
        standby_replay: false,
        state: index === 0 ? 'up:active' : 'up:standby',
      })),
    ),
    '/nodes/{node}/ceph/fs': onNode((ceph, request) => [
      {
        data_pool: 'cephfs_data',
        ...(isPve9(request) ? { data_pool_ids: [4], data_pools: ['cephfs_data'], metadata_pool_id: 3 } : {}),
        metadata_pool: 'cephfs_metadata',
        name: ceph.fileSystem,
      },
    ]),

    '/nodes/{node}/ceph/osd': onNode((ceph) => osdTree(ceph)),
    '/nodes/{node}/ceph/osd/{osdid}': directory('name', ['metadata', 'lv-info']),
    '/nodes/{node}/ceph/osd/{osdid}/metadata': onNode((ceph, request) => osdMetadata(world, osdOf(ceph, request))),
    '/nodes/{node}/ceph/osd/{osdid}/lv-info': onNode((ceph, request) => {
      const osd = osdOf(ceph, request);
      const { node } = nodeOf(world, request);
      if (osd.node !== node) {
        throw new DemoHttpError(
          500,
          `OSD '${osd.id}' not found in 'ceph-volume lvm list' on node '${node}'.\nMaybe it was created before LVM became the default?`,
        );
      }
      return {
        creation_time: '2025-03-02 10:11:12.000000000 +0100',
        lv_name: `osd-block-${osd.id}`,
        lv_path: `/dev/ceph-vg${osd.id}/osd-block-${osd.id}`,
        lv_size: osd.total,
        lv_uuid: `demoLV-${osd.id}`,
        vg_name: `ceph-vg${osd.id}`,
      };
    }),

    '/nodes/{node}/ceph/pool': poolList,
    '/nodes/{node}/ceph/pools': poolList,
    '/nodes/{node}/ceph/pool/{name}': (request) =>
      world.release === '7.4' ? poolStatus(request) : directory('name', ['status'])(request),
    '/nodes/{node}/ceph/pools/{name}': poolStatus,
    '/nodes/{node}/ceph/pool/{name}/status': poolStatus,
  };
}

function osdOf(ceph: CephArea, request: HandlerRequest): CephOsd {
  const id = parameter(request, 'osdid');
  const found = ceph.osds.find((osd) => String(osd.id) === id);
  if (found === undefined) throw new DemoHttpError(500, `OSD '${id}' does not exists on host '${parameter(request, 'node')}'`);
  return found;
}

function osdTree(ceph: CephArea): Row {
  const leaf = (osd: CephOsd): Row => ({
    // An OSD that is down keeps its last figures until it is marked out. Then its size is a placeholder.
    ...(osd.up || osd.in
      ? { bytes_used: osd.used, percent_used: (osd.used / osd.total) * 100, total_space: osd.total }
      : { bytes_used: 0, percent_used: 0, total_space: 1024 }),
    apply_latency_ms: osd.up ? 2 + osd.id : 0,
    ceph_version: versionText(osd.version),
    ceph_version_short: osd.version,
    commit_latency_ms: osd.up ? 2 + osd.id : 0,
    osdtype: 'bluestore',
    crush_weight: 1.7465,
    device_class: osd.deviceClass,
    id: String(osd.id),
    in: osd.in ? 1 : 0,
    leaf: 1,
    name: `osd.${osd.id}`,
    pgs: osd.pgs,
    reweight: osd.in ? 1 : 0,
    status: osd.up ? 'up' : 'down',
    type: 'osd',
  });
  const hosts = [...new Set(ceph.osds.map((osd) => osd.node))];
  return {
    flags: `sortbitwise,recovery_deletes,purged_snapdirs${ceph.flags
      .filter((flag) => flag.value === 1)
      .map((flag) => `,${flag.name}`)
      .join('')}`,
    root: {
      children: [
        {
          children: hosts.map((host, index) => ({
            children: ceph.osds.filter((osd) => osd.node === host).map(leaf),
            id: String(-3 - index * 2),
            leaf: 0,
            name: host,
            type: 'host',
            version: index === 0 ? '19.2.3' : '19.2.2',
          })),
          id: '-1',
          leaf: 0,
          name: 'default',
          type: 'root',
        },
      ],
      leaf: 0,
    },
  };
}

function osdMetadata(world: DemoWorld, osd: CephOsd): Row {
  const ip = ipOf(world, osd.node);
  return {
    devices: [
      {
        dev_node: `/dev/dm-${osd.id}`,
        device: 'block',
        physical_device: `nvme${osd.id}n1`,
        size: osd.total,
        support_discard: true,
        type: 'ssd',
      },
    ],
    osd: {
      back_addr: `${ip.replace(/^10\.20\./, '10.21.')}:68${10 + osd.id}/1`,
      encrypted: 0,
      front_addr: `${ip}:68${20 + osd.id}/1`,
      hb_back_addr: null,
      hb_front_addr: null,
      hostname: osd.node,
      id: osd.id,
      mem_usage: osd.up ? 4_102_029_312 : 0,
      osd_data: `/var/lib/ceph/osd/ceph-${osd.id}`,
      osd_objectstore: 'bluestore',
      version: `${osd.version} (${COMMIT}) squid (stable)`,
    },
  };
}

function poolRow(pool: CephPool): Row {
  return {
    application_metadata: {
      [pool.application]: pool.application === 'cephfs' ? { [pool.name.replace('cephfs_', '')]: 'cephfs' } : {},
    },
    autoscale_status: { pg_num_final: pool.pgNumFinal, pool_id: pool.id, pool_name: pool.name, target_bytes: 0, target_ratio: 0 },
    bytes_used: pool.used,
    crush_rule: 0,
    crush_rule_name: 'replicated_rule',
    min_size: pool.minSize,
    percent_used: pool.usedFraction,
    pg_autoscale_mode: pool.name === 'vm-pool' ? 'warn' : 'on',
    pg_num: pool.pgNum,
    pg_num_final: pool.pgNumFinal,
    pg_num_min: null,
    pool: pool.id,
    pool_name: pool.name,
    size: pool.size,
    target_size: null,
    target_size_ratio: null,
    type: 'replicated',
  };
}

function poolDetail(pool: CephPool): Row {
  return {
    crush_rule: 'replicated_rule',
    fast_read: false,
    hashpspool: true,
    id: pool.id,
    min_size: pool.minSize,
    name: pool.name,
    'nodeep-scrub': false,
    nodelete: false,
    nopgchange: false,
    noscrub: false,
    nosizechange: false,
    pg_autoscale_mode: pool.name === 'vm-pool' ? 'warn' : 'on',
    pg_num: pool.pgNum,
    pg_num_min: null,
    pgp_num: pool.pgNum,
    size: pool.size,
    target_size: null,
    target_size_ratio: null,
    use_gmt_hitset: true,
    write_fadvise_dontneed: false,
  };
}

/** Values from ceph.conf and the configuration database; `keys` has `section:key` pairs, separated by `;`, `,` or spaces. */
function configValues(ceph: CephArea, keys: string): Record<string, Record<string, string>> {
  const values: Record<string, Record<string, string>> = {};
  for (const pair of keys.split(/[;,\s]+/)) {
    const [section = '', key = ''] = pair.split(':');
    const found =
      ceph.configDb.find((row) => row.section === section && row.name === key)?.value ?? confValue(ceph.conf, section, key);
    if (found !== undefined) values[section] = { ...values[section], [key]: String(found) };
  }
  return values;
}

function confValue(conf: string, section: string, key: string): string | undefined {
  let current = '';
  for (const line of conf.split('\n')) {
    const heading = /^\[(.+)\]$/.exec(line)?.[1];
    if (heading !== undefined) current = heading;
    const match = /^\s*([^=]+?)\s*=\s*(.*)$/.exec(line);
    if (match !== null && current === section && match[1] === key) return match[2];
  }
  return undefined;
}

function crushMap(ceph: CephArea): string {
  const devices = ceph.osds.map((osd) => `device ${osd.id} osd.${osd.id} class ${osd.deviceClass}`);
  const hosts = [...new Set(ceph.osds.map((osd) => osd.node))];
  const block = (head: string, lines: readonly string[]) => [`${head} {`, ...lines.map((line) => `\t${line}`), '}'].join('\n');
  const itemsOf = (host: string) =>
    ceph.osds.filter((osd) => osd.node === host).map((osd) => `item osd.${osd.id} weight 1.74650`);
  const rule = (name: string, take: string) =>
    block(`rule ${name}`, ['type replicated', `step take ${take}`, 'step chooseleaf firstn 0 type host', 'step emit']);
  const hostItems = hosts.map((host) => `item ${host} weight 3.49300`);
  const buckets = [...hosts.map((host) => block(`host ${host}`, itemsOf(host))), block('root default', hostItems)];
  const rules = [rule('replicated_rule', 'default'), rule('nvme-only', 'default class nvme')];
  return ['# begin crush map', ...devices, '', ...buckets, '', ...rules, '', '# end crush map', ''].join('\n');
}
