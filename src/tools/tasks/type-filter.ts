/** What `type=` means in list_recent_tasks. */

import { typesCalled } from '../../pve/tasks/task-types.ts';

/** The prefixes of task types, as in `qmstart`, `vzstart` and `qmigrate`. */
const PREFIXES = ['', 'qm', 'vz', 'q'];

/** Returns the types that a word can mean: `start`, `Starts` and `qmstart` all include qmstart. Some of them may not exist. */
export function typesMeant(word: string): ReadonlySet<string> {
  const plain = word.trim().toLowerCase();
  const forms = [word, plain, plain.replace(/s$/, '')];
  return new Set(forms.flatMap((form) => [...typesCalled(form), ...PREFIXES.map((prefix) => prefix + form)]));
}

/** Whether a word means a type that this program knows. Proxmox VE has more, so a listed task can match all the same. */
export function isKnownType(word: string): boolean {
  return [...typesMeant(word)].some((type) => typesCalled(type).length > 0);
}
