/**
 * Matches `PWD=/root` as sudo, `env` and core dumps write it: a path, not a password. In connection strings `PWD` is a password
 * (`UID=sa; PWD=/x;`). There, a semicolon directly follows the value or the word before `PWD`; sudo puts a space before semicolons.
 */
const WORKING_DIRECTORY =
  /(?<![^\s"'`(]|\S;\s{1,4})PWD=(["']?)(?:\/[\w.@+/-]*|~(?:\/[\w.@+/-]*)?)\1(?=["'`)\]]*[.,:]?(?:["'\s]|$))/y;

/** Whether the name at this position is the working directory variable rather than a password label. */
export function isWorkingDirectory(text: string, at: number): boolean {
  WORKING_DIRECTORY.lastIndex = at;
  return WORKING_DIRECTORY.test(text);
}
