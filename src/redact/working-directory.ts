/**
 * Matches `PWD=/root` as written by sudo, `env` and core dumps, where the value is a path. Doesn't match connection strings
 * (`UID=sa; PWD=/x;`), where it is a password. The two differ in spacing: sudo puts a space before each semicolon, and connection
 * strings don't.
 */
const WORKING_DIRECTORY =
  /(?<![^\s"'`(]|\S;\s{1,4})PWD=(["']?)(?:\/[\w.@+/-]*|~(?:\/[\w.@+/-]*)?)\1(?=["'`)\]]*[.,:]?(?:["'\s]|$))/y;

/** Whether the text at this position is the shell's working directory (`PWD=/some/path`) rather than a password. */
export function isWorkingDirectory(text: string, at: number): boolean {
  WORKING_DIRECTORY.lastIndex = at;
  return WORKING_DIRECTORY.test(text);
}
