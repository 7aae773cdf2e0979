/** Reads what tells a cluster from another. A value that can't be read is missing, and proves nothing. */

import { attempt } from '../../api/attempt.ts';
import type { ClusterIdentity } from '../../config/settings.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { type Member, parseClusterStatus } from '../inventory/read-cluster-status.ts';
import { readCertificates } from './read-certificates.ts';

const CA_FINGERPRINT_DIGITS = 16;

export interface IdentityDetails {
  readonly identity: ClusterIdentity;
  readonly members: readonly Member[];
  /** The node whose certificates were read, and the names in them. */
  readonly node: string | undefined;
  readonly certificateNames: readonly string[];
}

/** Source: GET /cluster/status, and one node's /certificates/info. */
export async function readClusterIdentity(call: Call, { nodes }: Inventory): Promise<IdentityDetails> {
  const { data: status } = await attempt({}, async () => parseClusterStatus((await call.get('/cluster/status', {})).data));
  const members = status?.members ?? [];
  // The node that takes our requests is the one that is known to answer.
  const node = (members.find(({ local }) => local) ?? nodes.find(({ status }) => status === 'online'))?.node;
  const { data: certificates = [] } = await attempt({ node }, async () =>
    node === undefined ? [] : readCertificates(call, node),
  );
  const ca = certificates
    .find(({ use }) => use === 'ca')
    ?.fingerprint?.replaceAll(':', '')
    .slice(0, CA_FINGERPRINT_DIGITS);
  return { identity: { name: status?.name, ca }, members, node, certificateNames: certificates.flatMap(({ san }) => san) };
}
