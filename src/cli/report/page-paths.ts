/** Where the pages of several clusters go, given one path. */

import { existsSync, statSync } from 'node:fs';
import { extname } from 'node:path';
import { DESCRIPTOR_PATH } from '../replace-file.ts';

const NULL_DEVICE = process.platform === 'win32' ? /^(?:\\\\\.\\)?nul$/i : /^\/dev\/null$/;
const ENDS_WITH_SEPARATOR = /[/\\]$/;

/**
 * Puts the cluster's name before the extension: `report.html` becomes `report.lab.html`, and `report` becomes `report.lab`.
 *
 * Limit: if `--out` has no extension, the page of a cluster called `failed` has the path of the first cluster's failure marker.
 */
export function pathForCluster(path: string, cluster: string): string {
  // A folder stays as it is, so that it is refused for every cluster and no page appears beside it.
  if (NULL_DEVICE.test(path) || isFolder(path)) return path;
  const extension = extname(path);
  return `${path.slice(0, path.length - extension.length)}.${cluster}${extension}`;
}

/** Whether the path leads to a pipe, a terminal or a file that the shell has opened. No other page can lie beside those. */
export function isStream(path: string): boolean {
  if (NULL_DEVICE.test(path) || isFolder(path)) return false;
  return DESCRIPTOR_PATH.test(path) || (existsSync(path) && !statSync(path).isFile());
}

function isFolder(path: string): boolean {
  return ENDS_WITH_SEPARATOR.test(path) || (existsSync(path) && statSync(path).isDirectory());
}
