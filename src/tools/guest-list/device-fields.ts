/** Leads from a condition on one device, which `where=` can't evaluate, to the list that shows each device. */

import { unique } from '../../util/collections/unique.ts';
import { type CallArguments, suggestCall, type Words } from '../../util/words/phrase.ts';
import { findField } from '../common/fields.ts';
import { GUEST_FIELDS } from './guest-table.ts';
import { DISK_FIELDS } from './list-disks.ts';
import { NIC_FIELDS } from './list-nics.ts';

export type DeviceList = 'disks' | 'nics';

export const DEVICE_NOUNS = { disks: 'disk', nics: 'network card' } as const;

const LISTS = {
  disks: { rules: DISK_FIELDS, key: 'key', example: 'disks~discard=on' },
  nics: { rules: NIC_FIELDS, key: 'nic', example: 'net~mtu=9000' },
} as const;

/** Returns the list whose devices have this field. */
export function deviceListOf(field: string): DeviceList | undefined {
  if (findField(DISK_FIELDS, field) !== undefined) return 'disks';
  return findField(NIC_FIELDS, field) === undefined ? undefined : 'nics';
}

/**
 * @param wantedFields those that the list lacks are left out
 * @param filters the arguments that the suggested call keeps
 */
export function suggestDeviceList(list: DeviceList, wantedFields: readonly string[], filters: CallArguments = {}): Words {
  const { rules, key, example } = LISTS[list];
  const knownFields = wantedFields.filter((field) => (findField(rules, field) ?? findField(GUEST_FIELDS, field)) !== undefined);
  const fields = unique(['vmid', 'name', key, ...knownFields]);
  const effect = `shows each ${DEVICE_NOUNS[list]}. Without list=, a condition such as ${example} finds guests by a line's text.`;
  return suggestCall('list_guests', { list, ...filters, fields }, effect);
}
