import { inSentence } from '../../answer/units.ts';
import { unique } from '../../util/collections/unique.ts';
import type { GuestMirror } from './guest-mirrors.ts';
import { type Safety, syncJobsSkippingGuest } from './safety.ts';

/** What is wrong with the jobs that should copy a guest's backups. */
export function safetyIssues(safety: Safety | undefined): readonly string[] {
  if (safety === undefined) return [];
  const skippingJobs = unique(syncJobsSkippingGuest(safety).map(({ jobTitle }) => jobTitle));
  const secondCopyNote = safety.hasSecond === 'yes' ? `, but it has a second copy on ${safety.second?.storage}` : '';
  return [
    ...(skippingJobs.length === 0 ? [] : [`sync job ${inSentence(skippingJobs)} leaves it out${secondCopyNote}`]),
    ...new Set(safety.mirrors.filter(({ state }) => state === 'behind').map(behindText)),
  ];
}

function behindText({ jobTitle, label, copies }: GuestMirror): string {
  return `sync job ${jobTitle} has not copied ${copies.length === 0 ? 'it' : 'its recent backups'} to ${label}`;
}
