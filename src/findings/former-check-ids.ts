/** Former id → today's id, for the configuration files that still hold one. A former id is never given to another check. */
export const FORMER_CHECK_IDS: ReadonlyMap<string, string> = new Map([
  ['PVE-C05', 'PVE-N11'],
  ['PVE-C06', 'PVE-N12'],
  ['PVE-C07', 'PVE-N13'],
  ['PVE-C08', 'PVE-N14'],
  ['PVE-C09', 'PVE-N15'],
]);

/** Returns today's id for a check id from a saved file, with or without its prefix. */
export function currentCheckId(saved: string): string {
  const id = saved.trim().toUpperCase();
  return FORMER_CHECK_IDS.get(id) ?? FORMER_CHECK_IDS.get(`PVE-${id}`) ?? saved;
}
