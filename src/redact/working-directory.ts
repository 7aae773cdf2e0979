/**
 * Matches `PWD=/root` as written by sudo, `env` and core dumps, where the value is a path. Doesn't match connection strings
 * (`UID=sa; PWD=/x;`), where it is a password. The two differ in spacing: sudo puts a space before each semicolon, and connection
 * strings don't.
 */
const WORKING_DIRECTORY =
  /(?<![^\s"'`(]|\S;\s{1,4})PWD=(["']?)(?:\/[\w.@+/-]*|~(?:\/[\w.@+/-]*)?)\1(?=["'`)\]]*[.,:]?(?:["'\s]|$))/y;

/** Whether the name at this position is the working directory variable rather than a password label. */
export function isWorkingDirectory(text: string, at: number): boolean {
  WORKING_DIRECTORY.lastIndex = at;
  return WORKING_DIRECTORY.test(text);
}
