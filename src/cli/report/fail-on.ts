/** Decides whether a report has what `--fail-on` names. A report that is blind fails too, since it would find nothing. */

import { shortList } from '../../answer/units.ts';
import { acceptCommand } from '../../findings/accept-text.ts';
import { shortId } from '../../findings/check.ts';
import { unreadCheck } from '../../health/run/unread-check.ts';
import { listUnexplainedBlindSpots, nameBlindSpots } from '../../report/compare/blind-spots.ts';
import { hasAlarm } from '../../report/compare/news.ts';
import type { Report } from '../../report/make-report.ts';
import { clusterCommand } from '../../util/words/own-command.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import type { ReportFlags } from './flags.ts';

type FailOn = NonNullable<ReportFlags['failOn']>;

export interface Judgement {
  readonly code: ExitCode;
  /** For standard error: what couldn't be seen, if that fails the report. */
  readonly blindness: string | undefined;
}

/** @param cluster the cluster's name in the settings, for the command that accepts a gap */
export function judgeReport(report: Report, failOn: FailOn, cluster: string | undefined): Judgement {
  const { worst, isBadNews, news } = report;
  // Limit: a recurring warning counts only on the runs that find it, although the report holds it open in between.
  const hasFinding = { critical: worst === 'critical', warning: hasAlarm(news.saved), new: isBadNews, never: false }[failOn];
  const blindness = describeBlindness(report, failOn, cluster);
  return { code: hasFinding || blindness !== undefined ? EXIT.critical : EXIT.ok, blindness };
}

function describeBlindness({ isBlind, news }: Report, failOn: FailOn, cluster: string | undefined): string | undefined {
  if (failOn !== 'critical' && failOn !== 'warning') return undefined;
  if (isBlind) return `the token can't see anything; ${clusterCommand('check')} shows how to grant it access`;
  if (failOn === 'critical') return undefined;
  const unread = listUnexplainedBlindSpots(news.saved);
  const accept = acceptCommand(`${shortId(unreadCheck)} --reason WHY`, cluster);
  if (unread.length > 0) return `couldn't read ${nameBlindSpots(unread)}; if it is meant to stay so, run ${accept}`;
  // These losses never become a finding, such as that of the journal or of one pool, so they fail only the run that sees them.
  const lostPrivileges = news.comparison?.lostPrivileges ?? [];
  return lostPrivileges.length === 0 ? undefined : `the token has lost ${shortList(lostPrivileges)}`;
}
