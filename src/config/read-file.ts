import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, resolve, sep } from 'node:path';
import { decodeText, UNDECODABLE } from './decode-text.ts';
import { type Parsed, sentenceProblem } from './parsed.ts';
import type { RawSetting } from './variables.ts';

/** A file's text, and its permission bits if the system has them (Windows doesn't). */
export interface FileText {
  readonly text: string;
  readonly mode?: number;
}

/** Reads a small text file, or throws the file system's error. */
export type ReadFile = (path: string) => FileText;

/** The size limit guards against a log file being passed by mistake. It leaves room for an `--auth-file` with 10,000 callers. */
const MAX_MIB = 4;
export const MAX_FILE_BYTES = MAX_MIB * 1024 * 1024;

const GROUP_READ_BIT = 0o040;
const OTHERS_READ_BIT = 0o004;
/** Matches the slash in `certs/ca`, or the extension in `ca.pem`. */
const SLASH_OR_EXTENSION = /[/\\]|\.[A-Za-z]{2,5}$/;
const SHORT_PRINTABLE_TEXT = /^[\x20-\x7e]{1,300}$/;
/** Matches the start of a UUID, a long run of hex digits, the punctuation of `user@realm!name=secret`, or a URL. */
const POSSIBLE_SECRET = /[0-9a-f]{8}-|[0-9a-f]{16}|[@=!]|:\/\//i;

class TooLarge extends Error {}

/** The real {@link ReadFile}: reads up to `maxMiB` from a file or pipe (`/dev/fd/3`), and throws if there is more. */
export function readFileFromDisk(path: string, maxMiB: number = MAX_MIB): FileText {
  const descriptor = openSync(path, 'r');
  try {
    const stat = fstatSync(descriptor);
    const text = decodeText(readUpTo(maxMiB, descriptor));
    return process.platform === 'win32' || !stat.isFile() ? { text } : { text, mode: stat.mode };
  } finally {
    closeSync(descriptor);
  }
}

/** Reads to the end, or throws `TooLarge`. Devices and pipes have no size, so the limit is enforced while reading. */
function readUpTo(maxMiB: number, descriptor: number): Buffer {
  const maxBytes = maxMiB * 1024 * 1024;
  const bytes = Buffer.alloc(maxBytes + 1);
  for (let length = 0; length <= maxBytes;) {
    const bytesRead = readSync(descriptor, bytes, length, bytes.length - length, null);
    if (bytesRead === 0) return bytes.subarray(0, length);
    length += bytesRead;
  }
  throw new TooLarge(`is too large (over ${maxMiB} MiB)`);
}

/**
 * Returns the user's home folder, or a path that doesn't exist if they have neither HOME nor an entry in passwd, as in some
 * containers.
 */
export function homeFolder(): string {
  const fallback = '/nonexistent';
  try {
    return homedir() || fallback;
  } catch {
    return fallback;
  }
}

/**
 * Replaces a leading `~/` with the home folder. Clients start servers without a shell, and Windows' shells pass `~` on as
 * typed.
 */
export function expandTilde(path: string): string {
  return /^~[/\\]/.test(path) ? join(homeFolder(), path.slice(2)) : path;
}

/** Expands `~/`, and resolves any other relative path against `base`. */
export function resolvePath(path: string, base: string): string {
  const expanded = expandTilde(path);
  return isAbsolute(expanded) ? expanded : resolve(base, expanded);
}

const REASONS: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'does not exist'],
  ['ENOTDIR', 'has a file where there should be a directory'],
  ['EACCES', "can't be read by this user"],
  ['EPERM', "can't be read by this user"],
  ['EISDIR', 'is a directory'],
  ['ENAMETOOLONG', 'has too long a name'],
]);

/** The code of a system error, such as `ENOENT`. */
export function codeOf(thrown: unknown): string | undefined {
  return thrown instanceof Error && 'code' in thrown ? String(thrown.code) : undefined;
}

/** Explains why a file can't be read, in a phrase that follows the file name: `is a directory`. */
export function whyUnreadable(error: unknown): string {
  if (error instanceof TooLarge) return error.message;
  const code = codeOf(error) ?? '';
  return REASONS.get(code) ?? `can't be read${/^E[A-Z0-9]+$/.test(code) ? ` (${code})` : ''}`;
}

/** A file's contents and path, plus the name to show in messages. */
export interface NamedFile extends FileText {
  readonly path: string;
  readonly shown: string;
}

/** Returns the full path that a setting names, or why no file can have that name. */
export function parsePath({ text, base }: RawSetting, accepts: string): Parsed<string> {
  const fault = (what: string): Parsed<never> => ({ fault: sentenceProblem(`the file name contains ${what}`, accepts) });
  if (text.includes('\0')) return fault('a NUL character');
  // In JSON, "C:\new\test.pem" is valid, and holds a line break and a tab.
  if (/[\b\f\n\r\t]/.test(text)) return fault('a control character (in JSON, write each backslash twice)');
  if (text.includes(UNDECODABLE)) return fault('an unreadable character (save the file that names it as UTF-8)');
  return { value: resolvePath(text, base) };
}

/** Reads the file that a setting points to. Errors include the file name and the reason, never the contents. */
export function readNamedFile(readFile: ReadFile, given: RawSetting, accepts: string): Parsed<NamedFile> {
  const { value: path, fault } = parsePath(given, accepts);
  if (fault !== undefined) return { fault };
  // A value that doesn't look like a path may be a misplaced secret. Check the raw value, not the resolved path.
  const shown = isSafeToShow(given.text) ? `"${abbreviateHome(path)}"` : 'the file';
  try {
    return { value: { ...readFile(path), path, shown } };
  } catch (error) {
    return { fault: sentenceProblem(`${shown} ${whyUnreadable(error)}`, accepts) };
  }
}

/**
 * Replaces the home folder in a path with `~`. `report --send` passes an error on to a push service, which needn't learn the
 * user's name.
 */
export function abbreviateHome(path: string): string {
  const home = homeFolder();
  return path.startsWith(`${home}${sep}`) ? `~${path.slice(home.length)}` : path;
}

/** Returns a warning if other users can read a file that holds a secret. */
export function permissionWarning(variable: string, file: NamedFile): string | undefined {
  // systemd gives a service its credentials through an ACL, whose mask shows as the group's bits.
  const unsafeBits = isSystemdCredential(file.path) ? OTHERS_READ_BIT : GROUP_READ_BIT | OTHERS_READ_BIT;
  if (file.mode === undefined || (file.mode & unsafeBits) === 0) return undefined;
  const bits = (file.mode & 0o777).toString(8).padStart(3, '0');
  return `${variable}: ${file.shown} contains a secret and can be read by other users (mode ${bits}); chmod 600 it`;
}

function isSystemdCredential(path: string): boolean {
  const directory = process.env['CREDENTIALS_DIRECTORY'];
  return path.startsWith('/run/credentials/') || (directory !== undefined && dirname(path) === resolve(directory));
}

/** True for text that looks like a path and contains nothing like a token or part of its secret. */
function isSafeToShow(path: string): boolean {
  const looksLikePath = SLASH_OR_EXTENSION.test(path) && SHORT_PRINTABLE_TEXT.test(path);
  return looksLikePath && !POSSIBLE_SECRET.test(path);
}
