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
/** Captures an IPv6 address in brackets or any other host, and then the port. Host and port can each be missing. */
const HOST_AND_PORT = /^(?:\[([0-9a-fA-F:.]+)\]|([^[\]:]*))(?::(\d{1,5}))?$/;

/**
 * Parses `host:port`, `host`, `:port`, `port` or an empty string, taking missing parts from `fallback`. Port 0 means any free port.
 */
export function parseListenAddress(text: string, fallback: ListenAddress): Parsed<ListenAddress> {
  const invalid: Parsed<ListenAddress> = { fault: { what: 'is not an address to listen on', accepts: ACCEPTS } };
  if (text === '') return { value: fallback };
  const match = HOST_AND_PORT.exec(text);
  // A bare IPv6 address has no port after it.
  if (match === null) return isIP(text) === 6 ? { value: { host: text, port: fallback.port } } : invalid;
  const [, ipv6, name = '', port] = match;
  const isOnlyPort = ipv6 === undefined && port === undefined && /^\d{1,5}$/.test(name);
  if (isOnlyPort) return withPort(fallback.host, name);
  const host = ipv6 ?? (name || fallback.host);
  const isValidHost = ipv6 === undefined ? HOST_NAME.test(host) : isIP(ipv6) === 6;
  if (!isValidHost) return invalid;
  return port === undefined ? { value: { host, port: fallback.port } } : withPort(host, port);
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
    const isValidPrefix = bits === undefined || (/^\d{1,3}$/.test(bits) && length <= maxLength);
    if (version === 0 || !isValidPrefix) {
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
export function machineKey(remote: string): string {
  const address = plainAddress(remote);
  const network = isIP(address) === 6 ? parseIpRange(`${address}/64`) : undefined;
  if (network === undefined) return address;
  // The first four 16-bit groups of the address.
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
