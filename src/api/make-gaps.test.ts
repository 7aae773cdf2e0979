import { expect, test } from 'vitest';
import { summed } from '../../test/support/summed.ts';
import { gapFrom } from './attempt.ts';
import { ApiError } from './errors.ts';
import { capGaps, deniedAsHidden, hiddenAs, unreadGaps } from './make-gaps.ts';
import { isExpectedOmission, mergeGaps, withGaps } from './reading.ts';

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
      omissions: [],
      hidden: [],
    },
    'metric servers',
  );
  expect(gaps.hidden).toEqual([{ what: 'metric servers', privilege: 'Sys.Audit', or: ['Datastore.Audit'], path: '/storage/x' }]);
  expect(gaps.problems.map((p) => p.kind)).toEqual(['timeout', 'forbidden']);
  expect(summed(gaps).coverage).toBe('partial');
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
  const reading = { data: 'x', problems: [], omissions: [], hidden: [] };
  expect(deniedAsHidden(reading, 'y')).not.toHaveProperty('data');
});

test('a limit stays one beside other reasons', () => {
  const gaps = deniedAsHidden(
    mergeGaps(capGaps(true, 'older entries', 'only 40 were read'), unreadGaps(true, 'not read in time')),
  );
  expect(gaps.omissions.map(isExpectedOmission)).toEqual([true, false]);
});

test('hiddenAs names what a denial hides, and keeps the data', async () => {
  const needs = { privilege: 'Sys.Audit', path: '/' };
  const read = Promise.resolve(withGaps([1], gapFrom(new ApiError('forbidden', 'denied', { needs }), {})));
  expect(await hiddenAs('jobs', read)).toMatchObject({ data: [1], problems: [], hidden: [{ ...needs, what: 'jobs' }] });
});
