import { sentences } from '../../answer/summary.ts';
import { counted, inSentence } from '../../answer/units.ts';
import { mergeGaps, visiblePrefix } from '../../api/reading.ts';
import type { Problem } from '../../findings/causes.ts';
import { groupsOf } from '../../findings/groups.ts';
import { SEVERITIES } from '../../findings/severity.ts';
import { sentenceOf } from '../../findings/titles.ts';
import type { ReportPart, Reports, ServerReport } from '../../models/backup-server/read-reports.ts';
import { countOf } from '../../pbs/snapshots/read-snapshots.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { asClause } from '../../util/words/phrase.ts';
import { byObject } from './briefing-findings.ts';
import { ledBy, unansweredClauses } from './unanswered.ts';

const PART_NAMES: readonly (readonly [ReportPart, string])[] = [
  ['backups', 'backups'],
  ['datastores', 'datastores'],
  ['jobs', 'jobs'],
  ['host', 'host data'],
];

export function briefingLines(read: Reports, found: readonly Problem[], accepted: number) {
  const { survey, reports, unread, gaps } = read;
  // A server that stops partway has shown some datastores.
  const isPartlyRead = (name: string): boolean =>
    reports.some((report) => report.survey.server === name && report.datastores.length > 0);
  const unreadTexts = unread.map(
    ({ server, reason }) => `${server} could not be read${isPartlyRead(server) ? ' in full' : ''} (${asClause(reason)})`,
  );
  const isUnread = ({ survey: { server } }: ServerReport): boolean =>
    !isPartlyRead(server) && unread.some((one) => one.server === server);
  if (reports.every(isUnread)) return { headline: `Backup server ${inSentence(unreadTexts)}, so no backup was checked.` };
  const missing = [...unreadTexts.map((text) => `backup server ${text}`), ...missingClauses(read)];
  const stores = reports.flatMap(({ datastores }) => datastores).length;
  const lacking = notLookedAt(read);
  const isBlind = stores === 0 && gaps.datastores.coverage !== 'complete';
  const servers = `backup server ${inSentence(reports.map((report) => report.survey.server))}`;
  const [worst] = groupsOf(found).filter(({ severity }) => severity !== 'info');
  const isWhole = missing.length + lacking.length === 0;
  const clean = isBlind
    ? `No datastore is visible on ${servers}, so no backup was checked`
    : `No problems found ${isWhole ? 'on' : 'in what was read of'} ${servers}`;
  const verdict = worst === undefined ? clean : sentenceOf(worst.members);
  const size = `${counted(stores, `${visiblePrefix(gaps.datastores)}datastore`)}, ${counted(countOf(survey.groups), 'snapshot')} listed`;
  return {
    // A critical finding is worth hearing first.
    headline: worst?.severity === 'critical' ? sentences([verdict, ...missing.map(capitalise)]) : ledBy(missing, verdict),
    subline:
      sentences([
        found.length > 0 && `${countsOf(found)} on ${servers}`,
        accepted > 0 && `${counted(accepted, 'finding is', 'findings are')} accepted, and left out`,
        !isBlind && size,
        !isBlind && lacking.length > 0 && `Couldn't check ${inSentence(lacking)}`,
      ]) || undefined,
  };
}

/** Leaves out the datastores that failed, which have a clause of their own. */
function notLookedAt({ gaps }: Reports): readonly string[] {
  const partly = PART_NAMES.filter(([part]) => {
    const { coverage, problems, hidden, why, whyAt } = gaps[part];
    const isPlaced =
      problems.every(({ where, kind }) => where.datastore !== undefined && kind !== 'forbidden') &&
      (why === undefined || whyAt !== undefined);
    return coverage === 'partial' && (hidden.length > 0 || !isPlaced);
  }).map(([, name]) => name);
  const away = [
    ...new Set(Object.values(gaps).flatMap(({ whyAt = [] }) => whyAt.map(({ datastore }) => `datastore ${datastore}`))),
  ];
  return [...away, ...(partly.length === 0 ? [] : [`part of the ${inSentence(partly)}`])];
}

/** What the servers that responded left unanswered. */
function missingClauses({ survey, reports, unread, gaps }: Reports): readonly string[] {
  const all = mergeGaps(...Object.values(gaps));
  const problems = all.problems.filter(({ where }) => unread.every(({ server }) => server !== where.server));
  const groups = reports.flatMap((report) => report.groups);
  const unopened = groups.filter(({ snapshots }) => snapshots === undefined).length;
  return [
    ...unansweredClauses({ problems }, survey.identities.length > 1),
    ...(unopened === 0
      ? []
      : [`${unopened} of ${counted(groups.length, 'backup group')} ${unopened === 1 ? 'was' : 'were'} not read`]),
  ];
}

function countsOf(found: readonly Problem[]): string {
  const objects = byObject(found);
  const counts = SEVERITIES.flatMap((severity) => {
    const count = objects.filter(([problem]) => problem.severity === severity).length;
    if (count === 0) return [];
    return [severity === 'warning' ? counted(count, severity) : `${count} ${severity}`];
  });
  return counts.join(', ');
}
