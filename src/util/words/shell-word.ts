/**
 * Quotes a word for the shell. People paste suggested commands into a root shell, and a user name may contain quotes or `$(...)`.
 */
export function shellQuoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/** Quotes a word only if it contains characters that may be special to the shell. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : shellQuoted(word);
}

const SINGLE_QUOTED = /^'((?:[^']|'\\'')+)'$/;
const DOUBLE_QUOTED = /^"([^"]+)"$/;

/** Undoes `shellQuoted`, or the double quotes of Windows. Any other text stays as it is. */
export function withoutShellQuotes(text: string): string {
  return SINGLE_QUOTED.exec(text)?.[1]?.replaceAll("'\\''", "'") ?? text.replace(DOUBLE_QUOTED, '$1');
}

/** What cmd.exe or PowerShell acts on even between double quotes. A `$` that no name follows is plain text. */
const ACTIVE_ON_WINDOWS = /["“”„`%\p{Cc}]|\$(?![\\ ]|$)/gu;

/**
 * Quotes a word for both cmd.exe and PowerShell, because we can't know which of them it is pasted into. They share no way of
 * escaping, so a character that either would act on becomes `?`. The command then fails, instead of running a cluster's text.
 */
function windowsWord(word: string): string {
  if (/^(?:--)?\w[\w=:./-]*$/.test(word)) return word;
  // A backslash before the closing quote would escape it.
  return `"${word.replace(ACTIVE_ON_WINDOWS, '?').replace(/\\+$/, '$&$&')}"`;
}

/** Quotes a word for the shell of a desktop. A command for a Proxmox node always uses `shellWord`. */
export function wordFor(platform: string, word: string): string {
  return platform === 'win32' ? windowsWord(word) : shellWord(word);
}

/** A value that neither cmd.exe nor PowerShell acts on between single quotes. It can have double quotes around it. */
const INERT_ON_WINDOWS = /^("?)[^"'‘’‚‛&|<>^%\p{Cc}]+\1$/u;

/**
 * Quotes the value of a tool's argument. Most calls are read by a model, which needs the exact value. So on Windows too, a plain
 * value stays bare, and one that double quotes would change gets single ones where that is safe. The tool removes them if
 * cmd.exe passes them on.
 */
export function argumentFor(platform: string, value: string): string {
  if (shellWord(value) === value) return value;
  const word = wordFor(platform, value);
  const isChanged = withoutShellQuotes(word) !== value;
  return isChanged && INERT_ON_WINDOWS.test(value) ? shellQuoted(value) : word;
}
