/** What findings are called. A check's title covers all that it can find, so a finding's own comes first. */

import { shortList } from '../answer/units.ts';
import { unique } from '../util/collections/unique.ts';
import { withNames } from './advice.ts';
import type { CheckFinding } from './check.ts';
import { titleOf } from './finding.ts';

type Titled = Pick<CheckFinding, 'check' | 'finding'>;

const MAX_NAMED_OBJECTS = 2;
const MAX_TITLES = 3;
/** The objects that go without saying. */
const IMPLIED_OBJECTS = ['cluster', 'Ceph'];

/** The verdict without alarms, if a gap is news. */
export const NONE_SEEN = 'No problems found in what could be checked.';

export function whatHappened({ check, finding }: Titled): string {
  return finding.happened ?? check.what;
}

/** The title of a row of one check's findings. */
export function whatHappenedTo(findings: readonly Titled[]): string {
  const titles = unique(findings.map(whatHappened));
  const more = titles.length > MAX_TITLES ? [`and ${titles.length - MAX_TITLES} more`] : [];
  return [...titles.slice(0, MAX_TITLES), ...more].join('; ');
}

/** A finding as a sentence, if it has one. The check's would say less than a finding's own title. */
export function headlineOf({ check, finding }: Titled, label: string): string | undefined {
  const headline = finding.headline ?? (finding.happened === undefined ? check.headline : undefined);
  return headline && withNames(headline, finding.on, label);
}

/** The first finding and those like it, for a first line. It has no full stop. */
export function sentenceOf(findings: readonly Titled[], labelOf = titleOf): string {
  const worded = findings.map((found) => {
    const label = labelOf(found.finding.on);
    return { what: whatHappened(found), headline: headlineOf(found, label), label };
  });
  return sentenceFrom(worded);
}

/** A finding as a report keeps it. */
interface Worded {
  readonly what: string;
  readonly title?: string | undefined;
  readonly headline?: string | undefined;
  readonly label: string;
}

const specificTitle = ({ what, title = what }: Worded): string => title;

export function sentenceFrom(findings: readonly Worded[]): string {
  const [title] = findings.map(specificTitle);
  const sameTitle = findings.filter((finding) => specificTitle(finding) === title);
  const [sentence, secondSentence] = unique(sameTitle.map(({ headline }) => headline));
  if (sentence === undefined || sameTitle.some(({ headline }) => headline === undefined)) return titleWithObjects(sameTitle);
  if (secondSentence === undefined) return sentence;
  const [, ...otherLabels] = unique(sameTitle.map(({ label }) => label));
  return otherLabels.length === 0
    ? titleWithObjects(sameTitle)
    : `${sentence} (also affected: ${shortList(otherLabels, MAX_NAMED_OBJECTS)})`;
}

export function titleWithObjects(findings: readonly Worded[]): string {
  const title = unique(findings.map(specificTitle)).join('; ');
  const labels = unique(findings.map(({ label }) => label)).filter((label) => !IMPLIED_OBJECTS.includes(label));
  const objects = title.includes('Ceph') ? labels.map((label) => label.replace(/^Ceph /, '')) : labels;
  return objects.length === 0 ? title : `${title} (${shortList(objects, MAX_NAMED_OBJECTS)})`;
}
