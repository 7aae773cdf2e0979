import { BlockList, isIP } from 'node:net';
import type { Parsed } from '../../config/parsed.ts';
import { parseIpRange } from '../../pve/inventory/ip-ranges.ts';

export interface ListenAddress {
  /** A host name or IP address (IPv6 without brackets). */
  readonly host: string;
  readonly port: number;
}

const ACCEPTS = 'host:port, a host or a port, for example 127.0.0.1:8765 or [::1]:8765';
const HOST_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

/**
 * Parses `host:port`, `host`, `:port`, `port` or an empty string, taking missing parts from `fallback`. Port 0 means any free port.
 */
export function parseListenAddress(text: string, fallback: ListenAddress): Parsed<ListenAddress> {
  const invalid: Parsed<ListenAddress> = { fault: { what: 'is not an address to listen on', accepts: ACCEPTS } };
  if (text === '') return { value: fallback };
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^[\]:]*))(?::(\d{1,5}))?$/.exec(text);
  // A bare IPv6 address has no port after it.
  if (match === null) return isIP(text) === 6 ? { value: { host: text, port: fallback.port } } : invalid;
  const [, bracketed, plain = '', digits] = match;
  if (bracketed === undefined && digits === undefined && /^\d{1,5}$/.test(plain)) return withPort(fallback.host, plain);
  const host = bracketed ?? (plain === '' ? fallback.host : plain);
  if (bracketed !== undefined ? isIP(bracketed) !== 6 : !HOST_NAME.test(host)) return invalid;
  return digits === undefined ? { value: { host, port: fallback.port } } : withPort(host, digits);
}

function withPort(host: string, digits: string): Parsed<ListenAddress> {
  const port = Number(digits);
  return port <= 65_535 ? { value: { host, port } } : { fault: { what: 'has a port above 65535', accepts: ACCEPTS } };
}

/** Whether an address is a wildcard (listens on all interfaces). Clients can't use it as a host name. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::' || host === '';
}

/** A host as it appears in a URL. */
export function urlHost(host: string): string {
  return isIP(host) === 6 ? `[${host}]` : host;
}

/** Parses a list of trusted addresses and networks (`10.0.0.5`, `10.0.0.0/24`, `fd00::/8`). */
export function parsePeers(texts: readonly string[]): Parsed<BlockList> {
  const peers = new BlockList();
  for (const text of texts) {
    const [address = '', bits] = text.split('/');
    const version = isIP(address);
    const maxLength = version === 4 ? 32 : 128;
    const length = bits === undefined ? maxLength : Number(bits);
    if (version === 0 || (bits !== undefined && (!/^\d{1,3}$/.test(bits) || length > maxLength))) {
      return { fault: { what: 'is not an address or a network', accepts: '10.0.0.5, 10.0.0.0/24 or fd00::/8' } };
    }
    peers.addSubnet(address, length, version === 4 ? 'ipv4' : 'ipv6');
  }
  return { value: peers };
}

/** Converts an IPv4 address in IPv6 form (`::ffff:10.0.0.5`) to plain IPv4. */
export function plainAddress(remote: string): string {
  return remote.replace(/^::ffff:(?=\d+\.)/i, '');
}

/** Identifies a machine by its IPv4 address or its IPv6 /64, since a machine can use any address in its /64. */
export function ownerOf(remote: string): string {
  const address = plainAddress(remote);
  const network = isIP(address) === 6 ? parseIpRange(`${address}/64`) : undefined;
  if (network === undefined) return address;
  const groups = [112n, 96n, 80n, 64n].map((shift) => ((network.low >> shift) & 0xffffn).toString(16));
  return `${groups.join(':')}::/64`;
}

/** Whether a connection comes from one of the trusted addresses. */
export function isPeer(peers: BlockList, remote: string | undefined): boolean {
  if (remote === undefined) return false;
  const address = plainAddress(remote);
  const version = isIP(address);
  return version !== 0 && peers.check(address, version === 4 ? 'ipv4' : 'ipv6');
}
