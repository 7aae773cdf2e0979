import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { DAY, HOUR } from '../../src/util/time/durations.ts';
import type { Harness } from './harness.ts';

export interface LoginRow {
  readonly account: string;
  readonly way: string;
  readonly address?: string;
  readonly node: string;
  readonly succeeded?: number;
  readonly failed?: number;
  readonly first: string;
  readonly last: string;
  readonly logins_or_renewals?: number;
}

/** Gives a node a journal of eight days, in which only these rows are about logins. */
export function giveLogins(h: Harness, node: string, rows: readonly JournalRow[]): void {
  const hourly = Array.from({ length: (8 * DAY) / HOUR }, (_, back): JournalRow => [back * HOUR + 1, 'CRON[7]: hourly']);
  giveJournal(h.demo.world, node, [...hourly, ...rows]);
  h.session.clearCache();
}

export async function loginRows(h: Pick<Harness, 'call'>, args = {}): Promise<readonly LoginRow[]> {
  const options = { form: 'structured', maxChars: 500_000 } as const;
  const { structured, text } = await h.call('review_access', { list: 'logins', limit: 1000, ...args }, options);
  const rows = structured?.['logins'];
  if (!Array.isArray(rows)) throw new Error(text);
  return rows;
}
