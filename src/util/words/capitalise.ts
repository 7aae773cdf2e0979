/** Matches a first word that can only be a name: `vmbr0`, `check_health`, `root@pam`, `main/office`. */
const STARTS_WITH_NAME = /^[a-z.-]+[\d_@/]/i;

/**
 * Gives a text its first capital, unless it plainly begins with a name. A name such as `oak` can't be told from a word, so
 * put a noun before a name: `node oak`.
 */
export function capitalise(text: string): string {
  return STARTS_WITH_NAME.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}
