/**
 * Finds out whether a node's lost requests have ended. The session's *ledger* records them, and the limiter counts each as
 * blocking one of the node's API workers until it is removed. `readViaGate` sends a request through the gate and that limiter.
 */

import { attempt } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import type { Call } from '../../pve/api/call.ts';
import { lostRequestsOn, type UnboundedRequest } from '../../pve/api/lost-requests.ts';
import { ifReadable, isStatdStopped } from '../../pve/api/node-signs.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readJournal } from '../../pve/logs/read-journal.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/** Retries a node's lost requests, even those that no other read depends on. Returns those that are still lost. */
export async function retryLost({ session: { ledger }, readViaGate }: Call, node: string): Promise<readonly UnboundedRequest[]> {
  // `needsBoot`: only the node's boot time can show whether a recorded request went to it, or to a namesake in another cluster.
  if (lostRequestsOn(ledger, node).length > 0 || ledger.needsBoot(node)) await triggerReview(readViaGate, node);
  for (const { status, request } of lostRequestsOn(ledger, node))
    if (status === 'timed out' && request !== undefined) await ifReadable(readViaGate(request));
  return lostRequestsOn(ledger, node);
}

/**
 * Makes the gate review the node's lost requests. It does so before any request that can hang, so this sends one, and the
 * response doesn't matter.
 */
function triggerReview(readViaGate: Call['readViaGate'], node: string): Promise<unknown> {
  return isStatdStopped(readViaGate, node);
}

/** How much of a journal is searched for a restart. The owner usually asks soon after it. */
const RESTART_SEARCH = { maxLines: 5_000, maxMs: LIMIT_MS.restartSearch };

/**
 * Forgets the requests that were lost before pvedaemon was restarted, which gave it new workers. A restart from a
 * shell shows only in the journal.
 */
export async function noticeRestarts(call: Call, { nodes, clockAhead }: Inventory): Promise<void> {
  const { ledger } = call.session;
  const sentAtByClusterClock = ({ sentAt }: UnboundedRequest): number => sentAt / 1000 + clockAhead;
  const searches = nodes.map(async ({ node, status }) => {
    const lostRequests = lostRequestsOn(ledger, node);
    const [oldest] = lostRequests;
    if (oldest === undefined || status !== 'online' || call.journal !== 'allowed') return;
    if (!(await call.rights.has('Sys.Syslog', `/nodes/${node}`))) return;
    await readJournal(call, { node, since: Math.floor(sentAtByClusterClock(oldest)), ...RESTART_SEARCH }, (entries) => {
      const restart = entries.find(
        ({ program, message }) => program === 'pvedaemon' && /^(?:re)?starting server/.test(message.text),
      );
      if (restart === undefined) return undefined;
      lostRequests.filter((request) => sentAtByClusterClock(request) < restart.time).forEach(ledger.remove);
      return 'enough';
    });
  });
  // Without the journal the requests stay lost, which the answer says.
  await withTimeout(call, RESTART_SEARCH.maxMs).wait(Promise.all(searches.map((search) => attempt({}, () => search))));
}
