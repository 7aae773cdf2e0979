/** Changes the file of accepted findings, and keeps the owner's comments and layout. */

import { mkdir, open, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type AcceptedFile, hasNoList, parseAccepted } from '../../config/accepted-file.ts';
import { ConfigErrors } from '../../config/config-error.ts';
import { acceptanceSchema } from '../../config/config-schema.ts';
import { decodeText } from '../../config/decode-text.ts';
import { withPlainIndents } from '../../config/json-file.ts';
import { codeOf, MAX_FILE_BYTES } from '../../config/read-file.ts';
import type { Acceptance } from '../../config/settings.ts';
import { entryText } from '../../findings/accept-text.ts';
import { systemClock } from '../../util/time/clock.ts';
import { readIfExists } from '../clients/backup-and-write.ts';
import { appendJsonc, removeJsonc } from '../clients/jsonc-edit.ts';
import { decodeForEditing } from '../editable-text.ts';
import { replaceFile, UnusableFile } from '../replace-file.ts';

const LIST_JSON_PATH = ['accepted'];
const EMPTY_LIST = '{\n  "accepted": []\n}\n';
const NEW_FILE = `// Findings that you have accepted. The accept command edits this file, and keeps your comments.\n${EMPTY_LIST}`;

export interface Edit {
  readonly add: readonly Acceptance[];
  /** Picks the entries to remove. */
  removes(entry: Acceptance): boolean;
}

/** @throws UnusableFile */
export async function readEntries(path: string): Promise<readonly Acceptance[]> {
  return [...parseEntries(await readText(path, decodeText), path).values()];
}

/** Writes the whole change or nothing. Entries that can't be read stay as they are. @throws UnusableFile */
export async function editEntries(path: string, { add, removes }: Edit): Promise<void> {
  await whileLocked(path, async () => {
    const oldText = await readText(path, (bytes) => decodeForEditing(path, bytes));
    const removedIndexes = [...parseEntries(oldText, path)].flatMap(([index, entry]) => (removes(entry) ? [index] : []));
    const text = appendJsonc(removeJsonc(oldText, LIST_JSON_PATH, new Set(removedIndexes)), LIST_JSON_PATH, ...add);
    if (Buffer.byteLength(text) > MAX_FILE_BYTES) throw new UnusableFile(path, 'would get too large; it was left as it is');
    // Before writing, check that the new text parses, and that no new entry would be skipped as invalid.
    parseEntries(text, path);
    const invalid = add.find((entry) => !acceptanceSchema.safeParse(entry).success);
    if (invalid !== undefined)
      throw new UnusableFile(path, `can't hold an entry for ${entryText(invalid)}; it was left as it is`);
    await replaceFile(path, text);
  });
}

/** Returns the file's text, with an empty list if it has none or doesn't exist. */
async function readText(path: string, decode: (bytes: Uint8Array) => string): Promise<string> {
  const bytes = await readIfExists(path);
  const text = withPlainIndents(bytes === undefined ? '' : decode(bytes));
  if (text.trim() === '') return NEW_FILE;
  return hasNoList(text) ? `${text.trimEnd()}\n${EMPTY_LIST}` : text;
}

function parseEntries(text: string, path: string): AcceptedFile['entries'] {
  try {
    return parseAccepted(text).entries;
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    throw new UnusableFile(path, `was left as it is: ${thrown.problems.map(({ message }) => message).join('; ')}`);
  }
}

const LOCK_TRIES = 50;
const LOCK_PAUSE_MS = 100;

/** Runs the change under a lock file, so that two commands at once don't overwrite each other's entries. */
async function whileLocked(path: string, change: () => Promise<void>): Promise<void> {
  const lock = `${path}.lock`;
  for (let tries = 1; !(await tryToLock(lock, path)); tries += 1) {
    if (tries === LOCK_TRIES) throw new UnusableFile(path, `is being changed by another command; if none runs, remove ${lock}`);
    await systemClock.sleep(LOCK_PAUSE_MS);
  }
  try {
    await change();
  } finally {
    await rm(lock, { force: true });
  }
}

async function tryToLock(lock: string, path: string): Promise<boolean> {
  try {
    await mkdir(dirname(lock), { recursive: true });
    await (await open(lock, 'wx')).close();
    return true;
  } catch (thrown) {
    const code = codeOf(thrown);
    if (code === 'EEXIST') return false;
    throw new UnusableFile(path, `can't be written (${code})`);
  }
}
