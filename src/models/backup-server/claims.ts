/** What the clusters say about a backup group. The server itself records neither clusters nor guests. */

import type { ServerGroup } from './read-survey.ts';

/** A cluster that backs up into a group's namespace, with a user that owns the group. */
export interface Claim {
  readonly cluster: string;
  /** Whether the cluster has a guest of that type and id; `unseen` if the guest may be hidden from its token. */
  readonly guest: 'exists' | 'template' | 'gone' | 'unseen';
  readonly name: string | undefined;
}

export type ClaimsOn = (group: ServerGroup) => readonly Claim[];

/**
 * Why a group needs no more backups. While some cluster can't be read, a guest that the others lack is:
 * - `gone earlier` if an earlier report has read them all, and no backup has arrived since
 * - `perhaps gone` otherwise
 *
 * Limit: only a report remembers which guests were gone. A question may show a removed guest's stopped backups as PBS-B02.
 */
export type Retirement = 'gone' | 'gone earlier' | 'perhaps gone' | 'template';

/** Whether the group is graded as a removed guest's. */
export function countsAsGone(retirement: Retirement | undefined): boolean {
  return retirement === 'gone' || retirement === 'gone earlier';
}

export function claimText({ cluster, guest, name }: Claim): string {
  const state = {
    exists: name ?? 'exists',
    template: `template ${name ?? ''}`.trim(),
    gone: 'no such guest',
    unseen: 'not visible',
  };
  return `${cluster}: ${state[guest]}`;
}
