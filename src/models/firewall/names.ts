/** Reads and resolves the names that firewall rules refer to: aliases, IP sets and security groups. */

import { attempt, gapFrom } from '../../api/attempt.ts';
import { toApiError } from '../../api/errors.ts';
import { fanOut } from '../../api/fan-out.ts';
import { boolOf, listOf, textOf } from '../../api/lenient.ts';
import { type Gaps, gather, mergeGaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import {
  type FirewallRule,
  getIpSet,
  getIpSets,
  limitGaps,
  parseFirewallRules,
  readFirewallAliases,
  type SetLevel,
} from '../../pve/firewall/read-rules.ts';
import { unique } from '../../util/collections/unique.ts';

export type Scope = 'dc' | 'guest';

/** An IP set entry as configured, which may refer to an alias. */
export interface RawSetEntry {
  readonly cidr: string;
  readonly nomatch: boolean;
}

/** Resolves the aliases and IP sets used in rules. `hidden`: may exist, but can't be read; `missing`: doesn't exist. */
export interface FirewallNames {
  alias(scope: Scope, name: string): string | 'hidden' | 'missing';
  set(scope: Scope, name: string): readonly RawSetEntry[] | 'hidden' | 'missing';
}

/** Rules by security group name; `hidden` if the group can't be read. A group that isn't in the map doesn't exist. */
export type Groups = ReadonlyMap<string, readonly FirewallRule[] | 'hidden'>;

/** Returns the scopes to search for an alias or IP set. An unprefixed name is looked up in the guest first, then the datacenter. */
export function scopesOf(reference: string): { readonly scopes: readonly Scope[]; readonly name: string } {
  const match = /^(dc|guest)\/(.+)$/.exec(reference);
  if (match === null) return { scopes: ['guest', 'dc'], name: reference.toLowerCase() };
  return { scopes: [match[1] === 'dc' ? 'dc' : 'guest'], name: (match[2] ?? '').toLowerCase() };
}

/** How many IP sets are read for the datacenter, and for each guest. */
const MAX_SETS_PER_LEVEL = 40;
const MAX_GROUPS = 40;

/** The aliases and IP set names defined for the datacenter or a guest; `undefined` if they can't be read. */
export interface AliasesAndSets {
  readonly aliases: ReadonlyMap<string, string> | undefined;
  readonly sets: ReadonlySet<string> | undefined;
}

/** An empty set of aliases and IP sets. */
const NO_NAMES: AliasesAndSets = { aliases: new Map(), sets: new Set() };

/** Source: GET .../firewall/aliases and .../firewall/ipset for the datacenter or a guest. Names are case-insensitive. */
export async function readAliasesAndSets(call: Call, level: SetLevel): Promise<Reading<AliasesAndSets>> {
  const where = 'node' in level ? { node: level.node, vmid: level.vmid } : {};
  return gather({
    aliases: attempt(
      where,
      async () => new Map((await readFirewallAliases(call, level)).map((alias) => [alias.name.toLowerCase(), alias.cidr])),
    ),
    sets: attempt(
      where,
      async () =>
        new Set(
          listOf((await getIpSets(call, level)).data, 'IP sets').flatMap((row) => textOf(row['name'])?.toLowerCase() ?? []),
        ),
    ),
  });
}

export type SetContents = ReadonlyMap<string, readonly RawSetEntry[]>;

/** Reads the entries of the given IP sets, with one request per set. Unreadable sets are omitted. */
export async function readSets(call: Call, level: SetLevel, names: readonly string[]): Promise<Reading<SetContents>> {
  const contents = await fanOut(
    call,
    names.slice(0, MAX_SETS_PER_LEVEL),
    () => ('node' in level ? { node: level.node, vmid: level.vmid } : {}),
    async (name) => parseSetEntries((await getIpSet(call, level, name)).data),
  );
  return {
    data: contents.byItem,
    ...mergeGaps(contents.gaps, limitGaps(names.length, MAX_SETS_PER_LEVEL, 'IP sets')),
  };
}

/** Maximum number of IP sets whose entries `readDatacenterNames` reads. */
const MAX_DATACENTER_SETS = 12;

/** The datacenter's aliases and IP sets. The sets that `rules` use are read first. */
export async function readDatacenterNames(call: Call, rules: readonly FirewallRule[]): Promise<Reading<LoadedNames>> {
  const level = { scope: 'cluster' } as const;
  const listed = await readAliasesAndSets(call, level);
  const { sets = new Set<string>() } = listed.data;
  // Skip the blacklist: it lets nobody in, and can be huge.
  const wanted = unique([MANAGEMENT, ...referredSets(rules).dc, ...sets]).filter((name) => sets.has(name) && name !== BLACKLIST);
  const contents = await readSets(call, level, wanted.slice(0, MAX_DATACENTER_SETS));
  const limit = limitGaps(wanted.length, MAX_DATACENTER_SETS, 'IP sets');
  return withGaps({ ...listed.data, contents: contents.data }, listed, contents, limit);
}

export function parseSetEntries(data: unknown): readonly RawSetEntry[] {
  return listOf(data, 'IP set entries').flatMap((row) => {
    const cidr = textOf(row['cidr']);
    // The firewall skips entries with errors, such as 0.0.0.0/0 or a duplicate.
    return cidr === undefined || row['errors'] !== undefined ? [] : [{ cidr, nomatch: boolOf(row['nomatch']) ?? false }];
  });
}

/**
 * Reads the rules of the given security groups, with one request per group. Non-existent groups are omitted, and groups that
 * weren't read are marked `hidden`.
 *
 * Source: GET /cluster/firewall/groups/{group} (Sys.Audit on /).
 */
export async function readGroups(call: Call, names: readonly string[]): Promise<Reading<Groups>> {
  const groups = new Map<string, readonly FirewallRule[] | 'hidden'>();
  const gaps: Gaps[] = [];
  for (const name of names.slice(MAX_GROUPS)) groups.set(name, 'hidden');
  await Promise.all(
    names.slice(0, MAX_GROUPS).map(async (group) => {
      try {
        groups.set(group, parseFirewallRules((await call.get('/cluster/firewall/groups/{group}', { group })).data));
      } catch (thrown) {
        const { kind } = toApiError(thrown);
        if (kind === 'not-found' || kind === 'bad-argument') return;
        groups.set(group, 'hidden');
        gaps.push(gapFrom(thrown, {}));
      }
    }),
  );
  return { data: groups, ...mergeGaps(...gaps, limitGaps(names.length, MAX_GROUPS, 'security groups')) };
}

/** Collects the IP sets that the rules refer to, by scope. An unprefixed name is added to both scopes. */
export function referredSets(rules: readonly FirewallRule[]): Readonly<Record<Scope, ReadonlySet<string>>> {
  const byScope: Record<Scope, Set<string>> = { dc: new Set(), guest: new Set() };
  for (const rule of rules) {
    for (const spec of [rule.source, rule.dest]) {
      if (spec === undefined || !spec.startsWith('+') || spec.startsWith('+sdn/')) continue;
      const { scopes, name } = scopesOf(spec.slice(1));
      for (const scope of scopes) byScope[scope].add(name);
    }
  }
  return byScope;
}

/** The aliases and IP sets defined for the datacenter or a guest, including the entries of any sets that were read. */
export interface LoadedNames extends AliasesAndSets {
  readonly contents: SetContents;
}

export const UNREAD_NAMES: LoadedNames = { aliases: undefined, sets: undefined, contents: new Map() };

/** The alias for the cluster's network. Without it, the firewall takes the network of the node's own address. */
export const LOCAL_NETWORK = 'local_network';
/** The datacenter's IP set that always holds the local network too. */
export const MANAGEMENT = 'management';
/** The datacenter's IP set whose addresses are dropped, without any rule naming it. */
export const BLACKLIST = 'blacklist';

/**
 * Hides a guest's names from a resolver. Security groups and the datacenter's IP sets don't see a guest's names, even if
 * that guest uses them.
 */
export function datacenterOnly(names: FirewallNames): FirewallNames {
  return {
    alias: (scope, name) => (scope === 'dc' ? names.alias(scope, name) : 'missing'),
    set: (scope, name) => (scope === 'dc' ? names.set(scope, name) : 'missing'),
  };
}

/**
 * Creates a resolver that looks up aliases and IP sets by scope.
 *
 * @param nodeNetwork the network of the node that applies the rules, if known
 */
export function namesOf(datacenter: LoadedNames, guest: LoadedNames | undefined, nodeNetwork?: string): FirewallNames {
  const namesIn = (scope: Scope): LoadedNames => (scope === 'dc' ? datacenter : (guest ?? { ...NO_NAMES, contents: new Map() }));
  return {
    alias(scope, name) {
      const { aliases } = namesIn(scope);
      if (aliases === undefined) return 'hidden';
      const isLocalNetwork = scope === 'dc' && name === LOCAL_NETWORK;
      const fallback = isLocalNetwork ? (nodeNetwork ?? 'hidden') : 'missing';
      return aliases.get(name) ?? fallback;
    },
    set(scope, name) {
      const { sets, contents } = namesIn(scope);
      if (sets === undefined) return 'hidden';
      const entries = contents.get(name);
      if (entries === undefined) return sets.has(name) ? 'hidden' : 'missing';
      return scope === 'dc' && name === MANAGEMENT ? [...entries, { cidr: LOCAL_NETWORK, nomatch: false }] : entries;
    },
  };
}
