import { lstatSync } from 'node:fs';
import { mkdir, readFile, realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { codeOf, whyUnreadable } from '../../config/read-file.ts';
import { systemClock } from '../../util/time/clock.ts';
import {
  createFile,
  explainWriteError,
  type ReplaceOptions,
  replaceFile,
  UnusableFile,
  undefinedIfMissing,
} from '../replace-file.ts';

/** Reads a file, or returns undefined if it doesn't exist. @throws UnusableFile */
export async function readIfExists(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (thrown) {
    if (codeOf(thrown) !== 'ENOENT') throw new UnusableFile(path, whyUnreadable(thrown));
  }
  // A dangling link gives ENOENT too. Refuse it, because writing would replace the link with a file.
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw new UnusableFile(path, "is a link to a file that doesn't exist");
  return undefined;
}

export interface WriteOptions extends ReplaceOptions {
  /** The timestamp for the backup's file name. */
  readonly now?: Date;
}

/**
 * Copies a file and then replaces it, or creates it and its folder. The copy gets the same owner and permissions as the new file.
 * A read-only file is replaced too, because the user has asked for this change.
 *
 * @returns path of the backup, or undefined if there was no file
 * @throws UnusableFile
 */
export async function backupAndWrite(path: string, text: string, options: WriteOptions = {}): Promise<string | undefined> {
  try {
    await mkdir(dirname(path), { recursive: true });
    const target = await undefinedIfMissing(realpath(path));
    const backup = target === undefined ? undefined : await copyBeside(target, options);
    await replaceFile(path, text, { ...options, replacesReadOnly: true });
    return backup;
  } catch (thrown) {
    throw explainWriteError(path, thrown);
  }
}

/** Copies a file to a new name in the same folder. */
async function copyBeside(path: string, options: WriteOptions): Promise<string> {
  const stamp = formatTimestamp(options.now ?? new Date(systemClock.now()));
  const [contents, stats] = await Promise.all([readFile(path), stat(path)]);
  for (let count = 1; ; count += 1) {
    const copy = `${path}.${stamp}${count === 1 ? '' : `-${count}`}.bak`;
    try {
      await createFile(copy, contents, { path, stats }, options);
      return copy;
    } catch (thrown) {
      if (codeOf(thrown) !== 'EEXIST') throw thrown;
    }
  }
}

/** Formats a time as `20261130-174200`, which sorts chronologically and is safe in file names. */
function formatTimestamp(now: Date): string {
  return now.toISOString().replace(/\..*/, '').replaceAll(/[-:]/g, '').replace('T', '-');
}
