/**
 * The report's summary, for a mail or a notification. It leaves the machine, and is read in a hurry. So it has a finding's figures
 * but not its evidence, which can quote logs, and no command that changes the cluster.
 */
import { isoTime } from '../answer/units.ts';
import type { Comparison } from '../findings/compare-findings.ts';
import { hasLostVisibility } from '../findings/compare-visibility.ts';
import { UNREAD_CHECK, unreadText } from '../findings/lasting-gaps.ts';
import type { News } from '../findings/news.ts';
import { oneLine } from '../redact/plain-text.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { clusterCommand } from '../util/words/own-command.ts';
import { answerOf, type Replies } from './answers.ts';
import { type ChangeLine, objectsText, remarksOf, sectionsOf, UNCERTAIN } from './changes.ts';
import { noticeTexts } from './entry-notices.ts';
import { counts } from './findings.ts';
import { type Alarm, alarmsToTell, asDetail, MAX_NAMED, openAlarms, titleOf, toDo } from './mail-alarms.ts';
import { closingNews, worstAlarm, worstNews } from './mail-headline.ts';
import { verdict } from './overview.ts';
import { toText } from './tree.ts';
import { unseenSummary } from './unseen.ts';

const MAX_LINES = 20;
/** For lists that can be long without anything having happened. */
const FEW_LINES = 5;

const TO_SEE_AGAIN = "see in the report what couldn't be read, and test the connection and the token with";

/** @param configured the cluster's name in the settings */
export function mailOf(
  cluster: string,
  replies: Replies,
  news: News,
  configured: string | undefined,
  isSignOfLife = false,
): string {
  const { comparison } = news;
  const open = openAlarms(news);
  const told = comparison === undefined ? open : [...alarmsToTell(news), ...(isSignOfLife ? unreadAlarms(news) : [])];
  const briefs = noticeTexts(comparison === undefined ? [] : news.notices, configured).map(({ brief }) => brief);
  const happened = isSignOfLife
    ? `Sign of life, ${unreadClause(news) ?? 'nothing new to report'}`
    : worstNews(news, told, briefs);
  const headline = happened ?? worstAlarm(open, true) ?? verdict(replies);
  // Without news, the mail tells what is open.
  const alarms = happened === undefined ? [...open, ...told.filter(isInfo)] : told;
  const [worst] = open;
  const isWorstTold = alarms.some((alarm) => alarm.headline === worst?.headline);
  const unseen = unseenSummary(replies);
  const body = [
    ...alarmLines(
      alarms.filter((alarm) => !isInfo(alarm)),
      (heading) => (comparison === undefined ? 'Open' : heading),
    ),
    ...remarksOf(news).map(([heading, words]) => `${heading}: ${words}`),
    ...(comparison !== undefined && hasLostVisibility(comparison) && alarms.every(isInfo)
      ? [toDo(`${TO_SEE_AGAIN} ${clusterCommand('check')}`)]
      : []),
    ...(comparison === undefined ? [] : otherChanges(comparison)),
    ...alarmLines(alarms.filter(isInfo), () => 'Also new'),
    ...noticeLines(news, configured),
  ];
  const footer = [
    ...(worst === undefined || isWorstTold ? [] : [`The worst that is still open: ${worst.headline}`]),
    ...(worst === undefined && happened !== undefined && alarms.every(isInfo) ? [`Now: ${verdict(replies)}`] : []),
    counts(answerOf(replies['Health'])).children.map(toText).join(', '),
    ...(unseen === undefined ? [] : [`Could not be read: ${unseen}`]),
    ...(comparison === undefined ? [] : [`Compared with the report from ${isoTime(comparison.since)}`]),
  ];
  const subject = oneLine(`${cluster}: ${headline}`, Number.POSITIVE_INFINITY);
  return [[subject], body, footer].flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function unreadAlarms(news: News): readonly Alarm[] {
  const findings = news.saved.findings.filter(({ check }) => check === UNREAD_CHECK);
  return openAlarms({ ...news, saved: { ...news.saved, findings, unanswered: [] } });
}

/** "Nothing new" would claim too much. */
function unreadClause({ stillUnread }: News): string | undefined {
  return stillUnread.length === 0 ? undefined : `but still can't read ${unreadText(stillUnread)}`;
}

function isInfo({ severity }: Alarm): boolean {
  return severity === 'info';
}

function alarmLines(alarms: readonly Alarm[], headingOf: (own: string) => string): readonly string[] {
  return [...groupBy(alarms, ({ heading }) => headingOf(heading))].flatMap(([heading, same]) => {
    const shown = same.filter(({ mayBeLeftOut }, index) => !mayBeLeftOut || index < FEW_LINES);
    return listed(
      heading,
      shown.flatMap(({ lines }) => lines),
      same.length - shown.length,
    );
  });
}

/** What has ended or got better, and the critical findings and states that can't be checked, because no reminder covers those. */
function otherChanges(comparison: Comparison): readonly string[] {
  const unchecked = sectionsOf(comparison)
    .filter(({ kind }) => kind === 'unchecked')
    .map((section) => ({
      ...section,
      lines: section.lines.filter(({ severity, lastSeen }) => severity === 'critical' || lastSeen !== undefined),
    }));
  return [...closingNews(comparison), ...unchecked].flatMap(({ kind, heading, lines }) => {
    const shown = lines.slice(0, UNCERTAIN.includes(kind) ? FEW_LINES : MAX_LINES);
    return listed(heading, shown.flatMap(named), lines.length - shown.length);
  });
}

function listed(heading: string, lines: readonly string[], leftOut: number): readonly string[] {
  if (lines.length === 0) return [];
  return [`${heading}:`, ...lines, ...(leftOut > 0 ? [`- ${leftOut} more in the report`] : [])];
}

function named({ severity, was, findings, alongWith, lastSeen }: ChangeLine): readonly string[] {
  const grade = was === undefined ? severity : `${severity}, was ${was}`;
  const title = `- ${titleOf(findings)}: ${objectsText(findings, MAX_NAMED)} (${grade})${lastSeen === undefined ? '' : `, ${lastSeen}`}`;
  return alongWith.length === 0 ? [title] : [title, asDetail(`with it: ${titleOf(alongWith)}`)];
}

/** A broad entry is named once. One that doesn't apply is named in every mail, because that explains why its findings are open. */
function noticeLines({ notices, saved }: News, configured: string | undefined): readonly string[] {
  const named = (saved.notices ?? []).filter((notice) => notice.kind !== 'broad' || notices.includes(notice));
  return noticeTexts(named, configured).flatMap(({ heading, words, command }) => [
    `${heading}: ${words}`,
    ...(command === undefined ? [] : [`  ${command}`]),
  ]);
}
