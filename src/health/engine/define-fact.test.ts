import { describe, expect, test } from 'vitest';
import { gapsWith } from '../../../test/support/summed.ts';
import { toFactGaps } from './to-fact-gaps.ts';

describe('toFactGaps', () => {
  test('reports missing privileges, failed nodes and unavailable storages', () => {
    const factGaps = toFactGaps({
      problems: [
        {
          where: { node: 'n1' },
          kind: 'forbidden',
          message: 'Not allowed.',
          needs: { privilege: 'Sys.Audit', path: '/nodes/n1' },
        },
        { where: { node: 'n2' }, kind: 'timeout', message: 'node n2: no answer.' },
        { where: { node: 'n2', storage: 's' }, kind: 'unreachable', message: 'Not active.' },
      ],
      omissions: [],
      hidden: [{ what: 'guests', privilege: 'VM.Audit', path: '/vms' }],
    });
    expect(factGaps.map((factGap) => ({ ...factGap, why: String(factGap.why) }))).toEqual([
      {
        why: 'needs Sys.Audit on /nodes/n1',
        cause: 'denied',
        missingPrivilege: { privilege: 'Sys.Audit', path: '/nodes/n1' },
        nodes: ['n1'],
      },
      { why: 'node n2: no answer', nodes: ['n2'], places: [{ node: 'n2' }], cause: 'failed', kind: 'timeout' },
      {
        cause: 'failed',
        why: 's: Not active',
        storageProblem: expect.objectContaining({ message: 'Not active.' }),
        nodes: ['n2'],
        places: [{ node: 'n2', storage: 's' }],
        kind: 'unreachable',
      },
      {
        why: 'reading guests needs VM.Audit on /vms',
        cause: 'denied',
        missingPrivilege: { privilege: 'VM.Audit', path: '/vms' },
      },
    ]);
  });

  test('unknown coverage counts as a gap, too', () => {
    expect(toFactGaps(gapsWith('unknown', 'entries on /pool/x'))).toEqual([{ cause: 'incomplete', why: 'entries on /pool/x' }]);
    expect(toFactGaps(gapsWith('complete'))).toEqual([]);
  });

  test('a feature that the release does not have is not a failure', () => {
    const [lack] = toFactGaps({
      problems: [{ where: {}, kind: 'unsupported-by-this-release', message: 'x' }],
      omissions: [],
      hidden: [],
    });
    expect(lack).toMatchObject({ cause: 'not-applicable' });
  });
});
