import type { Server } from 'node:net';
import { isLoopback } from '../../config/loopback.ts';
import { isPeer, machineKey, plainAddress } from './address.ts';
import { createLimiter } from './limiter.ts';
import type { AuthMode } from './options.ts';

/** Total connection limit, far higher than normal use requires. */
const MAX_CONNECTIONS = 4_096;
/**
 * Limit per address or IPv6 /64, so that an unauthenticated client can't use up all connections. Generous, because a team may share
 * an address.
 */
const MAX_PER_ADDRESS = MAX_CONNECTIONS / 4;

export interface ConnectionBounds {
  /** True for addresses that many callers share, such as a proxy's. */
  readonly isExempt: (address: string) => boolean;
  /** Called for every rejected connection. */
  readonly refused: (address: string | undefined) => void;
  readonly maxPerAddress?: number;
}

/** Limits the connections in total and per address. Connections beyond a limit are closed before anything is read from them. */
export function limitConnections(server: Server, { isExempt, refused, maxPerAddress = MAX_PER_ADDRESS }: ConnectionBounds): void {
  // Reuse the request limiter to count each address's open connections, with its rate limit switched off.
  const limiter = createLimiter();
  const limits = { ratePerMinute: Number.MAX_SAFE_INTEGER, maxConcurrent: maxPerAddress };
  server.maxConnections = MAX_CONNECTIONS;
  server.on('drop', (connection) => refused(connection?.remoteAddress));
  server.on('connection', (socket) => {
    const { remoteAddress = '' } = socket;
    if (isExempt(remoteAddress)) return;
    const admission = limiter.admit(machineKey(remoteAddress), limits);
    if (admission.refused === undefined) {
      socket.once('close', admission.release);
      return;
    }
    socket.destroy();
    refused(remoteAddress);
  });
}

/** Whether many callers can come from the same address: a trusted proxy, or this machine. */
export function isSharedAddress(address: string, auth: AuthMode): boolean {
  return isLoopback(plainAddress(address)) || (auth.kind === 'proxy' && isPeer(auth.peers, address));
}
