/** Judges guests as their next start will find them, since every cold start applies the pending changes. */

import type { Finding } from '../../findings/finding.ts';
import { atNextStart } from '../../models/placement/pending-changes.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { FactData } from '../all-facts.ts';
import { type GuestFault, judgeEachGuest } from './each-guest.ts';

/** Returns the faults of one configuration, each with its own `fault`. */
type ConfigJudge = (config: GuestConfig, guest: Guest) => readonly GuestFault[];

/** Reports the faults that each guest will have at its next start. */
export function judgeNextStart(details: FactData['details'], judge: ConfigJudge): readonly Finding[] {
  return judgeChanges(details, judge, ({ lasting, added }) => [...lasting, ...added]);
}

/** Also reports the faults that a running guest has only until then, such as a missing disk that it uses now. */
export function judgeNowAndNextStart(details: FactData['details'], judge: ConfigJudge): readonly Finding[] {
  return judgeChanges(details, judge, ({ now, lasting, added }, guest) => {
    if (!isActive(guest)) return [...lasting, ...added];
    return [...now.map((fault) => (isAmong(lasting, fault) ? fault : asEnding(fault))), ...added];
  });
}

interface Faults {
  /** Those of the present configuration. */
  readonly now: readonly GuestFault[];
  /** Those of the next start, in settings that are at fault now too. */
  readonly lasting: readonly GuestFault[];
  /** Those that the pending changes bring. */
  readonly added: readonly GuestFault[];
}

function judgeChanges(
  details: FactData['details'],
  judge: ConfigJudge,
  select: (faults: Faults, guest: Guest) => readonly GuestFault[],
): readonly Finding[] {
  return judgeEachGuest(details, ({ config, changes }, guest) => {
    if (config === undefined) return undefined;
    const now = judge(config, guest);
    const next = atNextStart({ guest, config, changes });
    if (next.config === config) return now;
    const atStart = judge(next.config, next.guest);
    const lasting = atStart.filter((fault) => isAmong(now, fault));
    const added = atStart.filter((fault) => !isAmong(now, fault)).map((fault) => asPending(fault, guest));
    return select({ now, lasting, added }, guest);
  });
}

function isAmong(faults: readonly GuestFault[], { fault }: GuestFault): boolean {
  return faults.some((other) => other.fault === fault);
}

/** A pending fault does no harm while the guest runs, so it is then at most a warning. */
function asPending(fault: GuestFault, guest: Guest): GuestFault {
  const isHarmless = isActive(guest) && fault.severity === 'critical';
  return { ...fault, evidence: `${fault.evidence} (a pending change)`, severity: isHarmless ? 'warning' : fault.severity };
}

function asEnding(fault: GuestFault): GuestFault {
  return {
    ...fault,
    evidence: `${fault.evidence} (until a restart applies its pending changes)`,
    why: 'the guest still uses it while it runs',
    endsWithRestart: true,
  };
}
