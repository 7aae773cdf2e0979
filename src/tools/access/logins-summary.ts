/** The first two lines of `review_access list=logins`. */

import { sum } from 'd3-array';
import { priorityOf } from '../../answer/priority.ts';
import { compareNatural } from '../../answer/sort-key.ts';
import { counted, inSentence, isoTime, thousands } from '../../answer/units.ts';
import { type Logins, totalOf, WAY } from '../../logs/logins.ts';
import type { NodeLogins } from '../../pve/logs/read-logins.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Period } from '../../util/time/period.ts';
import { opening, type Sentence } from '../common/first-lines.ts';

const MAX_NAMED = 3;
export const OWN_NODES = '(own nodes)';

export interface Row extends Logins {
  readonly node: string;
}

export interface Source {
  readonly address: string;
  readonly failed: number;
  readonly hasSucceeded: boolean;
}

/** Returns the addresses that have failed, busiest first. */
export function sourcesIn(rows: readonly Row[]): readonly Source[] {
  return [...groupBy(rows, ({ address }) => address)]
    .flatMap(([address, group]) => {
      const { failed = 0, succeeded = 0 } = totalOf(group);
      return address === undefined || address === OWN_NODES || failed === 0
        ? []
        : { address, failed, hasSucceeded: succeeded > 0 };
    })
    .sort((a, b) => b.failed - a.failed || compareNatural(a.address, b.address));
}

interface Search {
  readonly read: readonly NodeLogins[];
  /** How many nodes were asked about. */
  readonly nodeCount: number;
  readonly period: Period;
}

export function summariseLogins(rows: readonly Row[], sources: readonly Source[], search: Search) {
  const { read, nodeCount, period } = search;
  const isRefusal = ({ way }: Row): boolean => way === WAY.token || way === WAY.api;
  const refusals = rows.filter(isRefusal);
  const ofNodes = rows.filter(({ address }) => address === OWN_NODES);
  const ofUsers = rows.filter((row) => row.address !== OWN_NODES && !isRefusal(row));
  const [failed, refused, failedOfNodes] = [failuresIn(ofUsers), failuresIn(refusals), failuresIn(ofNodes)];
  const blind = read.filter(({ hasOnlyWarnings }) => hasOnlyWarnings);
  // Failures are placed where they were found. "None" is said only of the journals that could show them.
  const places = failed > 0 ? ofUsers.filter((row) => row.failed) : read.filter((journal) => !blind.includes(journal));
  const [busiest] = sources;
  const origin = sources.length > 1 ? `${thousands(sources.length)} addresses` : busiest?.address;
  const span = `between ${isoTime(Math.min(...read.map(({ from }) => from)))} and ${isoTime(period.to)}`;
  return {
    ...opening(
      [
        blind.length > 0 &&
          `Can't see all logins and SSH attempts on ${nodesText(blind)}, where the journal has only warnings, or nothing, for hours`,
        places.length > 0 &&
          `Found ${counted(failed, 'failed login')}${origin ? ` from ${origin}` : ''} on ${nodesText(places)} ${span}`,
        read.length < nodeCount && `Only ${read.length} of ${nodeCount} nodes could be read (${nodesText(read)})`,
        describeLateStarts(search),
        refused > 0 && `The API refused ${counted(refused, 'request')} with a bad token or account`,
      ],
      [
        ...describeSuspects(ofUsers, sources, blind.length > 0),
        sources.length > 1 && `The busiest address is ${busiest?.address}, with ${counted(busiest?.failed ?? 0, 'failure')}`,
        failedOfNodes > 0 && `${counted(failedOfNodes, 'SSH connection')} between the nodes ended without a login`,
        ...describeSuccesses(ofUsers, blind.length > 0),
      ],
    ),
    priority: priorityOf({ info: [failed, refused] }),
  };
}

function failuresIn(rows: readonly Row[]): number {
  return sum(rows, ({ failed }) => failed);
}

function nodesText(places: readonly { readonly node: string }[]): string {
  return inSentence(unique(places.map(({ node }) => node)).toSorted(compareNatural), 'and', MAX_NAMED);
}

function describeLateStarts({ read, period }: Search): Sentence {
  const partial = read.filter(({ from }) => from > period.from);
  if (partial.length === 0) return undefined;
  const starts = partial.map(({ from }) => from);
  const range = unique([Math.min(...starts), Math.max(...starts)].map(isoTime)).join(' or as late as ');
  return `That isn't the whole period: ${nodesText(partial)} could be read only from ${range}`;
}

/** Says who knew a password, and whether an address that failed also got in. Only sshd logs the address of a success. */
function describeSuspects(rows: readonly Row[], sources: readonly Source[], isBlind: boolean): readonly Sentence[] {
  const knowPassword = rows.filter(({ way }) => way === WAY.secondFactor);
  const failedAddresses = new Set<string | undefined>(sources.map(({ address }) => address));
  const gotIn = rows.filter(({ succeeded, address }) => succeeded && failedAddresses.has(address));
  const name = (some: readonly Row[]): string =>
    inSentence(
      unique(some.map(({ account, address }) => (address ? `${account} from ${address}` : `${account}`))),
      'and',
      MAX_NAMED,
    );
  const triedElsewhere = rows.some(({ failed, way }) => failed && !way.startsWith(WAY.ssh));
  return [
    knowPassword.length > 0 && `Gave the right password, but failed at the second factor: ${name(knowPassword)}`,
    gotIn.length > 0 && `Failed, but also logged in over SSH: ${name(gotIn)}`,
    gotIn.length === 0 &&
      sources.length > 0 &&
      !isBlind &&
      `Found no SSH login from an address that failed${triedElsewhere ? '; other logins have no address in the journal' : ''}`,
  ];
}

function describeSuccesses(rows: readonly Row[], isBlind: boolean): readonly Sentence[] {
  const loggedIn = [
    ...groupBy(
      rows.filter(({ succeeded }) => succeeded),
      ({ account }) => account,
    ),
  ].map(([account, own]) => {
    const addresses = unique(own.flatMap(({ address }) => address ?? []));
    const origin = addresses.length > 1 ? `${addresses.length} addresses` : addresses[0];
    return origin === undefined ? `${account}` : `${account} from ${origin}`;
  });
  const ticketed = unique(rows.flatMap(({ tickets, account }) => (tickets ? (account ?? []) : [])));
  const list = (names: readonly string[]): string => inSentence(names.toSorted(compareNatural), 'and', 2 * MAX_NAMED);
  // A Backup Server doesn't log its successes in the journal.
  const seesSuccesses = !isBlind && !rows.some(({ way }) => way === WAY.backupServer);
  return [
    loggedIn.length > 0 && `Logged in: ${list(loggedIn)}`,
    ticketed.length > 0 && `${list(ticketed)} gave the right password or renewed a session on the web`,
    loggedIn.length + ticketed.length === 0 && seesSuccesses && 'Found no successful login by a user',
  ];
}
