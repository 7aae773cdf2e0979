import { describe, expect, test } from 'vitest';
import { stubCall } from '../../test/support/stub-call.ts';
import { summed } from '../../test/support/summed.ts';
import { checkSegment } from '../pve/api/segments.ts';
import { ApiError } from './errors.ts';
import { fanOut, readByNode } from './fan-out.ts';

const call = stubCall(() => []);
const read = (item: string) =>
  fanOut(
    call,
    ['good', item],
    (node) => ({ node }),
    async (node) => checkSegment('node', node),
  );

describe('fan-out', () => {
  test('an API item with an invalid name does not affect the other rows', async () => {
    const { results, gaps } = await read('b/../ad');
    expect(results.map((r) => r.item)).toEqual(['good']);
    expect(summed(gaps)).toMatchObject({
      coverage: 'partial',
      problems: [{ kind: 'malformed-answer', where: { node: 'b/../ad' } }],
    });
  });

  test('readByNode has the nodes that answered, and the gaps of the others', async () => {
    const { data, ...gaps } = await readByNode(call, ['good', 'b/ad'], async (_, node) => checkSegment('node', node).length);
    expect([...data]).toEqual([['good', 4]]);
    expect(summed(gaps)).toMatchObject({ coverage: 'partial', problems: [{ where: { node: 'b/ad' } }] });
  });

  test.each(['cancelled', 'unauthenticated'] as const)('a %s error fails the whole read', async (kind) => {
    const failing = fanOut(
      call,
      ['a', 'b'],
      () => ({}),
      async () => {
        throw new ApiError(kind, 'no');
      },
    );
    await expect(failing).rejects.toMatchObject({ kind });
  });
});

test.each([
  [
    [
      { node: 'a', vmid: 100 },
      { node: 'a', vmid: 101 },
    ],
    'time ran out while reading 2 of 2 guests',
  ],
  [[{ node: 'a' }, { node: 'a' }], 'time ran out while reading node a'],
  [[{}, {}], 'time ran out for 2 of 2 requests'],
])('what time left out of %j is named', async (places, why) => {
  const { gaps } = await fanOut(
    { ...call, remaining: () => 0 },
    places,
    (place) => place,
    async () => 1,
  );
  expect(gaps.omissions).toEqual([{ cause: 'late', why }]);
});
