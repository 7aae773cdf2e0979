import { expect, test } from 'vitest';
import { ApiError } from './errors.ts';
import {
  attempt,
  capGaps,
  deniedAsHidden,
  type Gaps,
  gapFrom,
  gather,
  hiddenAs,
  isLimit,
  mergeGaps,
  NO_GAPS,
  NOT_ASKED,
  unreadGaps,
  withGaps,
} from './reading.ts';

const gap = (coverage: Gaps['coverage'], why?: string): Gaps => ({
  ...NO_GAPS,
  coverage,
  why: why === undefined ? undefined : [why],
});

test('merged gaps keep every distinct reason', () => {
  const merged = mergeGaps(gap('unknown', 'roles can not be read'), gap('partial', '3 of 9 were not read in time'), NO_GAPS);
  expect(merged).toMatchObject({ coverage: 'partial', why: ['roles can not be read', '3 of 9 were not read in time'] });
  expect(mergeGaps(merged, gap('partial', '3 of 9 were not read in time'), gap('unknown', 'more')).why).toEqual([
    'roles can not be read',
    '3 of 9 were not read in time',
    'more',
  ]);
});

test('problems and hidden items are deduplicated, and the worst coverage wins', () => {
  const problem = { where: { node: 'n1' }, kind: 'timeout' as const, message: 'late' };
  const hidden = { what: 'tasks', privilege: 'Sys.Audit', path: '/nodes' };
  const one: Gaps = { problems: [problem], hidden: [hidden], coverage: 'partial' };
  expect(mergeGaps(one, { ...one }, gap('unknown'))).toEqual({ ...one, why: undefined });
  expect(mergeGaps(NO_GAPS, NO_GAPS)).toEqual({ ...NO_GAPS, why: undefined });
});

test('a missing privilege is reported as hidden under the given name, and other problems are unchanged', () => {
  const gaps = deniedAsHidden(
    {
      problems: [
        {
          where: {},
          kind: 'forbidden',
          message: 'Not allowed.',
          needs: { privilege: 'Sys.Audit', or: ['Datastore.Audit'], path: '/storage/x' },
        },
        { where: { node: 'a' }, kind: 'timeout', message: 'late' },
        { where: {}, kind: 'forbidden', message: 'Not allowed.' },
      ],
      coverage: 'partial',
      hidden: [],
    },
    'metric servers',
  );
  expect(gaps.hidden).toEqual([{ what: 'metric servers', privilege: 'Sys.Audit', or: ['Datastore.Audit'], path: '/storage/x' }]);
  expect(gaps.problems.map((p) => p.kind)).toEqual(['timeout', 'forbidden']);
  expect(gaps.coverage).toBe('partial');
});

test('if no name is given, a 403 is reported as hidden under its own label, or as one line for all nodes or guests', () => {
  const error = new ApiError('forbidden', 'Not allowed.', {
    needs: { privilege: 'VM.Audit', path: '/vms/1' },
    hides: 'firewall rules',
  });
  const refused = ['a', 'b'].map(
    (node) => new ApiError('forbidden', 'Not allowed.', { needs: { privilege: 'Sys.Audit', path: `/nodes/${node}` } }),
  );
  const gaps = mergeGaps(gapFrom(error, { vmid: 1 }), ...refused.map((e) => gapFrom(e, { node: 'a' })));
  expect(deniedAsHidden(gaps)).toMatchObject({
    problems: [],
    hidden: [
      { what: 'firewall rules', path: '/vms/1' },
      { what: 'some node data', path: '/nodes/a' },
      { what: 'some node data', path: '/nodes/b' },
    ],
  });
});

test('deniedAsHidden returns the gaps without the data', () => {
  const reading = { data: 'x', problems: [], coverage: 'complete' as const, hidden: [] };
  expect(deniedAsHidden(reading, 'y')).not.toHaveProperty('data');
});

test('merged reasons name their places only if all of them do', () => {
  const at = (datastore: string): Gaps => ({ ...NO_GAPS, why: [datastore], whyAt: [{ datastore }] });
  expect(mergeGaps(at('a'), NO_GAPS, at('b')).whyAt).toEqual([{ datastore: 'a' }, { datastore: 'b' }]);
  expect(mergeGaps(at('a'), { ...NO_GAPS, why: ['anywhere'] }).whyAt).toBeUndefined();
});

test('a limit stays one beside other reasons', () => {
  const gaps = deniedAsHidden(
    mergeGaps(capGaps(true, 'older entries', 'only 40 were read'), unreadGaps(true, 'not read in time')),
  );
  expect(gaps.why?.map((clause) => isLimit(gaps, clause))).toEqual([true, false]);
});

test('gather returns the data of each read under its name, and the gaps of all', async () => {
  const { data, ...gaps } = await gather({
    failed: attempt({ node: 'pve1' }, () => Promise.reject(new ApiError('timeout', 'no answer'))),
    cut: withGaps([1], gap('partial', 'cut')),
    skipped: NOT_ASKED,
    visible: Promise.resolve(gap('unknown', 'unseen')),
  });
  expect(data).toEqual({ cut: [1] });
  expect(gaps).toMatchObject({ coverage: 'partial', why: ['cut', 'unseen'], problems: [{ where: { node: 'pve1' } }] });
});

test('gather returns a result whole if its gaps are in a field', async () => {
  const scan = { results: [1], gaps: gap('partial', 'late') };
  expect(await gather({ scan })).toMatchObject({ data: { scan }, coverage: 'partial', why: ['late'] });
});

test('hiddenAs names what a denial hides, and keeps the data', async () => {
  const needs = { privilege: 'Sys.Audit', path: '/' };
  const read = Promise.resolve(withGaps([1], gapFrom(new ApiError('forbidden', 'denied', { needs }), {})));
  expect(await hiddenAs('jobs', read)).toMatchObject({ data: [1], problems: [], hidden: [{ ...needs, what: 'jobs' }] });
});
