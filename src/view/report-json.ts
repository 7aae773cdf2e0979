/** The report's summary for programs. Its keys are listed in docs/report.md. Like the mail, it has no evidence and no change. */
import { isoTime } from '../answer/units.ts';
import { CHANGE_KINDS, type Comparison, type FindingChange, hasChanged } from '../findings/compare-findings.ts';
import type { Run } from '../findings/run-record.ts';
import { SEVERITIES } from '../findings/severity.ts';
import { answerOf, type Replies, record, text } from './answers.ts';
import { deniedPrivileges } from './not-seen.ts';
import { verdict } from './overview.ts';
import { acceptedCount, labelsOf, troublesOf } from './troubles.ts';

export function jsonOf(cluster: string, replies: Replies, run: Run, comparison: Comparison | undefined): object {
  const health = answerOf(replies['Health']);
  const troubles = troublesOf(health);
  const counts = SEVERITIES.map((severity) => [severity, troubles.filter((trouble) => trouble.severity === severity).length]);
  return {
    cluster,
    as_of: isoTime(run.asOf),
    summary: verdict(replies),
    counts: { ...Object.fromEntries(counts), accepted: acceptedCount(health) },
    complete: record(health?.['verdict'])['complete'] === true,
    not_seen: run.unseen,
    missing_privileges: deniedPrivileges(replies),
    troubles: troubles.map(({ id, severity, what, own, others }) => ({
      id,
      severity,
      what,
      on: labelsOf(own),
      includes: [...new Set(others.map((row) => text(row, 'check')))],
    })),
    changed: comparison === undefined ? null : hasChanged(comparison),
    changes: comparison === undefined ? null : changesOf(comparison),
  };
}

function changesOf({ since, changes, lostSight, lostPrivileges, lostChecks, seenAgain }: Comparison): object {
  const byKind = CHANGE_KINDS.map((kind) => [kind, changes.filter((change) => change.kind === kind).map(changeOf)]);
  return {
    since: isoTime(since),
    ...Object.fromEntries(byKind),
    lost_sight: lostSight,
    lost_privileges: lostPrivileges,
    lost_checks: lostChecks,
    seen_again: seenAgain,
  };
}

function changeOf({ finding: { check, severity, what, on, label, under }, was }: FindingChange): object {
  return { id: check, severity, was, what, on, label, part_of: under };
}
