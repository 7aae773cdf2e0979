/**
 * Matches `PWD=/root` as written by sudo, `env` and core dumps, but not a password in a connection string (`UID=sa; PWD=/x;`). They
 * can be told apart because sudo puts a space before each semicolon.
 */
const WORKING_DIRECTORY =
  /(?<![^\s"'`(]|\S;\s{1,4})PWD=(["']?)(?:\/[\w.@+/-]*|~(?:\/[\w.@+/-]*)?)\1(?=["'`)\]]*[.,:]?(?:["'\s]|$))/y;

/** Whether the text at this position is the shell's working directory (`PWD=/some/path`) rather than a password. */
export function isWorkingDirectory(text: string, at: number): boolean {
  WORKING_DIRECTORY.lastIndex = at;
  return WORKING_DIRECTORY.test(text);
}
