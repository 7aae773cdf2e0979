/** A run that can't read the cluster leaves the last report as it is, and notes that in a file beside it. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { codeOf } from '../../config/read-file.ts';
import type { ConfiguredAs } from '../../report/runs.ts';

export interface FailureMarker {
  /** When the first run since the last report failed, in seconds since the epoch. */
  readonly since: number;
  /** The cluster that failed, which needn't be the page's. Earlier releases didn't note it. */
  readonly cluster: ConfiguredAs | undefined;
}

const MARKER_TEXT = "The report has failed since this file's time. The next report that succeeds removes it.\n";
const CLUSTER_LINE = /^Cluster: (.+)$/m;

function markerPath(reportPath: string): string {
  return `${reportPath}.failed`;
}

/** @returns why the failure can't be noted, if it can't */
export async function noteFailure(reportPath: string, cluster: ConfiguredAs | undefined): Promise<string | undefined> {
  // A pipe can't have a marker file beside it.
  if (existsSync(reportPath) && !statSync(reportPath).isFile()) return undefined;
  const clusterLine = cluster === undefined ? '' : `Cluster: ${[cluster.name, ...cluster.addresses].join(' ')}\n`;
  try {
    await writeFile(markerPath(reportPath), MARKER_TEXT + clusterLine, { flag: 'wx', mode: 0o600 });
    return undefined;
  } catch (thrown) {
    const code = codeOf(thrown);
    if (code === 'EEXIST') return undefined;
    return `${markerPath(reportPath)} can't be written (${code}), so no report will say when this is over`;
  }
}

export function readFailureMarker(reportPath: string, notify: (line: string) => void): FailureMarker | undefined {
  const path = markerPath(reportPath);
  if (!existsSync(path)) return undefined;
  return { since: Math.floor(statSync(path).mtimeMs / 1000), cluster: readFailedCluster(path, notify) };
}

function readFailedCluster(path: string, notify: (line: string) => void): ConfiguredAs | undefined {
  try {
    const [name, ...addresses] = CLUSTER_LINE.exec(readFileSync(path, 'utf8'))?.[1]?.split(' ') ?? [];
    return name === undefined ? undefined : { name, addresses };
  } catch (thrown) {
    // Another user's run may have written it. Its time still counts.
    notify(`${path} can't be read (${codeOf(thrown)})`);
    return undefined;
  }
}

export async function forgetFailure(reportPath: string, notify: (line: string) => void): Promise<void> {
  await rm(markerPath(reportPath)).catch((thrown: unknown) =>
    notify(`${markerPath(reportPath)} can't be removed (${codeOf(thrown)})`),
  );
}
