import { expect, test } from 'vitest';
import { type Gaps, NO_GAPS } from '../../api/reading.ts';
import { firstLine } from './first-line.ts';

const broken = { what: 'n2 is unreachable', next: 'Check it.' };
const OUTAGE: Gaps = { ...NO_GAPS, problems: [{ where: { node: 'n2' }, kind: 'unreachable', message: 'No route.', broken }] };

test.each([
  [237, NO_GAPS, 240],
  [238, NO_GAPS, 8],
  [237, OUTAGE, 8],
])('a wording of %d characters is taken only if the line, with its outages, has at most 240', (chars, gaps, length) => {
  expect(firstLine('a', [['x'.repeat(chars), 'short']], gaps).headline).toHaveLength(length);
});
