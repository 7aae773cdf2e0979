import { isAtLeast } from '../releases.ts';
import { DemoHttpError, type HandlerRequest } from '../types.ts';
import { digestOf } from '../world/digests.ts';
import type { ConfigValue, DemoGuest, DemoSnapshot, GuestConfig, PendingChange } from '../world/types.ts';
import { isSet, requirePrivilege } from './answers.ts';
import { unordered } from './guest-lookup.ts';
import type { Row } from './resource-rows.ts';

/** The API's placeholder for a cloud-init password. */
export const MASK = '**********';

export type Config = Record<string, ConfigValue>;

/** Maps a configuration value to what the API shows; returning undefined omits the key. */
type ValueRule = (key: string, value: ConfigValue) => ConfigValue | undefined;

export function withChanges(config: GuestConfig, changes: ReadonlyMap<string, PendingChange>): Config {
  const result: Config = { ...config };
  for (const [key, change] of changes) {
    if (change.delete !== undefined) delete result[key];
    if (change.pending !== undefined) result[key] = change.pending;
  }
  return result;
}

/** Finds a snapshot by name; `current` doesn't count as a snapshot. */
export function snapshotOf(guest: DemoGuest, name: string): DemoSnapshot {
  const found = guest.detail.snapshots.find((snapshot) => snapshot.name === name);
  if (found) return found;
  throw new DemoHttpError(500, `snapshot '${name}' does not exist`);
}

/**
 * Builds the /config response: the configuration with pending changes applied (default), without them (`current=1`), or as saved in
 * a snapshot (`snapshot=`).
 */
export function requestedConfig(request: HandlerRequest, guest: DemoGuest): GuestConfig {
  const { config, changes } = guest.detail;
  const { snapshot } = request.query;
  if (snapshot !== undefined) return snapshotSection(snapshotOf(guest, snapshot));
  return isSet(request, 'current') ? config : withChanges(config, changes);
}

/** Builds a snapshot's section of the guest's file: the saved configuration plus the snapshot metadata. */
export function snapshotSection(snapshot: DemoSnapshot): Config {
  return {
    ...snapshot.config,
    snaptime: snapshot.snaptime,
    ...(snapshot.parent === undefined ? {} : { parent: snapshot.parent }),
    ...(snapshot.description === undefined || snapshot.description === '' ? {} : { description: snapshot.description }),
    ...(snapshot.snapstate === undefined ? {} : { snapstate: snapshot.snapstate }),
  };
}

/** SHA-1 of the guest's configuration file. */
export function configDigest(guest: DemoGuest): string {
  const { config, snapshots } = guest.detail;
  return digestOf(Object.keys(config).length === 0 ? '' : [config, snapshots]);
}

/** Formats VM configuration values for the emulated release, omitting unsupported keys. */
export function vmValues(request: HandlerRequest): ValueRule {
  return (key, value) => {
    if (key === 'cipassword') return MASK;
    if (key === 'memory' && request.release === '7.4') return Number(/\d+/.exec(String(value))?.[0] ?? 512);
    if (request.release === '7.4' && /^(ciupgrade|virtiofs\d|amd-sev)$/.test(key)) return undefined;
    // Proxmox VE drops the whole `tags` setting if it contains non-ASCII characters.
    if (key === 'tags' && /[^\x20-\x7e]/.test(String(value))) return undefined;
    return value;
  };
}

/** A bug in 9.2.11, with no known fix: if a container has `env` set, the whole request fails unless the caller has VM.Config.Options. */
export function requireEnvPrivilege(request: HandlerRequest, guest: DemoGuest, config: GuestConfig): void {
  if (config.env !== undefined && isAtLeast(request, '9.2.11'))
    requirePrivilege(request, `/vms/${guest.vmid}`, 'VM.Config.Options');
}

/** Omits the OCI container keys (`env` and `entrypoint`) when simulating a release older than 9.1. */
export function containerValues(request: HandlerRequest): ValueRule {
  return (key, value) => ((key === 'env' || key === 'entrypoint') && !isAtLeast(request, '9.2.11') ? undefined : value);
}

export function mapConfig(config: GuestConfig, rule: ValueRule): Row {
  const row: Row = {};
  for (const [key, value] of Object.entries(config)) {
    const shown = rule(key, value);
    if (shown !== undefined) row[key] = shown;
  }
  return row;
}

/**
 * Builds the /pending rows: one per key, with its current value and any pending change or deletion. A masked pending password has a
 * trailing space. Array values (the raw `lxc` entries) are omitted.
 */
export function pendingRows(config: GuestConfig, changes: ReadonlyMap<string, PendingChange>, rule: ValueRule): Row[] {
  const rows: Row[] = [];
  for (const key of new Set([...Object.keys(config), ...changes.keys()])) {
    const value = config[key];
    if (typeof value === 'object') continue;
    const change = changes.get(key);
    const row: Row = { key };
    if (value !== undefined) {
      const shown = rule(key, value);
      if (shown === undefined) continue;
      row.value = shown;
    }
    if (change?.pending !== undefined) row.pending = key === 'cipassword' ? `${MASK} ` : rule(key, change.pending);
    if (change?.delete !== undefined) row.delete = change.delete;
    rows.push(row);
  }
  return rows;
}

/** Builds a guest's /pending response, with the digest as an extra row; `seed` determines the row order. */
export function pendingList(guest: DemoGuest, rule: ValueRule, seed: number): Row[] {
  const rows = pendingRows(guest.detail.config, guest.detail.changes, rule);
  return unordered([...rows, { key: 'digest', value: configDigest(guest) }], seed);
}
