import { boolOf, isRaw, listOf, textOf } from '../../api/lenient.ts';
import { REDACTED } from '../../redact/marker.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/inventory.ts';
import { compareKeys } from './guest-disks.ts';
import { configValues, withPermissionHint } from './read-guest-config.ts';

/** A configuration value that takes effect at the guest's next start. */
export interface PendingChange {
  readonly key: string;
  /** The value currently in effect; undefined if the pending change adds the key. */
  readonly now: string | undefined;
  /** The new value; undefined if the key will be removed. */
  readonly after: string | undefined;
  readonly deleted: boolean;
}

/** A guest's running configuration and its pending changes. */
export interface PendingConfig {
  /** The running configuration, in the same shape as `/config`. */
  readonly running: Readonly<Record<string, unknown>>;
  readonly changes: readonly PendingChange[];
}

/**
 * Reads the changes that take effect at the guest's next start. The same request returns the running configuration (without raw
 * `lxc.*` lines).
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/pending (VM.Audit).
 */
export async function readPending(call: Call, guest: Guest): Promise<PendingConfig> {
  const where = { node: guest.node, vmid: guest.vmid };
  const { data } = await withPermissionHint(guest, () => call.get(`/nodes/{node}/${guest.type}/{vmid}/pending`, where));
  return parsePending(data);
}

/** Parses `{key, value, pending, delete}` rows. Before 8.0, cloud-init rows have `old` and `new` instead. */
export function parsePending(data: unknown): PendingConfig {
  const running: Record<string, unknown> = {};
  const changes: PendingChange[] = [];
  for (const row of listOf(data, 'pending changes')) {
    const key = textOf(row['key']);
    if (key === undefined) continue;
    const current = row['value'] ?? row['old'];
    const pending = row['pending'] ?? row['new'];
    if (current !== undefined && current !== null) running[key] = current;
    // The API sends 1, or 2 for a forced removal.
    const deleted = boolOf(row['delete']) ?? false;
    const hasNewValue = pending !== undefined && pending !== null;
    const isChange = deleted || (hasNewValue && !isUnchanged(current, pending));
    if (!isChange) continue;
    changes.push({ key, now: displayValue(key, current), after: deleted ? undefined : displayValue(key, pending), deleted });
  }
  return { running, changes: changes.sort((a, b) => compareKeys(a.key, b.key)) };
}

/**
 * Reads the changes that won't reach the guest until its cloud-init image is regenerated.
 *
 * Source: GET /nodes/{node}/qemu/{vmid}/cloudinit (VM.Audit).
 */
export async function readCloudInitChanges(call: Call, guest: Guest): Promise<readonly PendingChange[]> {
  const { data } = await call.get('/nodes/{node}/qemu/{vmid}/cloudinit', { node: guest.node, vmid: guest.vmid });
  return parsePending(data).changes;
}

/**
 * Compares scalars as text, and other values as JSON. Two redacted values look identical but may differ, so they count as
 * changed.
 */
function isUnchanged(current: unknown, pending: unknown): boolean {
  const scalarText = textOf(pending);
  const pendingText = scalarText ?? JSON.stringify(pending);
  if (pendingText.includes(REDACTED)) return false;
  const currentText = scalarText === undefined ? JSON.stringify(current) : textOf(current);
  return pendingText === currentText;
}

/** Formats a value for display. The guest's notes and list values are replaced with a placeholder. */
function displayValue(key: string, value: unknown): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (key === 'description') return `(${String(value).length} characters)`;
  if (key === 'sshkeys' || Array.isArray(value) || isRaw(value)) return '(list)';
  return configValues({ [key]: value }).get(key);
}
