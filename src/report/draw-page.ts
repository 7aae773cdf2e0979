/** Draws the report as a static HTML page. */

import { isoTime, shortList } from '../answer/units.ts';
import type { Replies } from '../view/answers.ts';
import { backupsBody } from '../view/backups-view.ts';
import { severityMark } from '../view/findings.ts';
import { count } from '../view/format.ts';
import { inLocalTime } from '../view/local-time.ts';
import { drawOverview, hasCluster, overviewHeadline } from '../view/overview.ts';
import { page } from '../view/page.ts';
import { part, type ViewContext } from '../view/parts.ts';
import { type Child, type Element, h } from '../view/tree.ts';
import {
  type ChangeLine,
  type ChangeSection,
  changeCounts,
  countFindingsInLines,
  groupIntoSections,
  objectsText,
  titlesOf,
  UNCERTAIN_CHANGES,
} from './changes/changes.ts';
import { noticesPart, noticeTexts } from './changes/entry-notices.ts';
import { listNewsRemarks } from './changes/news-remarks.ts';
import { describeRecurring, RECURRING_HEADING } from './changes/recurring-words.ts';
import type { News } from './compare/news.ts';
import { savedFindingsTag } from './saved/saved-findings.ts';

/** Returns the HTML page. Its head holds today's run, for the next report to compare with. */
export function drawPage(cluster: string, replies: Replies, news: News, configuredName: string | undefined): string {
  const context: ViewContext = { cluster, card: false, live: false };
  const [header, doFirst, ...overview] = drawOverview(context, replies);
  const notices = noticesPart(context, noticeTexts(news.saved.notices ?? [], configuredName));
  const backupsByDay = hasCluster(replies) && [h('h2.calendar-title', 'Backups by day'), backupsBody(context, replies)];
  return page({
    title: `${cluster}: ${overviewHeadline(replies)}`,
    cluster,
    head: [savedFindingsTag(news.saved)],
    body: [inLocalTime(h('main', header, changesPart(context, news), doFirst, notices, overview, backupsByDay))],
  });
}

/** Longer lists of uncertain changes are folded, except for their critical findings. */
const MAX_UNFOLDED_LINES = 5;
const MAX_NAMED_OBJECTS = 30;
/** More than any release has checks. */
const MAX_LINES = 1_000;

/** Draws what has changed since an earlier report. */
export function changesPart(context: ViewContext, news: News): Child {
  const { comparison } = news;
  const row = (heading: string, content: Child): Child => [h('dt', heading), h('dd', content)];
  const sections = (comparison === undefined ? [] : groupIntoSections(comparison)).map((section) =>
    row(section.heading, drawSectionLines(section)),
  );
  const remarks = listNewsRemarks(news).map(([heading, words]) => row(heading, words));
  const vanished = shortList(comparison?.lostBackups ?? [], MAX_NAMED_OBJECTS);
  const list = h('dl.dated-list', vanished !== '' && row('Backups that have vanished', vanished), sections, remarks);
  const recurring = describeRecurring(news);
  const isEmpty = list.children.length === 0;
  if (comparison === undefined) return !isEmpty && part(context, 'Earlier report', 'nothing is compared', list);
  return part(context, `Since ${isoTime(comparison.since)}`, isEmpty ? 'no change' : changeCounts(comparison), [
    !isEmpty && list,
    recurring !== '' && h('dl.dated-list', row(RECURRING_HEADING, recurring)),
  ]);
}

function drawSectionLines({ kind, lines }: ChangeSection): Child {
  const cappedLines = lines.slice(0, MAX_LINES);
  const isFoldable = cappedLines.length > MAX_UNFOLDED_LINES && UNCERTAIN_CHANGES.includes(kind);
  const folded = isFoldable ? cappedLines.filter(({ severity }) => severity !== 'critical') : [];
  const shown = cappedLines.filter((each) => !folded.includes(each));
  const summary = h('summary', count(countFindingsInLines(folded), shown.length === 0 ? 'finding' : 'more finding'));
  return [shown.map(drawChangeLine), folded.length > 0 && h('details.fold', summary, folded.map(drawChangeLine))];
}

function drawChangeLine({ severity, was, findings, alongWith, lastSeen }: ChangeLine): Element {
  const remarks = [
    lastSeen,
    was !== undefined && `was ${was}`,
    alongWith.length > 0 && `related: ${titlesOf(alongWith).join('; ')}`,
  ];
  return h(
    'p',
    severityMark(severity),
    h('b', titlesOf(findings).join('; ')),
    ` ${objectsText(findings, MAX_NAMED_OBJECTS)} `,
    h('small', remarks.filter(Boolean).join(' · ')),
  );
}
