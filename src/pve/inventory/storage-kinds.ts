/** What a storage can hold. */

import { byText, commaList } from '../../api/lenient.ts';

/** Storage types whose volumes are whole LUNs: they can't be created, and have no owner and no snapshots. */
export const LUN_PLUGINS: ReadonlySet<string | undefined> = new Set(['iscsi', 'iscsidirect', 'nvmeof']);

/** From 9.2.29 on, a storage's `content` can name types of volumes instead. */
const CONTENT_OF_TYPE: ReadonlyMap<string, string> = new Map([
  ['vm-vol', 'images'],
  ['ct-vol', 'rootdir'],
]);

/** `vm-state` remains only where a storage takes the saved memory of VMs, but not their disks. */
export function parseContent(value: unknown): readonly string[] {
  const kinds = new Set(commaList(value).map((kind) => CONTENT_OF_TYPE.get(kind) ?? kind));
  if (kinds.has('images')) kinds.delete('vm-state');
  return [...kinds].sort(byText);
}
