import { randomBytes } from 'node:crypto';
import { lstatSync } from 'node:fs';
import { chmod, constants, copyFile, mkdir, readFile, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { codeOf, whyUnreadable } from '../../config/read-file.ts';
import { systemClock } from '../../util/time/clock.ts';
import { type ReplaceOptions, UnusableFile } from '../replace-file.ts';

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
  /** The mode to enforce. Without it, an existing file keeps its mode, and a new file gets `newMode`. */
  readonly mode?: number;
  /**
   * Applies access restrictions that can't be set with `mode`. Called for the backup, and for the new file before it is renamed
   * into place.
   */
  readonly protect?: (path: string) => Promise<void>;
  /** The timestamp for the backup's file name. */
  readonly now?: Date;
}

/**
 * Replaces a file's contents atomically: keeps a copy of the old file, writes the new one under another name, and renames it. If
 * the file is a link, its target is replaced.
 *
 * @returns path of the backup, or undefined if there was no file
 * @throws UnusableFile
 */
export async function backupAndWrite(path: string, text: string, options: WriteOptions = {}): Promise<string | undefined> {
  try {
    return await replace(path, text, options);
  } catch (thrown) {
    const code = codeOf(thrown);
    throw code === undefined ? thrown : new UnusableFile(path, `can't be written (${code})`);
  }
}

async function replace(path: string, text: string, options: WriteOptions): Promise<string | undefined> {
  const { mode: enforcedMode, newMode: modeIfNew = 0o666, protect, now = new Date(systemClock.now()) } = options;
  await mkdir(dirname(path), { recursive: true });
  const target = await realpath(path).catch((thrown: unknown) => {
    if (codeOf(thrown) === 'ENOENT') return path;
    throw thrown;
  });
  const oldStats = await stat(target).catch(() => undefined);
  const backup = oldStats === undefined ? undefined : await copyBeside(target, formatTimestamp(now));
  if (backup !== undefined) {
    // Restrict access to the backup too. It was copied with the old file's permissions, which could expose a secret to other users.
    if (enforcedMode !== undefined) await chmod(backup, enforcedMode);
    await protect?.(backup);
  }
  const draftPath = `${target}.${randomBytes(6).toString('hex')}.tmp`;
  const defaultMode = oldStats === undefined ? modeIfNew : oldStats.mode & 0o777;
  try {
    await writeFile(draftPath, text, { flag: 'wx', mode: enforcedMode ?? defaultMode });
    await protect?.(draftPath);
    await rename(draftPath, target);
  } catch (thrown) {
    await rm(draftPath, { force: true });
    throw thrown;
  }
  return backup;
}

/** Copies a file to a new name in the same folder. */
async function copyBeside(path: string, stamp: string): Promise<string> {
  for (let count = 1; ; count += 1) {
    const copy = `${path}.${stamp}${count === 1 ? '' : `-${count}`}.bak`;
    try {
      await copyFile(path, copy, constants.COPYFILE_EXCL);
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
