/** Names what the examination of a guest left out to stay cheap, for the `Not checked` line. */

import { inSentence } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { notCheckedGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps, NO_GAPS, NOT_ASKED } from '../../api/reading.ts';
import { CHECK } from '../../findings/check-ids.ts';
import type { FactName } from '../../health/all-facts.ts';
import type { SubjectExamination } from '../../health/subject/examine-subject.ts';
import { localDiskStorages } from '../../health/subject/link-to-guest.ts';
import type { Call } from '../../pve/api/call.ts';
import { onlyWith, textFor } from '../../util/words/phrase.ts';

type FactLabels = Readonly<Partial<Record<FactName, string>>>;

const GUEST_FACT_LABELS: FactLabels = {
  peers: 'duplicates in other guests',
  placement: 'failover',
  fillings: 'storage forecasts',
};
const NODE_FACT_LABELS: FactLabels = { services: 'services', disks: 'disks' };

/**
 * Returns an expected gap that names what `check_health vmid=` would check in addition. Several guests in one answer share
 * that line, so the vmid is then left blank.
 */
export async function readSkippedOnGuest(
  call: Call,
  examination: SubjectExamination | undefined,
  isOneOfSeveral: boolean,
): Promise<Gaps> {
  const guest = examination?.subject.guest;
  if (guest === undefined) return NO_GAPS;
  // get_guest looks for missing disks only if the guest is stopped. check_health also does for a running one, given this
  // privilege.
  const diskPrivilege =
    guest.status === 'running' ? await attempt({}, () => call.rights.has('VM.Config.Disk', '/vms')) : NOT_ASKED;
  const skippedDisks = diskPrivilege.data === true ? ['missing disks'] : [];
  const names = inSentence([...nameSkippedFacts(GUEST_FACT_LABELS, examination), ...skippedDisks, 'backup targets']);
  // `textFor` drops this suggestion if the caller lacks check_health.
  const suggestion = onlyWith('check_health', ` (see check_health vmid=${isOneOfSeveral ? '' : guest.vmid})`);
  return mergeGaps(diskPrivilege, notCheckedGaps({ what: names + textFor(call.missing, suggestion) }));
}

/** Returns an expected gap for the node's data that was skipped because the guest shows no symptom. */
export function skippedOnNode(examination: SubjectExamination | undefined, suggestion = ''): Gaps {
  const names = inSentence(nameSkippedFacts(NODE_FACT_LABELS, examination));
  return names === '' ? NO_GAPS : notCheckedGaps({ what: `the node's ${names}${suggestion}` });
}

/**
 * Names what a guest's all-clear must own up to in its first line: the node's disks, if the guest's data lies on them, and
 * not all were checked. A quick check reads none, or only those that can't be asleep.
 */
export function nameUncheckedDisks({ subject, dependencies, run, checkGaps }: SubjectExamination): readonly string[] {
  const liesOnDisks = subject.directDependencies.withAllPools === true || localDiskStorages({ subject, dependencies }).length > 0;
  const hasRun = run.some(({ id }) => id === CHECK.diskFailing);
  const isPartial = checkGaps.some(({ check, skippedName }) => check.id === CHECK.diskFailing && skippedName !== undefined);
  return liesOnDisks && (!hasRun || isPartial) ? ['physical disks'] : [];
}

function nameSkippedFacts(labels: FactLabels, examination: SubjectExamination | undefined): readonly string[] {
  const skippedFacts = examination?.spared ?? [];
  return skippedFacts.flatMap((fact) => labels[fact] ?? []);
}
