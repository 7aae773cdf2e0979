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
 * Why a group needs no more backups. `perhaps gone` means that the clusters which write to it lack its guest, but that some
 * other cluster wasn't read.
 */
export type Retirement = 'gone' | 'perhaps gone' | 'template';

export function claimText({ cluster, guest, name }: Claim): string {
  const state = {
    exists: name ?? 'exists',
    template: `template ${name ?? ''}`.trim(),
    gone: 'no such guest',
    unseen: 'not visible',
  };
  return `${cluster}: ${state[guest]}`;
}
