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
export function needsMarks(entry: Acceptance, configured: ConfiguredCluster): boolean {
  return isStray(entry, configured) || (entry.cluster === configured.name && entry.clusterIdentity !== undefined);
}

/** @param entries all that are stored, since those of one address vouch for each other */
export function belongingAmong(
  entries: readonly Acceptance[],
  configured: ConfiguredCluster,
  marks: ClusterMarks,
): (entry: Acceptance) => ClusterMatch {
  const strays = groupBy(
    entries.filter((entry) => isStray(entry, configured)),
    ({ cluster = '' }) => cluster,
  );
  const byHost = new Map([...strays].map(([host, hostEntries]) => [host, matchByHost(host, hostEntries, configured, marks)]));
  return (entry) => {
    if (entry.cluster === undefined) return 'own';
    const identityMatch = matchByIdentity(entry.clusterIdentity, marks.identity);
    if (entry.cluster === configured.name) return identityMatch === 'other' ? matchAfterIdentityChange(entry, marks) : 'own';
    if (!isStray(entry, configured)) return 'other';
    return identityMatch ?? byHost.get(entry.cluster) ?? 'unsure';
  };
}

/** Undefined if nothing is known on both sides. */
function matchByIdentity(recorded: ClusterIdentity | undefined, present: ClusterIdentity): ClusterMatch | undefined {
  const comparableKeys = (['name', 'ca'] as const).filter((key) => recorded?.[key] !== undefined && present[key] !== undefined);
  if (comparableKeys.length === 0) return undefined;
  return comparableKeys.every((key) => recorded?.[key] === present[key]) ? 'own' : 'other';
}

/** A node gets another certificate authority when it is installed anew or joins a cluster, so only another name settles it. */
function matchAfterIdentityChange({ clusterIdentity }: Acceptance, { identity }: ClusterMarks): ClusterMatch {
  return matchByIdentity({ name: clusterIdentity?.name }, identity) === 'other' ? 'other' : 'unsure';
}

/** One guest of the same id and name proves little: many owners have a `100 opnsense`. */
const MIN_SAME_GUESTS = 2;

/** Entries of earlier releases name only a host, so it takes circumstantial evidence. */
function matchByHost(
  host: string,
  entries: readonly Acceptance[],
  configured: ConfiguredCluster,
  marks: ClusterMarks,
): ClusterMatch {
  const identityMatch = entries.flatMap(({ clusterIdentity }) => matchByIdentity(clusterIdentity, marks.identity) ?? []);
  if (identityMatch.includes('other')) return 'other';
  if (identityMatch.includes('own')) return 'own';
  const guests = [...guestsNamedIn(entries)].map(([vmid, recorded]) => ({ meant: recorded, present: marks.guests.get(vmid) }));
  const differingGuests = guests.filter(({ meant: recorded, present }) => isOtherGuest(recorded, present));
  const matchingGuests = guests.filter(
    ({ meant: recorded, present }) => present?.name !== undefined && !isOtherGuest(recorded, present),
  );
  if (differingGuests.length > matchingGuests.length) return 'other';
  if (isAliasOfThisMachine(host, configured)) return 'own';
  // Many nodes are called `pve`.
  const lacksAllGuests = guests.length > 0 && guests.every(({ present }) => present === undefined);
  if (isAddressOfNode(host, marks) && !lacksAllGuests) return 'own';
  // A guest that was moved or restored to another cluster keeps its name and its creation time.
  if (matchingGuests.length <= guests.length / 2) return 'unsure';
  if (
    matchingGuests.some(({ meant: recorded, present }) => recorded.created !== undefined && recorded.created === present?.created)
  )
    return 'own';
  return matchingGuests.length >= MIN_SAME_GUESTS && differingGuests.length === 0 ? 'own' : 'unsure';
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
