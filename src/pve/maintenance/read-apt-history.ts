import { cleaned, namedRows } from '../../answer/shown-text.ts';
import { toApiError } from '../../api/errors.ts';
import { boolOf, listOf, type Raw, rowsOf, timeOf } from '../../api/lenient.ts';
import { atLeast } from '../../api/release.ts';
import type { Period } from '../../util/time/period.ts';
import type { Call } from '../api/call.ts';
import { endpoints } from '../api/endpoints.ts';
import { readNodeRelease } from '../inventory/read-node-release.ts';

const HISTORY = '/nodes/{node}/apt/history';

export interface PackageChange {
  readonly name: string;
  /** Such as `install`, `upgrade` or `remove`. */
  readonly action: string | undefined;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

export interface AptRun {
  readonly node: string;
  /** In seconds since the epoch. */
  readonly start: number;
  /** `open` means that the run has no end time, and the node doesn't say whether it is still running. */
  readonly state: 'done' | 'failed' | 'running' | 'interrupted' | 'open';
  readonly error: string | undefined;
  readonly user: string | undefined;
  /** The intended changes. APT logs them before it begins, so a run that failed may not have made them. */
  readonly changes: readonly PackageChange[];
}

/**
 * Reads the runs of APT that began in a period. A release that doesn't offer them gives none.
 *
 * Source: GET /nodes/{node}/apt/history (Sys.Audit on /nodes/{node}).
 */
export async function readAptRuns(call: Call, node: string, { from, to }: Period): Promise<readonly AptRun[]> {
  const release = await readNodeRelease(call, node);
  if (release !== undefined && !atLeast(release, endpoints[HISTORY].sinceOnNode)) return [];
  try {
    const { data } = await call.get(HISTORY, { node }, { since: Math.max(0, Math.floor(from)), until: Math.ceil(to) });
    return listOf(data, 'runs of APT').flatMap((row) => parseRun(node, row) ?? []);
  } catch (thrown) {
    // An older entry node doesn't relay a path that it doesn't know.
    if (toApiError(thrown).kind === 'unsupported-by-this-release') return [];
    throw thrown;
  }
}

function parseRun(node: string, row: Raw): AptRun | undefined {
  const start = timeOf(row['start-time']);
  if (start === undefined) return undefined;
  const changes = namedRows(rowsOf(row['packages']), 'package', (name, change) => ({
    name,
    action: cleaned(change['action']),
    from: cleaned(change['old-version']),
    to: cleaned(change['new-version']),
  }));
  return { node, start, state: stateOf(row), error: cleaned(row['error']), user: cleaned(row['requested-by']), changes };
}

function stateOf(row: Raw): AptRun['state'] {
  if (cleaned(row['error']) !== undefined) return 'failed';
  if (timeOf(row['end-time']) !== undefined) return 'done';
  const isRunning = boolOf(row['running']);
  if (isRunning === undefined) return 'open';
  return isRunning ? 'running' : 'interrupted';
}
