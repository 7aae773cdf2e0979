/** Builds the input of the judge of backups. */
import { NO_CREATION_TIMES } from '../../src/models/backups/copy.ts';
import { type BackupFacts, createBackupJudge } from '../../src/models/backups/coverage.ts';
import { listCoverageIssues } from '../../src/models/backups/coverage-issues.ts';
import type { LocationReading } from '../../src/models/backups/read-coverage.ts';
import type { BackupJob } from '../../src/pve/backups/read-jobs.ts';
import type { Guest } from '../../src/pve/inventory/inventory.ts';
import type { Backup } from '../../src/pve/storage/read-backups.ts';
import { guestOf } from './guest-of.ts';
import { definition, job as jobOf } from './health-facts.ts';
import { withRuns } from './last-runs.ts';

export const NOW = 2_000_000_000;
export const H = 3_600;
export const D = 86_400;

export const guest = (extra: Partial<Guest> = {}): Guest => guestOf({ node: 'pve1', ...extra });

export const job = (extra: Partial<BackupJob> = {}): BackupJob => jobOf('nightly', { storage: 'nas', ...extra });

export function backup(ageSeconds: number, extra: Partial<Backup> = {}): Backup {
  return {
    volid: `nas:backup/${ageSeconds}`,
    storage: 'nas',
    vmid: 100,
    type: 'qemu',
    time: NOW - ageSeconds,
    size: 5e9,
    format: 'vma.zst',
    protected: false,
    encrypted: undefined,
    verification: undefined,
    notes: undefined,
    source: 'content',
    ...extra,
  };
}

export const place = (storage: string, state: LocationReading['state'] = 'read', node?: string): LocationReading => ({
  storage,
  node,
  state,
  needs: state === 'hidden' ? { privilege: 'Datastore.Audit', path: `/storage/${storage}` } : undefined,
});

export interface Given extends Partial<BackupFacts> {
  readonly of?: Guest;
  readonly backups?: readonly Backup[];
  readonly places?: readonly LocationReading[];
}

/** Evaluates a guest on pve1 with a daily job that writes to `nas`. `nas` is readable, `usb` unreachable and `far` hidden. */
export function judge({ of = guest(), backups = [], places = [], runs, ...extra }: Given, maxAge?: number) {
  const all = [place('nas'), place('usb', 'unreachable', 'pve1'), place('far', 'hidden'), ...places];
  const facts: BackupFacts = {
    jobs: [job()],
    server: { backups: [], asked: new Set([100]), failed: new Map() },
    definitions: [definition('nas'), definition('off', { enabled: false })],
    allStorages: true,
    creationTimes: NO_CREATION_TIMES,
    nodes: [{ node: 'pve1', status: 'online' }],
    ...extra,
    everywhere: { backups, places: all, history: runs && withRuns(runs), ...extra.everywhere },
  };
  const coverage = createBackupJudge(facts, { now: NOW, maxAge })(of);
  return { ...coverage, issues: listCoverageIssues(coverage) };
}
