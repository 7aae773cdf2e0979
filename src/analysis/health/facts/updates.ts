/** Facts about subscriptions, repositories and updates. */

import { readRepositories, readUpdates } from '../../../pve/maintenance/read-updates.ts';
import { readSubscription } from '../../../pve/nodes/read-node-status.ts';
import { type Facts, nodeFact } from '../read/define-fact.ts';

export const updateFacts = {
  subscriptions: nodeFact('subscriptions', readSubscription, { quotesNothing: true }),
  repositories: nodeFact('package sources', readRepositories, { quotesNothing: true }),
  updates: nodeFact('available updates', readUpdates, { quotesNothing: true }),
} as const satisfies Facts;
