/** Parses IPv4 and IPv6 addresses, networks and ranges into ranges of integers, and compares them. */

import { isIP } from 'node:net';
import { LRUCache } from 'lru-cache';

export type Family = 4 | 6;

/** Addresses from `low` to `high`, inclusive. */
export interface IpRange {
  readonly family: Family;
  readonly low: bigint;
  readonly high: bigint;
}

const BITS: Readonly<Record<Family, number>> = { 4: 32, 6: 128 };

/** Results are cached, because the same few addresses are compared for guest after guest. */
const parseCache = new LRUCache<string, { readonly range: IpRange | undefined }>({ max: 1_000 });

/** Accepts `192.0.2.1`, `192.0.2.0/24`, `192.0.2.1-192.0.2.9` and the same for IPv6; undefined for anything else. */
export function parseIpRange(text: string): IpRange | undefined {
  if (!parseCache.has(text)) parseCache.set(text, { range: parseUncached(text.trim()) });
  return parseCache.get(text)?.range;
}

/** Turns `192.0.2.1/24` into `192.0.2.1`. */
export function withoutPrefixLength(cidr: string): string {
  return cidr.split('/')[0] ?? cidr;
}

function parseUncached(text: string): IpRange | undefined {
  const dash = text.indexOf('-');
  if (dash > 0) {
    const low = parseAddress(text.slice(0, dash));
    const high = parseAddress(text.slice(dash + 1));
    if (low === undefined || high === undefined || low.family !== high.family || low.value > high.value) return undefined;
    return { family: low.family, low: low.value, high: high.value };
  }
  const [ip = '', prefix, ...extraParts] = text.split('/');
  const address = parseAddress(ip);
  if (address === undefined || extraParts.length > 0) return undefined;
  const bits = BITS[address.family];
  if (prefix !== undefined && !/^\d{1,3}$/.test(prefix)) return undefined;
  const prefixLength = prefix === undefined ? bits : Number(prefix);
  if (prefixLength > bits) return undefined;
  const size = 1n << BigInt(bits - prefixLength);
  const low = (address.value / size) * size;
  return { family: address.family, low, high: low + size - 1n };
}

function parseAddress(text: string): { readonly family: Family; readonly value: bigint } | undefined {
  // Strip any IPv6 zone ID, such as the `%eth0` in `fe80::1%eth0`.
  const ip = text.trim().replace(/%.*$/, '');
  const family = isIP(ip);
  if (family === 4) return { family, value: ip.split('.').reduce((sum, part) => sum * 256n + BigInt(part), 0n) };
  if (family !== 6) return undefined;
  const groups = expandGroups(withoutDottedSuffix(ip));
  return { family, value: groups.reduce((sum, group) => sum * 65_536n + BigInt(`0x${group}`), 0n) };
}

/** Turns `::ffff:192.0.2.1` into `::ffff:c000:201`. */
function withoutDottedSuffix(ipv6: string): string {
  const match = /^(.*:)(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(ipv6);
  if (match === null) return ipv6;
  const [, head = '', a = '0', b = '0', c = '0', d = '0'] = match;
  const hex = (high: string, low: string): string => (Number(high) * 256 + Number(low)).toString(16);
  return `${head}${hex(a, b)}:${hex(c, d)}`;
}

/** Returns all eight groups of an IPv6 address, with zeros in place of `::`. */
function expandGroups(ipv6: string): readonly string[] {
  const splitGroups = (part: string): string[] => (part === '' ? [] : part.split(':'));
  const [left = '', right] = ipv6.split('::');
  const leading = splitGroups(left);
  if (right === undefined) return leading;
  const trailing = splitGroups(right);
  return [...leading, ...Array<string>(8 - leading.length - trailing.length).fill('0'), ...trailing];
}

/** Whether a range lies inside another one, outside it, or only partly inside. */
export type Relation = 'inside' | 'outside' | 'partly';

export function relationOf(addresses: IpRange, target: IpRange): Relation {
  if (addresses.family !== target.family || addresses.high < target.low || addresses.low > target.high) return 'outside';
  return addresses.low >= target.low && addresses.high <= target.high ? 'inside' : 'partly';
}

/** Compares a range with several targets, which may cover it together. */
export function relationToAny(addresses: IpRange, targets: readonly IpRange[]): Relation {
  return relationToSet(
    addresses,
    targets.map((range) => ({ range, nomatch: false })),
  );
}

export interface SetEntry {
  readonly range: IpRange;
  /** True for a `nomatch` entry, which excludes its range from the larger entries that contain it. */
  readonly nomatch: boolean;
}

/** Compares a range with an IP set. For each address, the most specific matching entry wins. */
export function relationToSet(addresses: IpRange, entries: readonly SetEntry[]): Relation {
  const overlapping = entries.filter(({ range }) => relationOf(addresses, range) !== 'outside').sort(mostSpecificFirst);
  const isListed = (address: bigint): boolean => {
    const entry = overlapping.find(({ range }) => range.low <= address && address <= range.high);
    return entry !== undefined && !entry.nomatch;
  };
  const startsInside = isListed(addresses.low);
  // The answer can change only where an entry begins or ends.
  const edges = overlapping.flatMap(({ range }) => [range.low, range.high + 1n]);
  if (edges.some((edge) => edge > addresses.low && edge <= addresses.high && isListed(edge) !== startsInside)) return 'partly';
  return startsInside ? 'inside' : 'outside';
}

/** Sorts the smallest range first. Among ranges of the same size, `nomatch` entries come first. */
function mostSpecificFirst(a: SetEntry, b: SetEntry): number {
  const size = ({ range }: SetEntry): bigint => range.high - range.low;
  const bySize = Number(size(a) - size(b));
  if (bySize !== 0 || a.nomatch === b.nomatch) return bySize;
  return a.nomatch ? -1 : 1;
}

/** The range that providers and VPNs such as Tailscale use behind NAT. */
export const SHARED_ADDRESSES = '100.64.0.0/10';
const UNROUTED = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  SHARED_ADDRESSES,
  '169.254.0.0/16',
  '127.0.0.0/8',
  '0.0.0.0/8',
  '198.18.0.0/15',
  'fc00::/7',
  'fe80::/10',
];

/** Whether the internet routes none of these addresses. */
export function isPrivateRange(range: IpRange): boolean {
  return UNROUTED.flatMap((network) => parseIpRange(network) ?? []).some((network) => relationOf(range, network) === 'inside');
}

/** Whether an address, with or without its prefix length, lies in one of the networks. */
export function isWithin(address: string, networks: readonly string[]): boolean {
  const range = parseIpRange(withoutPrefixLength(address));
  const ranges = networks.flatMap((network) => parseIpRange(network) ?? []);
  return range !== undefined && relationToAny(range, ranges) === 'inside';
}

/** Whether the internet can reach an address without a router that forwards to it. False for `dhcp` and the like. */
export function isPublic(address: string): boolean {
  return isWithin(address, ['0.0.0.0/0', '::/0']) && !isWithin(address, UNROUTED);
}
