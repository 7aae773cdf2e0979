/** Handles a call that names a guest and a node that the guest isn't on, as is natural after a migration or a failover. */

import type { Answer } from '../../answer/answer.ts';
import { ApiError } from '../../api/errors.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { phrase } from '../../util/words/phrase.ts';

/**
 * Whether to drop the `node` argument or keep it. A question about the past, or about files, may really mean the guest's
 * former node, so those tools keep the node.
 */
export type IfGuestElsewhere = 'follow the guest' | 'keep the node';

type Arguments = Readonly<Record<string, unknown>>;

/** Runs the tool, and begins its answer with where the guest is. An unknown guest or node is for the tool to report. */
export async function runWithGuestLocated(
  call: Call,
  args: Arguments,
  rule: IfGuestElsewhere | undefined,
  run: (args: Arguments) => Promise<Answer>,
): Promise<Answer> {
  const { node: requestedNode, ...withoutNode } = args;
  if (rule === undefined || requestedNode === undefined || args['vmid'] === undefined) return run(args);
  const { guests, nodes } = await readInventory(call);
  const guest = guests.find(({ vmid }) => vmid === args['vmid']);
  const isKnownNode = nodes.some(({ node }) => node === requestedNode);
  if (guest === undefined || guest.node === requestedNode || !isKnownNode) return run(args);

  const followsGuest = rule === 'follow the guest';
  const answer = await run(followsGuest ? withoutNode : args).catch((thrown: unknown) => {
    if (followsGuest || !(thrown instanceof ApiError) || thrown.kind !== 'node-unreachable') throw thrown;
    throw new ApiError(thrown.kind, phrase`Guest ${guest.vmid} is on ${guest.node}. ${thrown.words}`, {
      hint: 'Leave out node= to ask the other nodes.',
    });
  });
  const contrast = followsGuest ? `not on ${requestedNode}` : `but this covers only ${requestedNode}`;
  return { ...answer, headline: `Guest ${guest.vmid} is on ${guest.node}, ${contrast}. ${answer.headline}` };
}
