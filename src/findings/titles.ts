/** What findings are called. A check's title covers all that it can find, so a finding's own comes first. */

import { shortList } from '../answer/units.ts';
import { unique } from '../util/collections/unique.ts';
import { withNames } from './advice.ts';
import type { CheckFinding } from './check.ts';
import { titleOf } from './finding.ts';

type Titled = Pick<CheckFinding, 'check' | 'finding'>;

const MAX_NAMED = 2;
const MAX_TITLES = 3;
/** The objects that go without saying. */
const WHOLES = ['cluster', 'Ceph'];

/** The verdict without alarms, if a gap is news. */
export const NONE_SEEN = 'No problems found in what could be checked.';

export function whatHappened({ check, finding }: Titled): string {
  return finding.happened ?? check.what;
}

/** The title of a row of one check's findings. */
export function whatHappenedTo(all: readonly Titled[]): string {
  const titles = unique(all.map(whatHappened));
  const more = titles.length > MAX_TITLES ? [`and ${titles.length - MAX_TITLES} more`] : [];
  return [...titles.slice(0, MAX_TITLES), ...more].join('; ');
}

/** A finding as a sentence, if it has one. The check's would say less than a finding's own title. */
export function headlineOf({ check, finding }: Titled, label: string): string | undefined {
  const headline = finding.headline ?? (finding.happened === undefined ? check.headline : undefined);
  return headline && withNames(headline, finding.on, label);
}

/** The first finding and those like it, for a first line. It has no full stop. */
export function sentenceOf(all: readonly Titled[], labelOf = titleOf): string {
  const worded = all.map((found) => {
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

const ownTitle = ({ what, title = what }: Worded): string => title;

export function sentenceFrom(all: readonly Worded[]): string {
  const [title] = all.map(ownTitle);
  const alike = all.filter((one) => ownTitle(one) === title);
  const [sentence, another] = unique(alike.map(({ headline }) => headline));
  if (sentence === undefined || alike.some(({ headline }) => headline === undefined)) return titleWithObjects(alike);
  if (another === undefined) return sentence;
  const [, ...others] = unique(alike.map(({ label }) => label));
  return others.length === 0 ? titleWithObjects(alike) : `${sentence} (also affected: ${shortList(others, MAX_NAMED)})`;
}

export function titleWithObjects(all: readonly Worded[]): string {
  const title = unique(all.map(ownTitle)).join('; ');
  const parts = unique(all.map(({ label }) => label)).filter((label) => !WHOLES.includes(label));
  const objects = title.includes('Ceph') ? parts.map((label) => label.replace(/^Ceph /, '')) : parts;
  return objects.length === 0 ? title : `${title} (${shortList(objects, MAX_NAMED)})`;
}
