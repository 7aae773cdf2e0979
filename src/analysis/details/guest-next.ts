/** The next steps of get_guest's answer. */

import { inSentence } from '../../answer/units.ts';
import { FAULTS } from '../../logs/faults.ts';
import { claimedDevices } from '../../pve/guests/claimed-devices.ts';
import { isOffline, offlineNodeHint } from '../../pve/guests/get-guest-status.ts';
import { unquotedStep } from '../../pve/logs/unquoted-step.ts';
import { timeArguments } from '../../pve/metrics/metrics-period.ts';
import { historyNext } from '../../pve/metrics/read-recent-history.ts';
import { inTrouble, nextForNeeds } from '../../pve/needs/need-rows.ts';
import { BOOT_SECONDS, failedStartsSince } from '../../pve/related-lines/node-lines.ts';
import { RECENT } from '../../pve/tasks/read-guest-tasks.ts';
import { DAY, HOUR } from '../../time/durations.ts';
import { widened } from '../../time/period.ts';
import { asClause, joinWords, names, see, type Words } from '../../words/phrase.ts';
import { RECENT_SECONDS } from '../backups/read-guest-backups.ts';
import { wentDownUnasked } from './guest-last-change.ts';
import { ignoredShutdown } from './guest-shutdown.ts';
import { tasksHere } from './read-guest-details.ts';
import { type GuestReview, isAmiss } from './read-guest-review.ts';
import { isSerious } from './read-logged-trouble.ts';

export function guestNext(review: GuestReview): readonly Words[] {
  return stepsFor(review).map(asClause);
}

/** The likeliest to show the cause comes first. */
function stepsFor(review: GuestReview): readonly Words[] {
  const { guest, inventory, sections, logged, needs, history, journal } = review;
  if (isOffline(inventory, guest.node)) return [offlineNodeHint(guest)];
  const log = logged.filter(isSerious).slice(0, 1);
  const ofTask = log.map(({ task }) => see('get_task', `upid=${task.upid} shows its log.`));
  if (sections !== undefined || guest.template) return ofTask;
  const below = nextForNeeds(needs);
  const timeline = below.some((step) => names(step, 'get_incident_timeline')) ? [] : timelineStep(review);
  const shown = journal === undefined ? [] : [...journal.own, ...journal.below, ...journal.ofBoot, ...journal.nearby];
  const ofJournal = [...timeline, ...oldBootStep(review), ...otherFaultsStep(review), ...unquotedStep(guest.node, shown)];
  // A guest that seems sound gets one line.
  if (!isAmiss(review) && inTrouble(needs).length === 0)
    return [joinWords([...ofJournal, ...oldBackupStep(review), ...stepsForASoundGuest(review)], ' ')];
  // If its node made it wait, the node's history names the guests that were busy.
  const ofHistory = historyNext([...history.filter(({ isOfHost }) => isOfHost), ...history]);
  return [...ofTask, ...below, ...ofJournal, ...ofHistory, ...shutdownStep(review), ...adviceStep(review)];
}

function shutdownStep({ open }: GuestReview): readonly Words[] {
  const task = ignoredShutdown(open);
  if (task === undefined) return [];
  return [
    see('get_task', `upid=${task.upid} shows the host's side of the shutdown; only the guest's own log shows why it stayed up.`),
  ];
}

function timelineStep({ guest, journal, lastChange, history, inventory, starting }: GuestReview): readonly Words[] {
  const unread = journal === undefined ? "; the journal wasn't read for this answer" : '';
  if (wentDownUnasked(lastChange) && journal?.end === undefined) {
    const ended = history.find(({ observation }) => observation.kind === 'end')?.observation.from;
    const time = lastChange?.time ?? ended;
    const days = time === undefined ? RECENT / DAY : Math.floor((inventory.readAt - time) / DAY) + 1;
    // The node's timeline, because what took the guest down needn't name it.
    return [see('get_incident_timeline', `node=${guest.node} since=${days}d shows what happened when it went down${unread}.`)];
  }
  if (journal !== undefined || starting !== undefined) return [];
  return [see('get_incident_timeline', `vmid=${guest.vmid} since=${RECENT / DAY}d shows what happened around it${unread}.`)];
}

/** The answer itself quotes a boot of the last day. */
function oldBootStep({ guest, inventory, dossier, journal }: GuestReview): readonly Words[] {
  const uptime = inventory.nodes.find(({ node }) => node === guest.node)?.uptime ?? 0;
  if (journal === undefined || guest.status !== 'stopped' || uptime < DAY) return [];
  const boot = inventory.readAt - uptime;
  const firstFailure = failedStartsSince(boot, tasksHere(guest, dossier))?.at(-1)?.start;
  if (firstFailure === undefined || firstFailure - boot > HOUR) return [];
  const period = timeArguments(widened({ from: boot, to: firstFailure }, BOOT_SECONDS));
  return [see('get_incident_timeline', `node=${guest.node} ${period} shows the boot since which every start has failed.`)];
}

function otherFaultsStep({ guest, journal }: GuestReview): readonly Words[] {
  const faults = journal?.otherFaults.map((kind) => FAULTS[kind].name) ?? [];
  if (faults.length === 0) return [];
  return [
    see('get_node_status', `node=${guest.node} shows faults in the journal that don't name this guest: ${inSentence(faults)}.`),
  ];
}

/** The answer reads no jobs, so it can't tell a weekly backup from a daily one that has stopped. */
function oldBackupStep({ guest, dossier, inventory }: GuestReview): readonly Words[] {
  const newest = dossier.backups?.best?.time;
  if (newest === undefined || inventory.readAt - newest < RECENT_SECONDS) return [];
  return [see('check_backup_coverage', `vmid=${guest.vmid} shows whether its backup is overdue, and why.`)];
}

function stepsForASoundGuest({ guest, dossier, inherited, journal, lastChange }: GuestReview): readonly Words[] {
  const { vmid, node } = guest;
  const hasDevice =
    dossier.config !== undefined && claimedDevices(dossier.config).some(({ key }) => /^(?:usb|hostpci)/.test(key));
  const further = see('get_incident_timeline', `vmid=${vmid} since=${RECENT / DAY}d reads more than the journal's last day.`);
  return [
    ...(journal === undefined || wentDownUnasked(lastChange) ? [] : [further]),
    see('check_health', `vmid=${vmid} also looks for addresses and disks that another guest uses.`),
    ...(inherited?.firewall === undefined ? [] : [see('get_firewall_rules', `vmid=${vmid} shows what gets through.`)]),
    ...(hasDevice ? [see('list_hardware', `node=${node} shows whether its devices are there.`)] : []),
  ];
}

/** For a guest that can't start or went down, check_health's own next step is this answer. */
function adviceStep({ guest, findings }: GuestReview): readonly Words[] {
  const hasAdvice = findings.some(({ check, finding }) => !names(finding.next ?? check.next, 'get_guest'));
  return hasAdvice ? [see('check_health', `vmid=${guest.vmid} runs all checks, and says what to do.`)] : [];
}
