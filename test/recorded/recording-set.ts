import { existsSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { DemoRelease } from 'fake-proxmox/types.ts';
import { z } from 'zod';

/**
 * Responses (`data/*.jsonl.gz`) from the Proxmox VE test clusters that README.md describes. Every secret in them
 * was planted and grants no access; `canaries.ts` lists the first cluster's secrets.
 */

/**
 * Tokens for the first cluster, "homelab", where only pve1 responds.
 * - `full`: `root@pam!full`, every privilege.
 * - `readonly`: `mcp@pve!readonly`, PVEAuditor on `/`.
 * - `noacl`: `mcp@pve!noacl`, privilege-separated without any ACL entry.
 */
export const RECORDED_ROLES = ['full', 'readonly', 'noacl'] as const;

/**
 * Tokens for the second cluster, "basement", where pve1 and pve2 respond and pve3 is down.
 * - `admin`: `root@pam!admin`, every privilege.
 * - `audit`: `watch@pve!audit`, PVEAuditor on `/`.
 * - `saver`: `saver@pve!two`, PVEVMUser on guests 301 and 401, Datastore.Audit on one storage.
 */
export const BASEMENT_ROLES = ['admin', 'audit', 'saver'] as const;

/**
 * Tokens for the third cluster, "office": hv01 and hv02 respond, and the QDevice is dead. It runs 8.4.21, the others 9.2.11.
 * - `office-admin`: `root@pam!admin`, every privilege.
 * - `office-audit`: `monitor@pve!audit`, PVEAuditor on `/`.
 * - `office-pool`: `tyilmaz@pve!pool`, PVEAuditor on the pool `dev`.
 * - `office-two`: `brueckner@pve!two`, PVEVMUser on guests 502 and 503.
 */
const OFFICE_ROLES = ['office-admin', 'office-audit', 'office-pool', 'office-two'] as const;

/** The clusters that were recorded with one token, `mcp@pve!assistant`, and when. Clocks, uptimes and live HA heartbeats are moved to that time. */
const SITES = {
  shed: '2026-12-26T02:32Z',
  garage: '2026-12-27T09:35Z',
  barn: '2026-12-28T09:32Z',
  'barn-healthy': '2026-12-28T09:08Z',
  mill: '2026-12-29T05:48Z',
  'mill-healthy': '2026-12-29T05:23Z',
};

const isSite = (role: string): role is keyof typeof SITES => role in SITES;

export const ALL_ROLES = [...RECORDED_ROLES, ...BASEMENT_ROLES, ...OFFICE_ROLES, ...Object.keys(SITES).filter(isSite)] as const;

export type RecordedRole = (typeof ALL_ROLES)[number];

/** When each cluster was recorded, according to the node's clock (epoch seconds). Use this as `now` when calculating ages. */
export const RECORDED_AT = 1_796_025_021;
/** Its backups were made with earlier dates, so the VMs' creation times in the file are moved back by a year. */
export const BASEMENT_AT = Date.UTC(2026, 11, 17, 7, 26) / 1000;
/** Recording took three minutes. The nodes' clocks, uptimes and HA heartbeats in the files are moved to its end. */
export const OFFICE_AT = Date.UTC(2026, 11, 25, 18, 52) / 1000;

interface RecordedCluster {
  readonly release: DemoRelease;
  /** The time of the recording, in epoch seconds. */
  readonly at: number;
  /** The token that sees everything. */
  readonly admin: RecordedRole;
  /** The nodes whose API doesn't respond, even if they are still listed as online. */
  readonly silentNodes: readonly string[];
  /** The file with the responses that its tokens have in common. */
  readonly commonFile?: string;
}

export function clusterOf(role: RecordedRole): RecordedCluster {
  if (isSite(role)) return { release: '9.2.11', at: Date.parse(SITES[role]) / 1000, admin: role, silentNodes: [] };
  if (role.startsWith('office-'))
    return { release: '8.4', at: OFFICE_AT, admin: 'office-admin', silentNodes: [], commonFile: 'office' };
  if (BASEMENT_ROLES.some((name) => name === role))
    return { release: '9.2.11', at: BASEMENT_AT, admin: 'admin', silentNodes: ['pve3'], commonFile: 'basement' };
  return { release: '9.2.11', at: RECORDED_AT, admin: 'full', silentNodes: ['pve2', 'pve3'] };
}

export type QueryValues = Readonly<Record<string, string>>;

export interface Recording {
  /** Decoded path below `/api2/json`, e.g. `/nodes/pve1/status`. */
  readonly path: string;
  readonly params: QueryValues;
  readonly status: number;
  readonly reason: string;
  /** The parsed body; null if there was none, and text if it is streamed and may be unfinished. */
  readonly body: unknown;
}

const Line = z.strictObject({
  path: z.string(),
  /** Omitted if the request had no parameters. */
  params: z.record(z.string(), z.union([z.string(), z.number()]).transform(String)).default({}),
  status: z.number(),
  /** Omitted if the reason is `OK` or matches the first line of the message. */
  reason: z.string().optional(),
  body: z.union([
    z.null(),
    z.strictObject({ log: z.array(z.string()) }).transform(({ log }) => ({
      data: log.map((t, index) => ({ n: index + 1, t })),
      total: log.length,
    })),
    z.strictObject({ series: z.record(z.string(), z.unknown()) }).transform(({ series }) => ({ data: pointsOf(series) })),
    z.looseObject({ data: z.unknown(), message: z.string().optional() }),
  ]),
});

/** A series has one list of values per field, with `null` for a missing value, or a single value if it never changes. */
function pointsOf(series: Readonly<Record<string, unknown>>): Record<string, unknown>[] {
  return z
    .array(z.number())
    .parse(series.time)
    .map((_, index) => {
      const fields = Object.entries(series).map(([name, values]) => [name, Array.isArray(values) ? values[index] : values]);
      return Object.fromEntries(fields.filter(([, value]) => value !== null));
    });
}

export interface RecordingSet {
  readonly role: RecordedRole;
  readonly all: readonly Recording[];
  /** Finds the recording for a path and query. In "basement" and "office", a recorded 403 matches any query on that path. */
  find(path: string, params?: QueryValues): Recording | undefined;
}

const dataDirectory = new URL('./data/', import.meta.url);
const loaded = new Map<RecordedRole, RecordingSet>();

/**
 * Loads one token's recorded API responses. To keep the files small:
 * - `full` stores only what differs from `readonly`, and inherits its other responses except 403s
 * - "basement" and "office" have a separate file for responses common to all tokens, and store one 403 per path
 * - one-day metrics of "homelab" and "basement" keep only every fifth data point
 * - "office" stores logs as plain lines and metrics by field
 */
export function loadRecordings(role: RecordedRole): RecordingSet {
  const known = loaded.get(role);
  if (known) return known;
  const byKey = new Map<string, Recording>();
  if (role === 'full')
    for (const recording of loadRecordings('readonly').all)
      if (recording.status !== 403) byKey.set(keyOf(recording.path, recording.params), recording);
  const { commonFile } = clusterOf(role);
  const own = readLines(role);
  const ownByKey = new Map(own.map((r) => [keyOf(r.path, r.params), r]));
  const refusals = new Map(commonFile ? own.filter(({ status }) => status === 403).map((r) => [r.path, r]) : []);
  if (commonFile) for (const recording of readLines(commonFile)) byKey.set(keyOf(recording.path, recording.params), recording);
  for (const recording of own) byKey.set(keyOf(recording.path, recording.params), recording);
  // A token can always read its own permissions: only a request for another user's is refused.
  const refusalOf = (path: string, params: QueryValues) =>
    path === '/access/permissions' && params.userid === undefined ? undefined : refusals.get(path);
  const set: RecordingSet = {
    role,
    all: [...byKey.values()],
    find: (path, params = {}) => ownByKey.get(keyOf(path, params)) ?? refusalOf(path, params) ?? byKey.get(keyOf(path, params)),
  };
  loaded.set(role, set);
  return set;
}

const fileOf = (name: string): URL => new URL(`${name}.gz`, dataDirectory);

export const hasDataFile = (name: string): boolean => existsSync(fileOf(name));
export const readDataFile = (name: string): string => gunzipSync(readFileSync(fileOf(name))).toString();

function readLines(name: string): Recording[] {
  const lines = readDataFile(`${name}.jsonl`).split('\n');
  return lines.flatMap((text, index) => {
    if (text === '') return [];
    const parsed = Line.safeParse(JSON.parse(text));
    if (!parsed.success) throw new Error(`${name}.jsonl line ${index + 1}: ${parsed.error.message}`);
    const { path, params, status, reason, body } = parsed.data;
    const saidReason = reason ?? (status === 200 ? 'OK' : firstLineOf(body));
    return [{ path: decodeURIComponent(path), params, status, reason: saidReason, body }];
  });
}

function firstLineOf(body: object | null): string {
  return body && 'message' in body ? (String(body.message).split('\n')[0] ?? '') : '';
}

function keyOf(path: string, params: QueryValues): string {
  const query = Object.entries(params).sort(([a], [b]) => (a < b ? -1 : 1));
  return `${path}?${query.map(([name, value]) => `${name}=${value}`).join('&')}`;
}

const ListBody = z.object({ data: z.array(z.record(z.string(), z.unknown())) });
const ObjectBody = z.object({ data: z.record(z.string(), z.unknown()) });

/** Returns the rows of a recorded list, or undefined if `data` isn't an array of objects. */
export function rowsOf(recording: Recording | undefined): Record<string, unknown>[] | undefined {
  const parsed = ListBody.safeParse(recording?.body);
  return parsed.success ? parsed.data.data : undefined;
}

/** Returns a response's `data`, or undefined if it isn't a single object. */
export function objectOf(recording: Recording | undefined): Record<string, unknown> | undefined {
  const parsed = ObjectBody.safeParse(recording?.body);
  return parsed.success ? parsed.data.data : undefined;
}
