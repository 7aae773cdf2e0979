/**
 * Refuses the combinations of arguments that `list_guests` can't answer, and says what to do instead. `list=nics sort=mem` gets:
 *
 *     Error (bad-argument): list=nics can't be sorted by mem.
 *     Next: Omit sort=.
 */

import { ApiError } from '../../api/errors.ts';
import type { Words } from '../../util/words/phrase.ts';
import type { PageRequest } from '../common/define-tool.ts';
import { readCondition } from './condition-syntax.ts';
import { separateConditions } from './conditions.ts';
import { suggestDeviceList } from './device-fields.ts';
import type { Filters } from './guest-filters.ts';

export type RowKind = 'guests' | 'disks' | 'nics';

/** The arguments that choose the table and its rows, besides `sort=` and filters such as `node=`. */
export interface TableArgs {
  readonly where?: readonly string[];
  readonly by?: string;
  readonly storage?: string;
  readonly list?: RowKind;
  readonly passthrough?: boolean;
}

/** Refuses `where=` or `by=` with `list=disks` or `list=nics`, and suggests that list with their fields as columns instead. */
export function refuseDeviceList(list: 'disks' | 'nics', tableArgs: TableArgs, filters: Filters, page: PageRequest): ApiError {
  const { where = [], by, storage } = tableArgs;
  const comparedFields = separateConditions(where).flatMap((text) => readCondition(text)?.field ?? []);
  const fields = [...(page.fields ?? []), ...comparedFields, ...(by === undefined ? [] : [by])];
  const keptArgs = { ...filters, storage: list === 'disks' ? storage : undefined };
  return refuseOtherTable(`list=${list}`, suggestDeviceList(list, fields, keptArgs));
}

export function refuseOtherTable(
  argument: string,
  hint: Words = `Omit ${argument}, or narrow it with node=, pool= or tag= instead.`,
): ApiError {
  return new ApiError('bad-argument', `${argument} has no rows of guests, so it can't be combined with where= or by=.`, { hint });
}

/** Refuses arguments that the chosen table would ignore, as in `list=nics sort=mem`. */
export function requireOneTable({ passthrough, storage }: TableArgs, rowKind: RowKind, sort: string): void {
  const refusal = (why: string, hint: string): ApiError => new ApiError('bad-argument', why, { hint });
  if (storage !== undefined && rowKind !== 'disks')
    throw refusal('storage= selects disks, not network cards.', 'Omit list= or storage=.');
  // The table of passthrough=true has the node's disks and cards, so it answers for any list=.
  if (passthrough === true && storage !== undefined)
    throw refusal('A passed-through device is on no storage.', 'Omit storage= or passthrough=.');
  const isDefaultOrder = sort === 'vmid';
  if (isDefaultOrder) return;
  if (passthrough === true) throw refusal('passthrough=true lists guests by vmid.', 'Omit sort=.');
  const canSort = rowKind === 'guests' || (rowKind === 'disks' && sort === 'disk');
  if (!canSort) throw refusal(`list=${rowKind} can't be sorted by ${sort}.`, 'Omit sort=.');
}

export function refuseDiskSizeField({ fields }: PageRequest): void {
  if (fields?.includes('disk_size'))
    throw new ApiError('bad-argument', 'sort=disk shows how full file systems are, not disk_size.', {
      hint: 'Omit sort=, or use list=disks sort=disk for the largest disks.',
    });
}
