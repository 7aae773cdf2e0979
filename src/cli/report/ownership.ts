/**
 * Gathers what shows whether the files at a report's path are its cluster's. They can be another's, because the first
 * cluster's page has no name in its path, and the settings can list another cluster first.
 */

import { createHash } from 'node:crypto';
import { attempt } from '../../api/attempt.ts';
import type { Session } from '../../api/session.ts';
import type { ClusterSettings, Settings } from '../../config/settings.ts';
import { createCall } from '../../pve/api/call.ts';
import { parseClusterStatus } from '../../pve/inventory/read-cluster-status.ts';
import { findOwner, isKnownOnlyByNames, type OtherCluster } from '../../report/compare/subject.ts';
import type { ReportOptions } from '../../report/make-report.ts';
import type { ConfiguredAs, OwnNames, SavedRun } from '../../report/runs.ts';
import { createRuntime } from '../../server/runtime.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { forgetFailure, readFailureMarker } from './failure-marker.ts';

const HASH_DIGITS = 12;

/** How the settings list the report's cluster, if there is one, and the others. */
export interface Listed {
  readonly configuredAs: ConfiguredAs | undefined;
  readonly others: readonly OtherCluster[];
}

/** Asks the other clusters for their names only if the page needs that, as one of an earlier release can. */
export async function readListedClusters(settings: Settings, previous: SavedRun | undefined): Promise<Listed> {
  const { clusters, otherClusters = new Map<string, ClusterSettings>() } = settings;
  const [configuredAs] = [...clusters.values()].map(toConfiguredAs);
  const others = [...otherClusters.values()].map(toConfiguredAs);
  const needsNames = others.length > 0 && previous !== undefined && isKnownOnlyByNames(previous, configuredAs, others);
  if (!needsNames) return { configuredAs, others };
  const runtime = createRuntime({ ...settings, clusters: otherClusters, otherClusters: clusters });
  const reads = others.map(async (other) => ({ ...other, own: await readOwnNames(runtime.session(other.name)) }));
  return { configuredAs, others: await Promise.all(reads).finally(runtime.close) };
}

function toConfiguredAs({ name, urls }: ClusterSettings): ConfiguredAs {
  return { name, addresses: urls.map((url) => createHash('sha256').update(url).digest('hex').slice(0, HASH_DIGITS)) };
}

async function readOwnNames(session: Session): Promise<OwnNames | undefined> {
  const call = createCall(session, { budgetMs: LIMIT_MS.nodeCheck });
  const { data: status } = await attempt({}, async () => parseClusterStatus((await call.get('/cluster/status', {})).data));
  return status && { cluster: status.name, nodes: status.members.map(({ node }) => node) };
}

/** Reads since when this cluster's runs have failed. Another cluster's marker is removed, to make room for this one's. */
export async function readOwnFailure(
  series: string | undefined,
  { configuredAs, others }: Listed,
  notify: (line: string) => void,
): Promise<Pick<ReportOptions, 'failedSince' | 'isFailureAnonymous'>> {
  if (series === undefined) return {};
  const marker = readFailureMarker(series, notify);
  if (marker === undefined) return {};
  const owner = findOwner(marker.cluster, configuredAs, others);
  if (owner === 'own' || owner === 'unknown') return { failedSince: marker.since, isFailureAnonymous: owner === 'unknown' };
  await forgetFailure(series, notify);
  return {};
}
