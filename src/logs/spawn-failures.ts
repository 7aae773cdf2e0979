/**
 * Recognises the lines in which systemd says why it can't spawn a unit's program. Its child logs them under that program's
 * name in parentheses, such as `(backup.sh)`.
 */

const CHILD = /^\([^\s()]+\)$/;
const UNIT = String.raw`[\w@.\\:-]+\.(?:service|socket|mount|swap)`;
const PATH = String.raw`[\w./@+-]+`;
const STEPS: readonly string[] = [
  `Failed at step [A-Z_]+ spawning ${PATH}`,
  `(?:Failed|Unable) to (?:locate executable|execute) '?${PATH}'?`,
  `Failed to (?:set up|determine|change|adjust|apply|drop|attach to) [A-Za-z ]{1,60}(?: in /${PATH}|:? /${PATH})?`,
  'Changing to the requested (?:working|root) directory failed',
];
/** The whole line must match, which leaves no room for arguments or values. It ends with the text of an errno. */
const FAILURE = new RegExp(`^${UNIT}: (?:${STEPS.join('|')}): [A-Z][A-Za-z /-]{1,50}$`);

export function isChildOfSystemd(program: string): boolean {
  return CHILD.test(program);
}

export function isSpawnFailure(message: string): boolean {
  return FAILURE.test(message);
}
