/** Opens the connections of a report. */

import { endpointIn } from '../../api/allow-list.ts';
import { createSender, type OpenSender } from '../../api/http-client.ts';
import type { Session } from '../../api/session.ts';
import type { ConnectionSettings, Settings } from '../../config/settings.ts';
import { type BackupServerEndpoint, endpoints } from '../../pbs/api/endpoints.ts';
import { createRuntime, type Runtime } from '../../server/runtime.ts';
import { systemClock } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

export function createReportRuntime(settings: Settings, open?: OpenSender): Runtime {
  const { clusters, backupServers } = settings;
  const marked = { ...settings, clusters: markForReport(clusters), backupServers: markForReport(backupServers) };
  return createRuntime(marked, systemClock, open);
}

/** Marks the connections as a report's, which waits longer for a response than a chat does. */
function markForReport<C extends ConnectionSettings>(connections: ReadonlyMap<string, C>): ReadonlyMap<string, C> {
  return new Map([...connections].map(([name, connection]) => [name, { ...connection, isForReport: true }]));
}

/** The runtimes for the reports of several clusters. */
export interface SharedRuntimes {
  /** @param settings narrowed to one cluster */
  open(settings: Settings, onResponse: () => void): Runtime;
  /** Closes the backup servers' connections, which closing one of the runtimes leaves open. */
  close(): Promise<void>;
}

/**
 * All reports use the same session with each backup server. Its limit on concurrent requests then holds for them together,
 * and none takes another's request for one that hangs.
 */
export function createSharedRuntimes(allSettings: Settings): SharedRuntimes {
  const shared = createReportRuntime(allSettings);
  const servers = shared.backupServers().map(withKeptListings);
  return {
    open: (settings, onResponse) => ({ ...createReportRuntime(settings, notifying(onResponse)), backupServers: () => servers }),
    close: shared.close,
  };
}

/**
 * Caches what is read from a datastore, so that reports which overlap read it once. Such requests go one at a time, and on slow
 * disks the last report would run out of time. No report gets a response from before it began, because it clears the cache.
 */
function withKeptListings(session: Session): Session {
  const cachePolicy = { ms: LIMIT_MS.everyGuest };
  return {
    ...session,
    get(path, params, query, requester) {
      const opensDatastore = endpointIn<BackupServerEndpoint>(endpoints, path).opens !== 'no-datastore';
      return session.get(path, params, query, opensDatastore ? { ...requester, cachePolicy } : requester);
    },
  };
}

function notifying(onResponse: () => void): OpenSender {
  return (settings) => {
    const sender = createSender(settings);
    return { ...sender, get: (...request) => sender.get(...request).finally(onResponse) };
  };
}
