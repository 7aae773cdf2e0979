/** Corrects the case of a typed name: `PVE1` becomes `pve1`. Returns it unchanged unless exactly one name matches. */
export function speltAs(typed: string, names: readonly (string | undefined)[]): string {
  const [match, secondMatch] = new Set(names.filter((name) => name?.toLowerCase() === typed.toLowerCase()));
  return match !== undefined && secondMatch === undefined ? match : typed;
}
