/** Tells whether a cluster's storage or a sync job's remote is a given backup server. */

import { attempt } from '../../api/attempt.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { rawOf, textOf } from '../../api/lenient.ts';
import { readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';

export interface Identity {
  /** The server's name in the settings. */
  readonly server: string;
  /** The configured addresses; hosts are in lower case, and without brackets. */
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
  /** The pinned certificates and the one that the server reports, in upper case. They differ behind a proxy. */
  readonly fingerprints: readonly string[];
}

/** How another configuration refers to a backup server. */
export interface Reference {
  readonly host: string;
  readonly port: number;
  readonly fingerprint: string | undefined;
}

/** Returns the identity from the settings alone, which works while the server is off. */
export function configuredIdentity({ session }: ServerCall): Identity {
  const addresses = session.address.urls.map((url) => {
    const { hostname, port, protocol } = new URL(url);
    return { host: normaliseHost(hostname), port: Number(port || (protocol === 'https:' ? 443 : 80)) };
  });
  return { server: session.name, addresses, fingerprints: session.address.fingerprints };
}

/** Returns the configured identity, plus the fingerprint that the server reports, if the token can read that. */
export const readIdentity = oncePerCall(async (call: ServerCall): Promise<Identity> => {
  const configured = configuredIdentity(call);
  if (!(await readRights(call)).has('Sys.Audit', '/system/status')) return configured;
  // A failure is ignored. Fewer references may match without this fingerprint, and those that don't count as not checked.
  const status = await attempt({}, () => call.get('/nodes/localhost/status', {}));
  const reported = textOf(rawOf(rawOf(status.data?.data)['info'])['fingerprint'])?.toUpperCase();
  return { ...configured, fingerprints: [...configured.fingerprints, ...(reported === undefined ? [] : [reported])] };
});

/**
 * Returns the servers that a reference may mean: those at its address, or else those with its certificate. Several servers can
 * share a wildcard certificate, so confirm a match by what the datastore holds.
 */
export function serversMatching<I extends Identity>(reference: Reference, servers: readonly I[]): readonly I[] {
  const host = normaliseHost(reference.host);
  const byAddress = servers.filter(({ addresses }) =>
    addresses.some((address) => address.host === host && address.port === reference.port),
  );
  const fingerprint = reference.fingerprint?.toUpperCase();
  if (byAddress.length > 0 || fingerprint === undefined) return byAddress;
  return servers.filter(({ fingerprints }) => fingerprints.includes(fingerprint));
}

function normaliseHost(host: string): string {
  return host.toLowerCase().replace(/^\[|\]$|\.$/g, '');
}
