/** Decides which cluster an entry is for. Several clusters can share a file, and a cluster's address can change. */

import { groupBy } from '../api/group-by.ts';
import type { ClusterIdentity, GuestIdentity, HealthIgnore, HealthSettings } from '../config/settings.ts';
import { isOtherGuest } from './accepting.ts';

/** What a cluster shows of itself. */
export interface ClusterMarks {
  readonly identity: ClusterIdentity;
  /** The names and addresses of its nodes. */
  readonly addresses: ReadonlySet<string>;
  readonly guests: ReadonlyMap<number, GuestIdentity>;
}

export const NO_MARKS: ClusterMarks = { identity: {}, addresses: new Set(), guests: new Map() };

/** `unsure`: it names an address that isn't configured, and nothing shows whose that was. Only `own` entries apply. */
export type Belonging = 'own' | 'other' | 'unsure';

export interface ConfiguredCluster extends Pick<HealthSettings, 'hosts'> {
  readonly name: string;
}

/** True if the entry names a host or a name that no configured cluster has. */
export function isStray({ cluster }: Pick<HealthIgnore, 'cluster'>, { name, hosts }: ConfiguredCluster): boolean {
  return cluster !== undefined && cluster !== name && hosts?.has(cluster) === false;
}

/** True if only the cluster itself can tell whether the entry is its own. */
export function needsMarks(entry: HealthIgnore, here: ConfiguredCluster): boolean {
  return isStray(entry, here) || (entry.cluster === here.name && entry.clusterIdentity !== undefined);
}

/** @param entries all that are stored, since those of one address vouch for each other */
export function belongingAmong(
  entries: readonly HealthIgnore[],
  here: ConfiguredCluster,
  marks: ClusterMarks,
): (entry: HealthIgnore) => Belonging {
  const strays = groupBy(
    entries.filter((entry) => isStray(entry, here)),
    ({ cluster = '' }) => cluster,
  );
  const byHost = new Map([...strays].map(([host, same]) => [host, belongingOfHost(host, same, here, marks)]));
  return (entry) => {
    if (entry.cluster === undefined) return 'own';
    const proven = belongingOf(entry.clusterIdentity, marks.identity);
    if (entry.cluster === here.name) return proven ?? 'own';
    if (!isStray(entry, here)) return 'other';
    return proven ?? byHost.get(entry.cluster) ?? 'unsure';
  };
}

/** Undefined if nothing is known on both sides. */
function belongingOf(meant: ClusterIdentity | undefined, present: ClusterIdentity): Belonging | undefined {
  const known = (['name', 'ca'] as const).filter((key) => meant?.[key] !== undefined && present[key] !== undefined);
  if (known.length === 0) return undefined;
  return known.every((key) => meant?.[key] === present[key]) ? 'own' : 'other';
}

/** One guest of the same id and name proves little: many owners have a `100 opnsense`. */
const MIN_SAME_GUESTS = 2;

/** Entries of earlier releases name only a host, so it takes circumstantial evidence. */
function belongingOfHost(
  host: string,
  entries: readonly HealthIgnore[],
  here: ConfiguredCluster,
  marks: ClusterMarks,
): Belonging {
  const proven = entries.flatMap(({ clusterIdentity }) => belongingOf(clusterIdentity, marks.identity) ?? []);
  if (proven.includes('other')) return 'other';
  if (proven.includes('own')) return 'own';
  const guests = [...guestsNamedIn(entries)].map(([vmid, meant]) => ({ meant, present: marks.guests.get(vmid) }));
  const others = guests.filter(({ meant, present }) => isOtherGuest(meant, present));
  const same = guests.filter(({ meant, present }) => present?.name !== undefined && !isOtherGuest(meant, present));
  if (others.length > same.length) return 'other';
  if (isOwnAddress(host, here, marks)) return 'own';
  if (same.some(({ meant, present }) => meant.created !== undefined && meant.created === present?.created)) return 'own';
  return same.length >= MIN_SAME_GUESTS && same.length > guests.length / 2 ? 'own' : 'unsure';
}

/** The guests that entries were written for, by VMID. */
export function guestsNamedIn(entries: readonly HealthIgnore[]): ReadonlyMap<number, GuestIdentity> {
  return new Map(
    entries.flatMap(({ on = '', identity }) => (identity !== undefined && /^\d+$/.test(on) ? [[Number(on), identity]] : [])),
  );
}

/** Every node's certificate has these names, so they show nothing about the cluster. */
const THIS_MACHINE = ['localhost', '127.0.0.1', '[::1]'];

function isOwnAddress(host: string, { name, hosts }: ConfiguredCluster, { addresses }: ClusterMarks): boolean {
  if (THIS_MACHINE.includes(host)) return hosts?.get(name)?.some((own) => THIS_MACHINE.includes(own)) === true;
  return addresses.has(host.replace(/^\[|\]$/g, '').toLowerCase());
}
