/** Finds every place in which a guest's configuration names a volume. */

import { propertiesOf } from '../../api/lenient.ts';
import { type GuestConfig, parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { PendingChange } from '../../pve/guests/read-pending.ts';

/**
 * - `attached`: a drive, a hook script or a cloud-init snippet
 * - `base`: what a linked clone's disk is built on
 * - `path`: a part of a path on the node, as in `/dev/zvol/tank/vm-100-disk-3`. It doesn't say which storage is meant
 * - `hidden path`: a path in `args` that redaction has removed
 * - `detached`: an unused disk
 * - `snapshot`: any of these, in a snapshot's configuration
 *
 * If a volume is named in several ways, the first of them decides.
 */
export const REFERENCE_KINDS = ['attached', 'base', 'path', 'hidden path', 'detached', 'snapshot'] as const;

export interface Reference {
  readonly kind: (typeof REFERENCE_KINDS)[number];
  /** A volume's id or, from a path, only its name. */
  readonly volume: string;
}

/** Captures the base in a linked clone's volume, such as `tank:base-900-disk-0/vm-100-disk-0`. */
const BASE_OF_CLONE = /^(.*[:/]base(?:vol)?-\d+-[^/]+)\/./;
const HIDDEN_PATH = /(?:\b(?:file|path)=|(?:^| )--?(?:cdrom|drive|blockdev|pflash|[fh]d[a-d]) )\[redacted\]/;

/** Returns what a configuration names, both before and after its pending changes. */
export function referencesIn(config: GuestConfig, changes: readonly PendingChange[] = []): readonly Reference[] {
  const changedTo = (side: 'now' | 'after'): GuestConfig =>
    parseGuestConfig(Object.fromEntries(changes.map((change) => [change.key, change[side]])), config.type);
  const versions = changes.length === 0 ? [config] : [config, changedTo('now'), changedTo('after')];
  return versions.flatMap(({ disks, values, rawLines }) => {
    const args = values.get('args') ?? '';
    // The snippets of cloud-init have the form `user=nas:snippets/a.yaml,network=…`.
    const snippets = [values.get('hookscript') ?? [], ...propertiesOf(values.get('cicustom')).values()].flat();
    const hostPaths = disks.flatMap(({ storage, volume }) => (storage === undefined ? volume : []));
    const names = [...hostPaths, args, ...rawLines.map(({ value }) => value)].flatMap(namesInPaths);
    return [
      ...disks.map(({ kind, volume }): Reference => ({ kind: kind === 'unused' ? 'detached' : 'attached', volume })),
      ...disks.flatMap(({ volume }) => baseOf(volume) ?? []).map((volume): Reference => ({ kind: 'base', volume })),
      ...snippets.map((volume): Reference => ({ kind: 'attached', volume })),
      ...names.map((volume): Reference => ({ kind: 'path', volume })),
      ...(HIDDEN_PATH.test(args) ? [{ kind: 'hidden path', volume: '' } as const] : []),
    ];
  });
}

export function baseOf(volid: string): string | undefined {
  return BASE_OF_CLONE.exec(volid)?.[1];
}

/** Returns the names that the paths in a text could give a volume. LVM writes `vm-100-disk-0` as `pve-vm--100--disk--0`. */
export function namesInPaths(text: string): readonly string[] {
  const parts = text.match(/(?<=\/)[^/\s,'"]+/g) ?? [];
  const devices = parts.flatMap((part) => /(?:vm|base)-\d+-disk-\d+/.exec(part.replaceAll('--', '-'))?.[0] ?? []);
  // A drive's path can have spaces.
  return [...parts, ...devices, ...text.split('/').slice(1).slice(-1)];
}
