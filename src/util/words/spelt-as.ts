/** The one name that differs from what was typed at most in case, or else what was typed. */
export function speltAs(typed: string, names: readonly (string | undefined)[]): string {
  const [match, secondMatch] = new Set(names.filter((name) => name?.toLowerCase() === typed.toLowerCase()));
  return match !== undefined && secondMatch === undefined ? match : typed;
}
