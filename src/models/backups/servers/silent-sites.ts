/**
 * Tells why a configured backup server gave no list for a datastore (a *site*). If a read failed, the site is *silent*, and a
 * failed verification may be unseen there. A site that the token has no privilege for counts as if its server weren't configured.
 */

import { type Gaps, type ReadProblem, ranOutOfTime } from '../../../api/reading.ts';
import { visibleGroupsAt } from '../../../pbs/datastores/read-datastores.ts';
import type { ServerPlace } from '../../backup-server/copy-routes.ts';
import type { ListedServer } from '../../backup-server/read-servers.ts';
import { siteAt } from './listing.ts';

/** These are answers, and not failures. */
const LASTING_PROBLEMS: ReadonlySet<ReadProblem['kind']> = new Set(['not-found', 'unsupported-by-this-release']);

export function mayHaveFailed(site: string, gaps: Gaps): boolean {
  return ranOutOfTime(gaps) || gaps.problems.some((problem) => leavesSiteUnread(problem, site));
}

function leavesSiteUnread({ kind, where: { server, datastore } }: ReadProblem, site: string): boolean {
  if (server === undefined || LASTING_PROBLEMS.has(kind)) return false;
  // Storages are matched to a server by its certificate. If the whole server fails, that is unknown, so any site may be on it.
  if (datastore === undefined) return true;
  const withoutNamespace = datastore.replace(/\/.*/, '');
  return site === siteAt({ server, datastore: withoutNamespace });
}

/** Whether the place's datastore didn't open, although the token has the privilege. A refusal leaves no problem in the gaps. */
export function hasFailedToOpen(place: ServerPlace, servers: readonly ListedServer[]): boolean {
  const server = servers.find((each) => each.server === place.server);
  if (server === undefined || visibleGroupsAt(server.rights, place) !== 'all') return false;
  return server.stores.some(({ datastore, state }) => datastore === place.datastore && state === 'unknown');
}
