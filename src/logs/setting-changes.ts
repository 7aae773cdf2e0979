/** Finds changes of guests' settings in the journal. Such a change is usually not a task, so only a log shows it. */

import type { SettingChange } from './digest.ts';
import { quoteOf } from './line-group.ts';
import type { Bucket } from './tally.ts';

/** Matches `<root@pam> update VM 100: -memory 512`. */
const UPDATE = /^<(\S+)> update (?:VM|CT) \d+: (.+)/;
/** Matches a change of only the lock, which is ignored: backups and migrations set one in the same way. */
const ONLY_LOCK = /^-+(?:lock \S+|delete lock)$/;

/** The latest change of each guest, by VMID. */
export function settingChangesIn(buckets: readonly Bucket[]): ReadonlyMap<number | undefined, SettingChange> {
  const updates = buckets.filter(({ template }) => template.family === 'proxmox' && UPDATE.test(template.text));
  const changes = new Map<number | undefined, SettingChange>();
  for (const { template, last, lastMessage } of updates.sort((a, b) => b.lastPlace - a.lastPlace)) {
    if (changes.has(template.vmid)) continue;
    const [, user, settings = ''] = UPDATE.exec(quoteOf(template, lastMessage)?.text ?? '') ?? [];
    if (user !== undefined && !ONLY_LOCK.test(settings)) changes.set(template.vmid, { time: last, user, settings });
  }
  return changes;
}
