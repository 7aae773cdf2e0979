/**
 * Fills the columns of `list_guests` that show what is inside a guest: `os`, `kernel`, `hostname` and `agent`. What a
 * running guest *reports* (`selfReport`) comes first. Otherwise its configuration may give a part of the answer:
 *
 *     guest                os
 *     100, with an agent   Debian GNU/Linux 13 (trixie) (reported)
 *     101, without one     Linux (configured)
 *
 * Each value has the `cell` that is shown, and the `items` that a condition of `where=` compares. `whyUnknown` is set if there
 * may be more to it. `matches` decides about a text that is none of the items, and returns undefined if it can't tell.
 */

import { certainNameOf, confirms, guestOs, rulesOut } from '../../pve/guests/guest-os.ts';
import { agentEnabled, type GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type GuestFacts, type GuestValue, known, NOT_SET, UNKNOWN, UNSET, unknown, unread } from './guest-value.ts';

/** The value of a guest that didn't report it: `unknown (stopped)`, or just `unknown` if no reason is known. */
export function unreported(facts: GuestFacts): GuestValue {
  const why = facts.selfReport?.why;
  if (why === undefined) return unread(facts);
  // Without its configuration, the cell still gives that reason, but a condition blames the failed read.
  const hasUnreadConfig = facts.config === undefined;
  return { ...(hasUnreadConfig ? unread(facts) : unknown(why)), cell: `${UNKNOWN} (${why})` };
}

/**
 * Returns the value of `os`. A configured OS type says little: `Linux` rules out `os~windows`, but leaves `os~centos` open.
 *
 * Limit: `os=unknown` therefore also finds the guests whose OS type is only configured.
 */
export function osOf(config: GuestConfig, facts: GuestFacts): GuestValue {
  const os = guestOs(config, facts.selfReport?.os);
  const whyUnknown = config.type === 'lxc' ? 'containers report none' : unreported(facts).whyUnknown;
  if (os === undefined) return { cell: NOT_SET, items: [], whyUnknown };
  const cell = `${os.name} (${os.source})`;
  if (os.source === 'reported') return { cell, items: [os.name], matches: (wanted) => confirms(os, wanted) };
  return {
    cell,
    items: [os.name],
    // Of a name such as `Windows 11/2022/2025`, a condition can rely only on `Windows`.
    certainItems: [certainNameOf(os)],
    whyUnknown,
    matches(wanted) {
      // The cell is also the name of the guest's group in `by=os`.
      if (confirms(os, wanted) || wanted === cell.toLowerCase()) return true;
      return rulesOut(os, wanted) ? false : undefined;
    },
  };
}

function reportedValue(facts: GuestFacts, reported: string | undefined): GuestValue {
  return reported === undefined ? unreported(facts) : known(reported);
}

export function kernelOf(_: GuestConfig, facts: GuestFacts): GuestValue {
  return reportedValue(facts, facts.selfReport?.os?.kernel);
}

export function hostNameOf(config: GuestConfig, facts: GuestFacts): GuestValue {
  return config.type === 'lxc' ? known(config.values.get('hostname')) : reportedValue(facts, facts.selfReport?.hostName);
}

/** Returns the value of `agent`. `isOn` is what `agent=yes` and `agent=no` compare. */
export function agentOf({ values }: GuestConfig, facts: GuestFacts): GuestValue {
  const { guest, selfReport } = facts;
  if (!values.has('agent')) return { ...UNSET, isOn: false };
  if (!agentEnabled(values.get('agent'))) return { ...known('disabled'), isOn: false };
  if (selfReport?.responds !== undefined) return { ...known(selfReport.responds ? 'responding' : 'not responding'), isOn: true };
  // The agent is enabled, but nothing shows whether it responds: `enabled (stopped)`.
  const enabled = { cell: `enabled (${selfReport?.why ?? 'state unknown'})`, items: ['enabled'], isOn: true };
  const mayRespond = guest.status === 'running' || guest.status === 'unknown';
  if (!mayRespond) return enabled;
  return {
    ...enabled,
    whyUnknown: unreported(facts).whyUnknown,
    // A question about responding stays open. Any other text that is none of the items is ruled out.
    matches: (wanted) => (wanted.includes('respond') ? undefined : false),
  };
}
