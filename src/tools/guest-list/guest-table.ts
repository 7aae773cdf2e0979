/** The table of list_guests that has a row for each guest. */

import type { Answer } from '../../answer/answer.ts';
import type { Row } from '../../answer/sections.ts';
import { compareSortKeys } from '../../answer/sort-key.ts';
import {
  bool,
  bytes,
  deprecated,
  duration,
  extra,
  int,
  list,
  number,
  percent,
  type SortKey,
  table,
  text,
} from '../../answer/spec.ts';
import { formatTime } from '../../answer/units.ts';
import { withEarlierNames } from '../../answer/with-earlier-names.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { BY_LOGS_NOTE } from '../../models/backups/logs/log-evidence.ts';
import { SETTING_NAMES } from '../../models/placement/obstacles/known-settings.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import type { FieldRules, Fields } from './fields.ts';
import { GUEST_ALIASES, isSettingOf, PENDING_NOTE, readColumnOf, readColumns } from './guest-cells.ts';
import { readColumnsPage } from './read-columns.ts';

const inventoryColumns = {
  vmid: int(),
  type: text(),
  name: text(),
  node: text(),
  status: text('unknown while the node is offline'),
  cpu: percent('usage as a share of its CPUs'),
  cpus: number('CPU count, or the CPU limit'),
  mem: percent('share of its configured memory'),
  memory: bytes(),
  boot_disk: bytes('size of the boot disk or root file system; there may be other disks'),
  uptime: duration(),
  pool: text(),
  tags: list(),
  ha: text(),
  lock: text(),
  template: deprecated(text()),
  mem_from_host: extra(bool('true if mem is what the VM takes on the host, cache included')),
};

export const guestTable = table({ ...inventoryColumns, ...readColumns });

const declared = withEarlierNames('list_guests', { guests: guestTable })['guests'];

export const GUEST_FIELDS: FieldRules = {
  table: declared?.form === 'table' ? declared : guestTable,
  aliases: GUEST_ALIASES,
  settings: { names: SETTING_NAMES, has: (name) => isSettingOf('qemu', name) || isSettingOf('lxc', name) },
};

/** @param listed the guests in their order, each with its row from the inventory */
export async function guestRows<R extends object>(
  call: Call,
  inventory: Inventory,
  listed: readonly { readonly guest: Guest; readonly row: R }[],
  { key, fields }: { readonly key: (row: R) => SortKey; readonly fields: Fields },
  page: PageRequest,
): Promise<Omit<Answer, 'headline'>> {
  const { after } = page;
  const { table: guests, names } = fields;
  const toRead = names.filter((name) => !Object.hasOwn(inventoryColumns, name) && !guests.columns[name]?.deprecated);
  const paged = (rows: readonly R[]) => ({ rows, key, ordered: true });
  if (toRead.length === 0)
    return { output: { guests }, sections: { guests: paged(listed.map(({ row }) => row)) }, gaps: NO_GAPS };

  const rest = listed.filter(({ row }) => after === undefined || compareSortKeys(key(row), after) > 0);
  const { cells, gaps, why, isByLogs } = await readColumnsPage(
    call,
    inventory,
    rest.map(({ guest }) => guest),
    toRead,
    page,
  );
  const rows = rest.slice(0, cells.length).map(({ row }, index) => ({ ...row, ...cells[index] }));
  const last = rows.at(-1);
  const times = names.filter((name) => TIMES.has(name));
  const section = {
    rows,
    key,
    beyond: { before: listed.length - rest.length, behind: rest.length - rows.length },
    unfinished: why === undefined || last === undefined ? undefined : { after: key(last), why },
  };
  return {
    output: { guests },
    keepsFields: true,
    // Without these, nobody could tell whose address a row has.
    leadingFields: names.includes('vmid') || names.includes('name') ? [] : ['vmid', 'name'],
    sections: { guests: section },
    inText:
      times.length === 0 ? undefined : { guests: { ...section, rows: rows.map((row) => withAges(row, times, call.now())) } },
    gaps,
    notes: [
      ...(isByLogs ? [BY_LOGS_NOTE] : []),
      ...(toRead.some((name) => readColumnOf(name).needs.includes('config')) ? [PENDING_NOTE] : []),
      ...(names.includes('cores') && names.includes('sockets') ? ['cores counts the cores of all sockets.'] : []),
    ],
  };
}

/** These are text, because they can also say "unknown". A reader gets their age as for any time. */
const TIMES: ReadonlySet<string> = new Set(['created', 'stopped_since', 'last_backup']);

function withAges(row: Row, times: readonly string[], now: number): Row {
  const known = times.filter((name) => /^\d/.test(String(row[name])));
  return { ...row, ...Object.fromEntries(known.map((name) => [name, formatTime(Date.parse(String(row[name])) / 1000, now)])) };
}
