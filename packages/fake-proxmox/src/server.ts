/** Serves the cluster over HTTPS, with one shared responder and a server for each externally reachable node. */
import { localNode } from './answer.ts';
import { type EntryNode, startEntryNode } from './entry-node.ts';
import type { FaultSwitch } from './faults.ts';
import { createResponder, type ResponderOptions } from './respond.ts';
import { createAuthority } from './tls.ts';
import type { LoggedRequest } from './types.ts';

export interface DemoServerOptions extends ResponderOptions {
  /** The nodes that can be reached from outside; by default the one marked `local` in the data set. */
  readonly entryNodes?: readonly string[] | undefined;
  /** The first entry node's port on 127.0.0.1; the other nodes use consecutive ports. By default, free ports are chosen. */
  readonly port?: number | undefined;
  /** Connections are closed after this long without data; default 5000. */
  readonly idleTimeoutMs?: number;
}

export interface DemoServer {
  /** `https://127.0.0.1:port` of the first entry node. */
  readonly url: string;
  /** The CA certificate in PEM format. */
  readonly ca: string;
  /** SHA-256 of the first entry node's certificate, `AA:BB:...`. */
  readonly fingerprint: string;
  readonly entryNodes: readonly EntryNode[];
  readonly faults: FaultSwitch;
  /** All requests, oldest first. */
  readonly requests: LoggedRequest[];
  /** The cluster's clock, in epoch milliseconds. */
  now(): number;
  close(): Promise<void>;
}

/** Starts the servers and resolves once they are listening. */
export async function createDemoServer(options: DemoServerOptions): Promise<DemoServer> {
  const { entryNodes: names = [localNode(options.world)], port = 0, idleTimeoutMs = 5000 } = options;
  const responder = createResponder(options);
  const authority = await createAuthority();
  const entryNodes: EntryNode[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(entryNodes.map((entry) => entry.close()));
  };
  try {
    for (const [index, node] of names.entries())
      entryNodes.push(await startEntryNode({ node, responder, authority, port: port === 0 ? 0 : port + index, idleTimeoutMs }));
  } catch (thrown) {
    await close();
    throw thrown;
  }
  const [first] = entryNodes;
  if (first === undefined) throw new Error('a cluster without an entry node can not be asked');
  return {
    url: first.url,
    ca: authority.ca,
    fingerprint: first.fingerprint,
    entryNodes,
    faults: responder.faults,
    requests: responder.requests,
    now: responder.now,
    close,
  };
}
