import { cleaned } from '../../answer/shown-text.ts';
import { byText, listOf, type Raw, textOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

/** An installed package, or one that could be installed. */
export interface Package {
  readonly name: string;
  readonly installed: string | undefined;
  /** Newest version in the node's package lists. */
  readonly candidate: string | undefined;
  /** The state in which an unfinished upgrade left the package, e.g. `HalfConfigured`. */
  readonly unfinished?: string;
}

/** The core Proxmox VE packages on a node. */
export type NodeVersions = Readonly<ReturnType<typeof parseNodeVersions>>;

/**
 * Reads the versions of the core Proxmox VE packages.
 *
 * Source: GET /nodes/{node}/apt/versions (Sys.Audit on /nodes/{node}).
 */
export async function readNodeVersions(call: Call, node: string): Promise<NodeVersions> {
  return parseNodeVersions((await call.get('/nodes/{node}/apt/versions', { node })).data);
}

export function parseNodeVersions(data: unknown) {
  const rows = listOf(data, 'package versions');
  const packages = rows.flatMap(parsePackage).sort((a, b) => byText(a.name, b.name));
  const firstValueOf = (key: string): string | undefined =>
    rows.map((row) => cleaned(row[key])).find((value) => value !== undefined);
  const kernels = packages.flatMap((p) => (p.installed === undefined ? [] : (kernelOf(p.name) ?? [])));
  return {
    packages,
    manager: firstValueOf('ManagerVersion')?.split('/')[0],
    runningKernel: firstValueOf('RunningKernel'),
    newestKernel: kernels.sort(compareVersions).at(-1),
  };
}

function parsePackage(row: Raw): readonly Package[] {
  const name = cleaned(row['Package']);
  if (name === undefined) return [];
  const state = textOf(row['CurrentState']) ?? '';
  const candidate = cleaned(row['Version']);
  const installed = cleaned(row['OldVersion']) ?? candidate;
  if (/^(?:unpacked|half-?configured|half-?installed)$/i.test(state)) return [{ name, installed, candidate, unfinished: state }];
  return [{ name, installed: state === 'Installed' ? installed : undefined, candidate }];
}

/**
 * Extracts `6.17.4-2-pve` from `proxmox-kernel-6.17.4-2-pve-signed`. Returns undefined for meta packages and non-kernel packages.
 * A kernel that is backported to an older release, such as 8.4's opt-in one, is named like `6.14.8-2-bpo12-pve`.
 */
function kernelOf(name: string): string | undefined {
  return /^(?:pve|proxmox)-kernel-(\d+\.\d+\.\d+-\d+(?:-bpo\d+)?-pve)(?:-signed)?$/.exec(name)?.[1];
}

/** Matches a version's numbers, except the Debian release of a backport, as in `bpo12`. */
const VERSION_NUMBER = /(?<!bpo|\d)\d+/g;

/**
 * Compares versions numerically, segment by segment: `6.17.4-2` is newer than `6.8.12-15`. The text decides between equal
 * numbers, which puts a backport before its original.
 */
export function compareVersions(a: string, b: string): number {
  const left = a.match(VERSION_NUMBER) ?? [];
  const right = b.match(VERSION_NUMBER) ?? [];
  for (let i = 0; i < Math.max(left.length, right.length); i += 1) {
    const difference = Number(left[i] ?? -1) - Number(right[i] ?? -1);
    if (difference !== 0) return difference;
  }
  return byText(a, b);
}

/** True if a kernel newer than the running one is installed; undefined if either is unknown. */
export function kernelPending(running: string | undefined, newest: string | undefined): boolean | undefined {
  if (running === undefined || newest === undefined) return undefined;
  return compareVersions(newest, running) > 0;
}
