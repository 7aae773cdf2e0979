import { expect, test } from 'vitest';
import { knownChecks } from '../../health/all-checks.ts';
import { findNews } from '../compare/news.ts';
import { newsHeadline } from './mail-headline.ts';

function subjectAfter(check: string, before, now, release = '1') {
  const run = (faults) => ({
    ...{ asOf: 0, release: '1', carried: [], mainDataGaps: [], unreadablePlaces: [], missingPrivileges: [], checksRun: [check] },
    findings: faults.map((own) => ({ check, on: 'tank', label: 'tank', what: 'Broken', severity: 'warning', ...own })),
    factValues: [{ checks: [check], objects: [{ name: 'tank', missing: [], faults: ['sdb', 'sdd'] }] }],
  });
  const news = findNews(run(now), { previous: { ...run(before), release } }, { checks: knownChecks, nodeOf: () => undefined });
  return newsHeadline(news, [], []);
}

test.each([{}, { accepted: true }, { severity: 'info' }])(
  'no check is called resolved while it has a finding there: %j',
  (own) => {
    const [ended, left] = [{ fault: 'sdb' }, { fault: 'sdd', ...own }];
    const subjects = knownChecks.flatMap(({ id }) =>
      ['1', '0'].flatMap((release) => subjectAfter(id, [ended, left], [left], release) ?? []),
    );
    expect(new Set(subjects)).toEqual(new Set(['Partly fixed: Broken (tank); cleared: sdb; still affected: sdd']));
  },
);

test("a fault that can't be checked is left too", () => {
  expect(subjectAfter('PVE-D03', [{ fault: 'sdb' }, { fault: 'sdx' }], [])).toMatch(/^Partly.*can't be checked: sdx$/);
});

test("another object's finding leaves it resolved", () => {
  const other = { on: 'rpool', label: 'rpool', fault: 'sdd' };
  expect(subjectAfter('PVE-D03', [{ fault: 'sdb' }, other], [other])).toBe('Resolved: Broken (tank)');
});

test('faults with titles of their own are named by those', () => {
  const [ended, left] = [
    { fault: 'sdb', title: 'Data full' },
    { fault: 'sdd', title: 'Metadata full' },
  ];
  expect(subjectAfter('PVE-D03', [ended, left], [left])).toMatch(/cleared: Data full; still affected: Metadata full$/);
});

test('data that is back is named', () => {
  expect(subjectAfter('PVE-N20', [{ fault: 'node', faultTitle: 'node n2' }], [])).toBe('Can be read again: node n2');
});
