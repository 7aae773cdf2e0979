import { type Params, type Query, withoutPlaceholders } from '../../api/allow-list.ts';
import type { Route } from '../../api/product.ts';
import { phrase, variable, type Words } from '../../util/words/phrase.ts';
import { blockingOf, resourcesOf } from './blocking.ts';
import { isRelayed } from './endpoints.ts';

/**
 * Lengthens the timeout for the state of a node's storages. A node waits up to 12 s for a share whose server is gone, and
 * then says which one it is.
 */
const STORAGES_TIMEOUT_FACTOR = 1.3;

/** Names the node and the part of it that must be working for a request to succeed. */
export function routeOf(path: string, params: Params, query: Query = {}): Route {
  const blocking = blockingOf({ path, query });
  const timeouts = resourcesOf({ path }).includes('storages') ? STORAGES_TIMEOUT_FACTOR : 1;
  return { ...targetOf(path, params), blocking, timeouts, isSentOnce: blocking?.isBounded === false };
}

function targetOf(path: string, params: Params): Route {
  // If Ceph hangs, so do all of its endpoints.
  const isCeph = path.includes('/ceph/');
  if (path === '/cluster/resources') return { part: path, isVital: true };
  if (!isRelayed(path)) return { part: isCeph ? 'Ceph' : withoutPlaceholders(path) };
  const node = String(params['node']);
  return { node, part: phrase`${isCeph ? 'Ceph' : partOf(path, params)} on node ${variable('node', node)}` };
}

function partOf(path: string, { storage, vmid }: Params): Words {
  if (storage !== undefined) return phrase`storage ${variable('storage', storage)}`;
  if (vmid === undefined) return withoutPlaceholders(path.replace('/nodes/{node}/', ''));
  if (path.includes('/agent/')) return phrase`the guest agent of ${variable('vmid', vmid)}`;
  // A status waits for the guest itself. Its configuration is a file on the node, which can be read even if the guest is stuck.
  if (path.endsWith('/status/current')) return phrase`the status of guest ${variable('vmid', vmid)}`;
  return phrase`guest ${variable('vmid', vmid)}`;
}
