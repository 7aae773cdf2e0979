/** Decides which cluster an entry is for. Several clusters can share a file, and a cluster's address can change. */

import type { Acceptance, ClusterIdentity, GuestIdentity, HealthSettings } from '../config/settings.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { isOtherGuest } from './accepting.ts';

/** What a cluster shows of itself. */
export interface ClusterMarks {
  readonly identity: ClusterIdentity;
  /** The names and addresses of its nodes. */
  readonly addresses: ReadonlySet<string>;
  readonly guests: ReadonlyMap<number, GuestIdentity>;
}

export const NO_MARKS: ClusterMarks = { identity: {}, addresses: new Set(), guests: new Map() };

/** `unsure`: nothing shows whose its address was, or the cluster there has changed. Only `own` entries apply. */
export type ClusterMatch = 'own' | 'other' | 'unsure';

export interface ConfiguredCluster extends Pick<HealthSettings, 'hosts'> {
  readonly name: string;
}

/** True if the entry names a host or a name that no configured cluster has. */
export function isStray({ cluster }: Pick<Acceptance, 'cluster'>, { name, hosts }: ConfiguredCluster): boolean {
  return cluster !== undefined && cluster !== name && hosts?.has(cluster) === false;
}

/** True if only the cluster itself can tell whether the entry is its own. */
export function needsMarks(entry: Acceptance, here: ConfiguredCluster): boolean {
  return isStray(entry, here) || (entry.cluster === here.name && entry.clusterIdentity !== undefined);
}

/** @param entries all that are stored, since those of one address vouch for each other */
export function belongingAmong(
  entries: readonly Acceptance[],
  here: ConfiguredCluster,
  marks: ClusterMarks,
): (entry: Acceptance) => ClusterMatch {
  const strays = groupBy(
    entries.filter((entry) => isStray(entry, here)),
    ({ cluster = '' }) => cluster,
  );
  const byHost = new Map([...strays].map(([host, same]) => [host, belongingOfHost(host, same, here, marks)]));
  return (entry) => {
    if (entry.cluster === undefined) return 'own';
    const proven = clusterMatchOf(entry.clusterIdentity, marks.identity);
    if (entry.cluster === here.name) return proven === 'other' ? belongingOfPredecessor(entry, marks) : 'own';
    if (!isStray(entry, here)) return 'other';
    return proven ?? byHost.get(entry.cluster) ?? 'unsure';
  };
}

/** Undefined if nothing is known on both sides. */
function clusterMatchOf(meant: ClusterIdentity | undefined, present: ClusterIdentity): ClusterMatch | undefined {
  const known = (['name', 'ca'] as const).filter((key) => meant?.[key] !== undefined && present[key] !== undefined);
  if (known.length === 0) return undefined;
  return known.every((key) => meant?.[key] === present[key]) ? 'own' : 'other';
}

/** A node gets another certificate authority when it is installed anew or joins a cluster, so only another name settles it. */
function belongingOfPredecessor({ clusterIdentity }: Acceptance, { identity }: ClusterMarks): ClusterMatch {
  return clusterMatchOf({ name: clusterIdentity?.name }, identity) === 'other' ? 'other' : 'unsure';
}

/** One guest of the same id and name proves little: many owners have a `100 opnsense`. */
const MIN_SAME_GUESTS = 2;

/** Entries of earlier releases name only a host, so it takes circumstantial evidence. */
function belongingOfHost(
  host: string,
  entries: readonly Acceptance[],
  here: ConfiguredCluster,
  marks: ClusterMarks,
): ClusterMatch {
  const proven = entries.flatMap(({ clusterIdentity }) => clusterMatchOf(clusterIdentity, marks.identity) ?? []);
  if (proven.includes('other')) return 'other';
  if (proven.includes('own')) return 'own';
  const guests = [...guestsNamedIn(entries)].map(([vmid, meant]) => ({ meant, present: marks.guests.get(vmid) }));
  const others = guests.filter(({ meant, present }) => isOtherGuest(meant, present));
  const same = guests.filter(({ meant, present }) => present?.name !== undefined && !isOtherGuest(meant, present));
  if (others.length > same.length) return 'other';
  if (isAliasOfThisMachine(host, here)) return 'own';
  // Many nodes are called `pve`.
  const lacksAllGuests = guests.length > 0 && guests.every(({ present }) => present === undefined);
  if (isAddressOfNode(host, marks) && !lacksAllGuests) return 'own';
  // A guest that was moved or restored to another cluster keeps its name and its creation time.
  if (same.length <= guests.length / 2) return 'unsure';
  if (same.some(({ meant, present }) => meant.created !== undefined && meant.created === present?.created)) return 'own';
  return same.length >= MIN_SAME_GUESTS && others.length === 0 ? 'own' : 'unsure';
}

/** The guests that entries were written for, by VMID. */
export function guestsNamedIn(entries: readonly Acceptance[]): ReadonlyMap<number, GuestIdentity> {
  return new Map(
    entries.flatMap(({ on = '', identity }) => (identity !== undefined && /^\d+$/.test(on) ? [[Number(on), identity]] : [])),
  );
}

/** Every node's certificate has these names, so they show nothing about the cluster. */
const THIS_MACHINE = ['localhost', '127.0.0.1', '[::1]'];

function isAliasOfThisMachine(host: string, { name, hosts }: ConfiguredCluster): boolean {
  return THIS_MACHINE.includes(host) && hosts?.get(name)?.some((own) => THIS_MACHINE.includes(own)) === true;
}

function isAddressOfNode(host: string, { addresses }: ClusterMarks): boolean {
  return !THIS_MACHINE.includes(host) && addresses.has(host.replace(/^\[|\]$/g, '').toLowerCase());
}
