/** Turns a run of APT into one event. */

import { counted, shortList } from '../../answer/units.ts';
import type { Level } from '../../logs/digest.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { TimelineEvent } from '../../models/incidents/timeline.ts';
import type { AptRun, PackageChange } from '../../pve/maintenance/read-apt-history.ts';

const MAX_NAMED_PACKAGES = 6;
const ERROR_CHARS = 120;

const OUTCOMES: Readonly<Record<AptRun['state'], { readonly level: Level; readonly name: string }>> = {
  done: { level: 'info', name: 'package update' },
  running: { level: 'info', name: 'package update still running' },
  open: { level: 'info', name: 'package update without a recorded end' },
  interrupted: { level: 'warning', name: 'package update interrupted' },
  failed: { level: 'error', name: 'package update failed' },
};

const KERNEL_PACKAGE = /^(?:(?:proxmox|pve)-kernel|linux-image)-\d/;
/** What guests, their storage and their network run on. */
const CORE_PACKAGE =
  /^(?:pve-(?:manager|qemu-kvm|container|firmware)|qemu-server|lxc-pve|zfsutils-linux|ceph|corosync|ifupdown2|systemd)$/;

export function updateEvent({ node, start, state, error, user, changes }: AptRun): TimelineEvent {
  const { level, name } = OUTCOMES[state];
  const outcome = error === undefined ? name : `${name} (${shortenError(error, ERROR_CHARS)})`;
  const actor = user === undefined ? '' : `, run by ${user}`;
  const amount = `${counted(changes.length, 'change')}${state === 'done' ? '' : ' planned'}`;
  const changeTexts = changes.toSorted((a, b) => rankOf(a) - rankOf(b)).map(changeText);
  const list = changeTexts.length === 0 ? '' : `, ${amount}: ${shortList(changeTexts, MAX_NAMED_PACKAGES)}`;
  const what = `${outcome}${actor}${list}`;
  return { kind: 'other', time: start, source: 'update', level, node, vmid: undefined, name, reason: error, what };
}

/** Ranks a package change. The lower the rank, the likelier it is to explain a problem that came with the update. */
function rankOf({ name, action, to }: PackageChange): number {
  if (KERNEL_PACKAGE.test(name) && to !== undefined) return 0;
  if (CORE_PACKAGE.test(name)) return 1;
  if (action !== 'upgrade' && action !== 'install') return 2;
  return /pve|proxmox/.test(name) ? 3 : 4;
}

function changeText({ name, action = 'change', from, to }: PackageChange): string {
  const subject = action === 'upgrade' ? name : `${action} ${name}`;
  return from === undefined || to === undefined ? subject : `${subject} ${from} to ${to}`;
}
