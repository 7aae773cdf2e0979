/**
 * Marks a first setup that has saved its connection, but not reached its last questions. The settings can't show that: an owner
 * who pressed Ctrl+C has the same as one who wants no client and no backup server. The marker only changes suggestions, so
 * a failure to write or delete it never stops setup.
 */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { codeOf, resolvePath } from '../../config/read-file.ts';
import { replaceFile, UnusableFile } from '../replace-file.ts';
import type { Dialog } from './dialog.ts';

function markerOf(settingsFile: string): string {
  return `${resolvePath(settingsFile, process.cwd())}.unfinished`;
}

export async function markUnfinished(ui: Dialog, settingsFile: string): Promise<void> {
  try {
    await replaceFile(markerOf(settingsFile), 'Setup is not finished. Its next run goes on, and deletes this file.\n');
  } catch (thrown) {
    if (!(thrown instanceof UnusableFile)) throw thrown;
    ui.warn(`${thrown.message}. If you stop setup now, its next run won't know that it wasn't finished.`);
  }
}

export function isUnfinished(settingsFile: string): boolean {
  return existsSync(markerOf(settingsFile));
}

export async function markFinished(ui: Dialog, settingsFile: string): Promise<void> {
  const marker = markerOf(settingsFile);
  await rm(marker, { force: true }).catch((thrown: unknown) =>
    ui.warn(`${marker} can't be deleted (${codeOf(thrown)}). Delete it yourself, or setup will repeat its first suggestions.`),
  );
}
