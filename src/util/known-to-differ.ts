/** Whether two values differ. One that is unknown proves no difference. */
export function areKnownToDiffer(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && b !== undefined && a !== b;
}
