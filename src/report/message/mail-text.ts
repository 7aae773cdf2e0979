/** Prints a report's mail in full: its subject, body and footer, with an empty line between them. mail.ts shows an example. */

import { groupBy } from '../../util/collections/group-by.ts';
import { MAX_MINOR_LINES, type Mail } from './mail.ts';
import { stepLine } from './mail-advice.ts';
import { type Alarm, asDetail, type Item, MAX_NAMED } from './mail-alarms.ts';

export function fullText({ subject, alarms, remarks, changes, infos, notices, footer }: Mail): string {
  const body = [
    ...alarmLines(alarms),
    ...remarks.flatMap(itemLines),
    ...changes.flatMap(({ heading, items, maxItems }) => listLines(heading, items.slice(0, maxItems), items.length)),
    ...alarmLines(infos),
    ...notices.flatMap(itemLines),
  ];
  return [[subject], body, footer].flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function itemLines({ line, details, advice }: Item): readonly string[] {
  return [line(MAX_NAMED), ...details.map(asDetail), ...advice.map(stepLine)];
}

function alarmLines(alarms: readonly Alarm[]): readonly string[] {
  return [...groupBy(alarms, ({ heading }) => heading)].flatMap(([heading, group]) => {
    const shown = group.filter(({ mayBeLeftOut }, index) => !mayBeLeftOut || index < MAX_MINOR_LINES);
    return listLines(heading, shown, group.length);
  });
}

function listLines(heading: string, shown: readonly Item[], total: number): readonly string[] {
  if (shown.length === 0) return [];
  const leftOut = total - shown.length;
  return [`${heading}:`, ...shown.flatMap(itemLines), ...(leftOut > 0 ? [`- ${leftOut} more in the report`] : [])];
}
