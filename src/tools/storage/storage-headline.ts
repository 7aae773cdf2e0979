/** The first two lines of list_storage's answer. */

import { counted, formatBytes, inSentence, shareOf, wholePercent } from '../../answer/units.ts';
import { type Gaps, visiblePrefix } from '../../api/reading.ts';
import type { RankedFinding } from '../../findings/check.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import type { PickedLine } from '../../models/related-lines/read-lines-about.ts';
import { STOPPED_STATES } from '../../models/storage/write-stop.ts';
import { byFileSystem } from '../../pve/storage/file-systems.ts';
import { type Storage, storageLabel } from '../../pve/storage/read-storage.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { asSentences, firstLines, firstToSay, toClauses } from '../common/first-lines.ts';
import { findingClauses, otherProblems, worstFinding } from '../common/show-findings.ts';

interface StorageFacts {
  readonly found: readonly Storage[];
  readonly all: readonly Storage[];
  stateOf(storage: Storage): string;
  readonly free: ReadonlyMap<Storage, number | undefined>;
  readonly examined: Examined;
  /** The inventory goes on calling a storage available for five minutes after it has stopped answering. */
  readonly isConfirmed: boolean;
  readonly definitions: Gaps;
  /** The state that was asked for. */
  readonly state: string | undefined;
  /** The latest line about a storage that is away. */
  readonly error: PickedLine | undefined;
}

export function storageHeadline(facts: StorageFacts) {
  const { found, examined, isConfirmed, error } = facts;
  const outages = [
    ...['inactive', STOPPED_STATES.all, STOPPED_STATES.some].flatMap((state) => inState(state, facts)),
    ...found.flatMap(({ storage, unreachableFrom: nodes }) =>
      nodes.length === 0 ? [] : `storage ${storage} can't be reached from ${inSentence(nodes, 'or', 3)}`,
    ),
  ];
  // These only repeat the outages.
  const findings = examined.findings.filter((found) => !isStorageOutage(found));
  const worst = worstFinding({ ...examined, findings });
  const ofWorst = findingClauses(worst, examined);
  const [opening = stateText(facts), ...rest] = outages;
  const isFindingFirst = outages.length === 0 && worst !== undefined;
  const doubt = isConfirmed ? undefined : "some states couldn't be confirmed";
  const lead = firstToSay([ofWorst, toClauses(doubt), toClauses(fullestText(facts))]);
  return firstLines(
    [!isFindingFirst && capitalise(opening), lead],
    asSentences([error?.group.example && `node ${error.node} logged: ${error.group.example}`, ...rest, doubt], lead),
    otherProblems({ ...examined, findings }, [worst]),
    asSentences([...inState('unknown', facts), ...inState('disabled', facts), roomText(facts)]),
  );
}

export function isStorageOutage({ check }: RankedFinding): boolean {
  return check.id === 'PVE-S01' || check.id === 'PVE-S02';
}

/** Local storages with the same name on several nodes are one storage in the configuration, so they count once. */
export function countByName(storages: readonly Storage[]): number {
  return new Set(storages.map(({ storage }) => storage)).size;
}

function inState(state: string, { found, stateOf }: StorageFacts): readonly string[] {
  const labels = found.filter((storage) => stateOf(storage) === state).map(storageLabel);
  if (labels.length === 0) return [];
  const subject = labels.length === 1 ? `storage ${labels[0]} is` : `storages ${inSentence(labels, 'and', 3)} are`;
  return [`${subject} ${state === 'unknown' ? 'in an unknown state' : state}`];
}

function stateText({ found, all, stateOf, state, definitions, isConfirmed }: StorageFacts): string {
  const noun = `${visiblePrefix(definitions)}storage`;
  if (found.length === 0) return state === undefined ? `no ${noun} was found` : `no ${noun} was found to be ${state}`;
  const wanted = state ?? 'available';
  const total = countByName(found);
  const count = total - countByName(found.filter((storage) => stateOf(storage) !== wanted));
  const predicate = `${count === 1 ? 'is' : 'are'} ${isConfirmed ? '' : 'listed as '}${wanted}`;
  if (count < total) return `${count} of ${counted(total, noun)} ${predicate}`;
  return `${found.length === all.length && total > 1 ? 'all ' : ''}${counted(total, noun)} ${predicate}`;
}

function fullestText({ found, free }: StorageFacts): string | undefined {
  const usage = ({ used, total }: Storage): number => shareOf(used, total) ?? 0;
  const [fullest] = found
    .filter((storage) => storage.state === 'available' && usage(storage) > 0)
    .sort((a, b) => usage(b) - usage(a));
  if (fullest === undefined) return undefined;
  const left = free.get(fullest);
  return `the fullest is ${storageLabel(fullest)}, at ${wholePercent(usage(fullest))}${left === undefined ? '' : ` with ${formatBytes(left)} free`}`;
}

/** The free space, with each file system counted once; nothing if there is none or it is unknown. */
function roomText({ found, free, definitions }: StorageFacts): string | undefined {
  const sum = (of: readonly Storage[]): number => byFileSystem(of).reduce((total, [first]) => total + (free.get(first) ?? 0), 0);
  const left = sum(found);
  if (left === 0) return undefined;
  const forBackups = sum(found.filter((s) => s.content.includes('backup')));
  const least = found.some((s) => s.state === 'available' && free.get(s) === undefined) ? 'at least ' : '';
  const backups = forBackups === left ? '' : `, ${formatBytes(forBackups)} of it usable for backups`;
  const where = visiblePrefix(definitions) === '' ? 'in total' : 'on the visible storages';
  return `${least}${formatBytes(left)} is free ${where}${backups}`;
}
