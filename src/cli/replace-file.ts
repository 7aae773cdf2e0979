/** Replaces a file so that a write which fails leaves the old one whole. */

import { randomBytes } from 'node:crypto';
import type { Stats } from 'node:fs';
import { access, constants, type FileHandle, open, readlink, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { codeOf } from '../config/read-file.ts';

export class UnusableFile extends Error {
  override readonly name = 'UnusableFile';
  /** The error message without the leading path, such as `is a directory`. */
  readonly why: string;

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`${path} ${why}`, options);
    this.why = why;
  }
}

export interface ReplaceOptions {
  /** The mode of a file that doesn't exist yet, before the umask. */
  readonly newMode?: number | undefined;
}

const ANY_WRITE_BIT = 0o222;
/**
 * Matches paths such as `/dev/stdout` and `/dev/fd/3`, which can lead to a file that the shell has opened and may be
 * appending to.
 */
const DESCRIPTOR_PATH = /^\/(?:dev\/(?:stdout|stderr|fd\/)|proc\/)/;

/**
 * Writes a temporary file in the same folder, which must exist, and renames it into place.
 * - The owner and the mode stay the same.
 * - If the path is a link, its target is replaced.
 * - A read-only file is refused, even for root.
 * - A device or a pipe is written to directly.
 *
 * @throws UnusableFile
 */
export async function replaceFile(path: string, text: string, { newMode = 0o666 }: ReplaceOptions = {}): Promise<void> {
  try {
    const oldStats = await undefinedIfMissing(stat(path));
    const isSpecialFile = oldStats !== undefined && !oldStats.isFile();
    if (isSpecialFile || DESCRIPTOR_PATH.test(path)) return await writeFile(path, text);
    if (oldStats !== undefined) await requireWritable(path, oldStats);
    await writeAndRename(await resolveLinks(path), text, oldStats, newMode);
  } catch (thrown) {
    const code = codeOf(thrown);
    throw code === undefined ? thrown : new UnusableFile(path, `can't be written (${code})`, { cause: thrown });
  }
}

/** Throws unless the file itself is writable. Renaming needs only the folder's permission, so it would get round the file's. */
async function requireWritable(path: string, { mode }: Stats): Promise<void> {
  if ((mode & ANY_WRITE_BIT) === 0) throw new UnusableFile(path, 'is read-only; it was left as it is');
  await access(path, constants.W_OK);
}

/** Follows links, also to a file that doesn't exist yet. */
async function resolveLinks(path: string): Promise<string> {
  const existing = await undefinedIfMissing(realpath(path));
  if (existing !== undefined) return existing;
  const link = await undefinedIfMissing(readlink(path));
  return link === undefined ? path : resolveLinks(resolve(await realpath(dirname(path)), link));
}

async function writeAndRename(target: string, text: string, oldStats: Stats | undefined, newMode: number): Promise<void> {
  const draftPath = `${target}.${randomBytes(6).toString('hex')}.tmp`;
  const file = await open(draftPath, 'wx', oldStats === undefined ? newMode : 0o600);
  try {
    try {
      await file.writeFile(text);
      if (oldStats !== undefined) await copyOwnerAndMode(oldStats, file, target);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(draftPath, target);
  } catch (thrown) {
    await rm(draftPath, { force: true });
    throw thrown;
  }
}

async function copyOwnerAndMode({ uid, gid, mode }: Stats, file: FileHandle, target: string): Promise<void> {
  const draftStats = await file.stat();
  try {
    if (draftStats.uid !== uid || draftStats.gid !== gid) await file.chown(uid, gid);
  } catch (thrown) {
    if (codeOf(thrown) !== 'EPERM') throw thrown;
    throw new UnusableFile(target, `would lose its owner (${uid}:${gid}), so it was left as it is; run this as that user`);
  }
  if (draftStats.mode !== mode) await file.chmod(mode);
}

async function undefinedIfMissing<T>(result: Promise<T>): Promise<T | undefined> {
  try {
    return await result;
  } catch (thrown) {
    if (codeOf(thrown) === 'ENOENT') return undefined;
    throw thrown;
  }
}
