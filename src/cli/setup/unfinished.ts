/**
 * Marks a first setup that has saved its connection, but not reached its last questions. The settings can't show that: an owner
 * who pressed Ctrl+C has the same as one who wants no client and no backup server.
 */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { resolvePath } from '../../config/read-file.ts';
import { replaceFile } from '../replace-file.ts';

function markerOf(settingsFile: string): string {
  return `${resolvePath(settingsFile, process.cwd())}.unfinished`;
}

/** @throws UnusableFile */
export function markUnfinished(settingsFile: string): Promise<void> {
  return replaceFile(markerOf(settingsFile), 'Setup is not finished. Its next run goes on, and deletes this file.\n');
}

export function isUnfinished(settingsFile: string): boolean {
  return existsSync(markerOf(settingsFile));
}

export function markFinished(settingsFile: string): Promise<void> {
  return rm(markerOf(settingsFile), { force: true });
}
