/** What holds for the words of every check's findings. */
import { expect, test } from 'vitest';
import { withNames } from '../../../src/findings/advice.ts';
import { checkContext } from '../../../src/findings/check.ts';
import { type Finding, titleOf } from '../../../src/findings/finding.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { factsOf, type GivenFacts, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

function findingsOf(id: string, change: (given: GivenFacts) => GivenFacts = (given) => given): readonly Finding[] {
  const check = healthChecks.find((each) => each.id === id) ?? expect.unreachable(id);
  return check.judge(factsOf(change(CASES[id]?.fires ?? {})), checkContext(NOW * 1000, {})) ?? [];
}

/** Their titles ask "which?", and the name of a service or package is the whole answer. */
const NAME_ONLY = ['PVE-N08', 'PVE-U01', 'PVE-U03'];
/** The state is all there is to say, or the case quotes one word of the server's. */
const STATE_ONLY = ['PVE-Q02', 'PVE-H06', 'PVE-H08', 'PVE-A02', 'PVE-A17', 'PVE-G17'];

test('no evidence is a bare word or number', () => {
  const bare = healthChecks.filter(({ id }) => findingsOf(id).some(({ evidence }) => !evidence.includes(' ')));
  const advice =
    'word the evidence as a phrase, or keep NAME_ONLY and STATE_ONLY in test/contract/health/wording.test.ts up to date';
  expect(bare.map(({ id }) => id).sort(), advice).toEqual([...NAME_ONLY, ...STATE_ONLY].sort());
});

test.each([
  ['PVE-S07', 'PVE-S03'],
  ['PVE-N04', 'PVE-N01'],
  ['PVE-D02', 'PVE-D01'],
  ['PVE-E07', 'PVE-E07'],
  ['PBS-V02', 'PBS-V01'],
])('%s is related to %s, and does not follow from it', (id, other) => {
  const pointers = findingsOf(id).flatMap(({ causedBy = [] }) => causedBy.filter(({ check }) => check === other));
  expect([...new Set(pointers.map(({ isOnlyRelated }) => isOnlyRelated))]).toEqual([true]);
});

test.each(['B01', 'B03', 'B04', 'B05', 'B06', 'B07', 'B08', 'B15', 'M06', 'M07'])('%s shows no made-up id of a job', (id) => {
  const uuid = 'backup-0a1b2c3d-4e5f';
  const findings = findingsOf(`PVE-${id}`, (given) => ({
    ...given,
    jobs: given.jobs?.map((job) => ({ ...job, id: `${uuid}-${job.id}` })),
  }));
  const shown = findings.map(({ on, evidence, fault, faultTitle = fault }) => `${titleOf(on)} ${faultTitle} ${evidence}`);
  expect(shown.length).toBeGreaterThan(0);
  expect(shown.filter((text) => text.includes(uuid))).toEqual([]);
});

test('no fault is shown by a key with an hour in it, or with a hyphenated word of ours', () => {
  const isCryptic = ({ evidence, fault = '', faultTitle = fault }: Finding): boolean =>
    faultTitle
      .split(' ')
      .some((word) => /^\d{4}-.*T\d\d$/.test(word) || (/^[a-z]+-[a-z]+$/.test(word) && !evidence.includes(word)));
  expect(healthChecks.filter(({ id }) => findingsOf(id).some(isCryptic)).map(({ id }) => id)).toEqual([]);
});

test('a fault in the journal is headed by its own name, and no headline keeps a placeholder', () => {
  expect(findingsOf('PVE-N18').filter(({ happened }) => happened === undefined)).toEqual([]);
  const headlines = healthChecks.flatMap((check) =>
    findingsOf(check.id).flatMap(({ on, headline = check.headline }) => (headline === undefined ? [] : withNames(headline, on))),
  );
  expect(headlines).toContain('ZFS pool tank is degraded');
  expect(headlines.filter((headline) => /[<>]|undefined/.test(headline))).toEqual([]);
});

test('a check whose title has an "or" gives each finding a title without one', () => {
  const isVague = (title: string): boolean => title.includes(' or ');
  const vague = healthChecks.filter(({ id, what }) => findingsOf(id).some(({ happened = what }) => isVague(happened)));
  expect(vague.map(({ id }) => id)).toEqual([]);
});
