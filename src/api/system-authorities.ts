import tls from 'node:tls';
import { unique } from '../util/collections/unique.ts';

/**
 * Returns the CAs of Node.js and of the system, or undefined for those of Node.js alone. It can read the system's from 22.15 on.
 * On a managed Mac, that can block it for ten seconds (nodejs/node#63313).
 */
export function readTrustedAuthorities(): string[] | undefined {
  // The cast adds a function that the types of Node.js 20 lack.
  const { getCACertificates: read } = tls as { getCACertificates?: (store: string) => string[] };
  if (read === undefined || process.platform === 'darwin') return undefined;
  return unique([...read('default'), ...read('system')]);
}
