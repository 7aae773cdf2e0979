import { attempt } from '../../api/attempt.ts';
import { boolOf, byText, listOf, numberOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { gather, mergeGaps, type Reading } from '../../api/reading.ts';
import { cleanText } from '../../redact/plain-text.ts';
import type { Call } from '../api/call.ts';
import { type CephDaemon, parseCephDaemons, shortText } from '../ceph-map/parse-ceph.ts';
import { type CephReading, firstWithCeph } from './read-ceph.ts';

/** Reads all daemons except OSDs. Source: GET /nodes/{node}/ceph/mon, /mgr, /mds. */
export function readCephDaemons(call: Call, nodes: readonly string[]): Promise<CephReading<readonly CephDaemon[]>> {
  return firstWithCeph(call, nodes, async (node) => {
    const [mon, mgr, mds] = await Promise.all([
      call.get('/nodes/{node}/ceph/mon', { node }),
      call.get('/nodes/{node}/ceph/mgr', { node }),
      call.get('/nodes/{node}/ceph/mds', { node }),
    ]);
    return [...parseCephDaemons('mon', mon.data), ...parseCephDaemons('mgr', mgr.data), ...parseCephDaemons('mds', mds.data)];
  });
}

export type CephFileSystem = Readonly<ReturnType<typeof parseCephFileSystems>[number]>;

/** Source: GET /nodes/{node}/ceph/fs. */
export function readCephFileSystems(call: Call, nodes: readonly string[]): Promise<CephReading<readonly CephFileSystem[]>> {
  return firstWithCeph(call, nodes, async (node) =>
    parseCephFileSystems((await call.get('/nodes/{node}/ceph/fs', { node })).data),
  );
}

/** Releases up to 8.x report one data pool; later releases report a list. */
export function parseCephFileSystems(data: unknown) {
  return listOf(data, 'Ceph file systems')
    .flatMap((row) => {
      const name = shortText(row['name']);
      if (name === undefined) return [];
      const dataPools: readonly unknown[] = Array.isArray(row['data_pools']) ? row['data_pools'] : [row['data_pool']];
      return [
        { name, metadataPool: shortText(row['metadata_pool']), dataPools: dataPools.flatMap((pool) => shortText(pool) ?? []) },
      ];
    })
    .sort((a, b) => byText(a.name, b.name));
}

/** Reads the CRUSH rule names. Source: GET /nodes/{node}/ceph/rules. */
export function readCephRules(call: Call, nodes: readonly string[]): Promise<CephReading<readonly string[]>> {
  return firstWithCeph(call, nodes, async (node) =>
    listOf((await call.get('/nodes/{node}/ceph/rules', { node })).data, 'CRUSH rules')
      .flatMap((row) => shortText(row['name']) ?? [])
      .sort(byText),
  );
}

/** Reads the CRUSH map in `crushtool` text format. Source: GET /nodes/{node}/ceph/crush. */
export function readCephCrush(call: Call, nodes: readonly string[]): Promise<CephReading<string>> {
  return firstWithCeph(call, nodes, async (node) => textOf((await call.get('/nodes/{node}/ceph/crush', { node })).data) ?? '');
}

/** A setting in the monitors' database, as shown by `ceph config dump`. */
type CephSetting = Readonly<ReturnType<typeof parseCephSettings>[number]>;

export interface CephConfig {
  /** The contents of ceph.conf, with secrets redacted. */
  readonly file: string | undefined;
  readonly settings: readonly CephSetting[] | undefined;
}

/** Source: GET /nodes/{node}/ceph/cfg/raw, /cfg/db. */
export function readCephConfig(call: Call, nodes: readonly string[]): Promise<CephReading<Reading<CephConfig>>> {
  return firstWithCeph(call, nodes, async (node) => {
    // The Ceph configuration database can only be read on nodes with Ceph. On other nodes this request fails, and the next node is
    // tried.
    const settings = parseCephSettings((await call.get('/nodes/{node}/ceph/cfg/db', { node })).data);
    const file = await attempt({ node }, async () => textOf((await call.get('/nodes/{node}/ceph/cfg/raw', { node })).data));
    return { data: { file: file.data, settings }, ...mergeGaps(file) };
  });
}

export function parseCephSettings(data: unknown) {
  return listOf(data, 'Ceph settings')
    .flatMap((row) => {
      const name = shortText(row['name']);
      if (name === undefined) return [];
      const value = textOf(row['value']);
      return [
        {
          section: shortText(row['section']) ?? 'global',
          name,
          value: value && cleanText(value),
          /** Restricts the setting to matching daemons, e.g. `class:ssd` or `host:a`. */
          mask: shortText(row['mask']),
        },
      ];
    })
    .sort((a, b) => byText(a.section, b.section) || byText(a.name, b.name) || byText(a.mask ?? '', b.mask ?? ''));
}

export type CephOsdDetail = Readonly<ReturnType<typeof parseCephOsdDetail>>;

/**
 * Reads an OSD's device and daemon details from its host.
 *
 * Source: GET /nodes/{node}/ceph/osd/{osdid}/metadata, /lv-info (Sys.Audit on /).
 */
export async function readCephOsdDetail(call: Call, node: string, osdid: number): Promise<Reading<CephOsdDetail>> {
  const { data, ...gaps } = await gather({
    metadata: attempt({ node }, async () => (await call.get('/nodes/{node}/ceph/osd/{osdid}/metadata', { node, osdid })).data),
    volume: attempt({ node }, async () => (await call.get('/nodes/{node}/ceph/osd/{osdid}/lv-info', { node, osdid })).data),
  });
  return { data: parseCephOsdDetail(data.metadata, data.volume), ...gaps };
}

export function parseCephOsdDetail(metadata: unknown, volume: unknown) {
  const osd = rawOf(rawOf(metadata)['osd']);
  const lv = rawOf(volume);
  const memory = numberOf(osd['mem_usage']);
  const path = [shortText(lv['vg_name']), shortText(lv['lv_name'])].filter((part) => part !== undefined).join('/');
  return {
    /** The OSD's devices, e.g. `block on nvme0n1 (ssd)`. */
    devices: rowsOf(rawOf(metadata)['devices']).map((row) => {
      const type = shortText(row['type']);
      const physicalDevice = shortText(row['physical_device']) ?? shortText(row['dev_node']) ?? 'unknown';
      return `${shortText(row['device']) ?? 'device'} on ${physicalDevice}${type === undefined ? '' : ` (${type})`}`;
    }),
    store: shortText(osd['osd_objectstore']),
    encrypted: boolOf(osd['encrypted']),
    /** Memory usage in bytes; undefined while the OSD is down. */
    memory: memory === 0 ? undefined : memory,
    front: shortText(osd['front_addr']),
    back: shortText(osd['back_addr']),
    version: shortText(osd['version'])?.split(' ')[0],
    /** The OSD's LVM logical volume, in the form `vg/lv`. */
    volume: path === '' ? undefined : path,
    /** Creation time, in epoch seconds. */
    created: creationTime(lv['creation_time']),
  };
}

/** Converts an LVM timestamp, such as `2025-03-02 10:11:12.000000000 +0100`, to epoch seconds. */
function creationTime(value: unknown): number | undefined {
  const match = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)\S* ([+-]\d\d):?(\d\d)$/.exec(textOf(value) ?? '');
  const ms = match === null ? Number.NaN : Date.parse(`${match[1]}T${match[2]}${match[3]}:${match[4]}`);
  return Number.isNaN(ms) ? undefined : ms / 1000;
}
