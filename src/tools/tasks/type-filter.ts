/** What `type=` means in list_recent_tasks. */

import { type Action, typesCalled, typesOf } from '../../pve/tasks/task-types.ts';

/** The prefixes of task types, as in `qmstart`, `vzstart` and `qmigrate`. */
const PREFIXES = ['', 'qm', 'vz', 'q'];

/** Everyday words, with the actions that they cover. Someone who asks who stopped a guest doesn't know which button was used. */
const EVERYDAY_WORDS: readonly { readonly words: readonly string[]; readonly actions: readonly Action[] }[] = [
  { words: ['stop', 'stopped', 'shutdown', 'shut down', 'poweroff'], actions: ['stop', 'shutdown', 'ha-stop'] },
  { words: ['started', 'boot'], actions: ['start'] },
  { words: ['reboot', 'rebooted', 'restart', 'restarted'], actions: ['reboot', 'reset'] },
  { words: ['pause', 'paused', 'suspend', 'suspended'], actions: ['pause', 'suspend'] },
  { words: ['delete', 'deleted', 'remove', 'removed'], actions: ['destroy', 'delete-snapshot', 'delete-volume'] },
  { words: ['move', 'moved'], actions: ['migrate', 'move-disk'] },
];

function typesCoveredBy(word: string): readonly string[] {
  return EVERYDAY_WORDS.find(({ words }) => words.includes(word))?.actions.flatMap(typesOf) ?? [];
}

/** Returns the types that a word can mean: `start`, `Starts` and `qmstart` all include qmstart. Some of them may not exist. */
export function typesMeant(word: string): ReadonlySet<string> {
  const plain = word.trim().toLowerCase();
  const forms = [word, plain, plain.replace(/s$/, '')];
  return new Set(
    forms.flatMap((form) => [...typesCalled(form), ...typesCoveredBy(form), ...PREFIXES.map((prefix) => prefix + form)]),
  );
}

/** Whether a word means a type that this program knows. Proxmox VE has more, so a listed task can match all the same. */
export function isKnownType(word: string): boolean {
  return [...typesMeant(word)].some((type) => typesCalled(type).length > 0);
}
