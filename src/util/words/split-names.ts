/** Splits a list of names at commas or spaces, since PowerShell hands a bare `a,b` to npm's launcher as `a b`. Empty names stay. */
export function splitNames(list: string): readonly string[] {
  return list.split(',').flatMap((part) => part.trim().split(/\s+/));
}
