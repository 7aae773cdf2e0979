import { describe, expect, test } from 'vitest';
import { scopeOf } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { gapsWith } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { type Gaps, NO_GAPS } from '../../api/reading.ts';
import { healthChecks } from '../all-checks.ts';
import { FACT_NAMES, factDefinitionOf } from '../all-facts.ts';
import { factsOf } from '../run/judge.ts';
import { readHealthFacts } from './read-facts.ts';

const ALL = factsOf(healthChecks);

test('every fact is used by a check, and every check needs facts', () => {
  const sources = new Set(FACT_NAMES.flatMap((name) => factDefinitionOf(name).dependsOn ?? []));
  expect(FACT_NAMES.filter((name) => !ALL.has(name) && !sources.has(factDefinitionOf(name)))).toEqual([]);
  expect(healthChecks.filter((c) => c.needs.length === 0)).toEqual([]);
});

describe('if the entry node has no Ceph', () => {
  const read = async (storages: Gaps) => {
    const asked: string[] = [];
    const call = stubCall((path, params) => {
      if (path === '/nodes/{node}/ceph/status') asked.push(String(params['node']));
      return path.includes('ceph') ? new ApiError('not-configured', 'no Ceph here') : {};
    });
    const scope = scopeOf(['a', 'b', 'c']);
    const { ceph } = (await readHealthFacts(call, new Set(['ceph']), { ...scope, base: { ...scope.base, storages } })).facts;
    return { asked, data: ceph.data, factGaps: ceph.factGaps.map((l) => l.why).join() };
  };

  test('Ceph is considered absent if all storages are visible and none uses it', async () => {
    expect(await read(NO_GAPS)).toEqual({ asked: [], data: 'absent', factGaps: '' });
  });
  test('queries other nodes if storages may be hidden, and reports the nodes it skipped', async () => {
    const { asked, factGaps } = await read(gapsWith('unknown'));
    expect(asked).toEqual(['a', 'b']);
    expect(factGaps).toContain('only 2 of 3 nodes were checked for Ceph');
  });
});

test("if the storage definitions can't be read, disabled storages may be missing", async () => {
  const call = stubCall((path) => (path === '/access/permissions' ? {} : 'not a list'));
  const { facts } = await readHealthFacts(call, new Set(['storages', 'definitions']), scopeOf(['n0']));
  expect(facts.storages.factGaps.map((l) => l.kind)).toContain('malformed-answer');
});

test.each(['fillings', 'silentStorages'] as const)('%s is incomplete if storages are hidden from the token', async (name) => {
  const scope = scopeOf(['n0']);
  const needs = { privilege: 'Datastore.Audit', path: '/storage' };
  const storages: Gaps = { problems: [], omissions: [], hidden: [{ ...needs, what: 'storages' }] };
  const call = stubCall((path) => (path === '/access/permissions' ? {} : []));
  const { facts } = await readHealthFacts(call, new Set([name]), { ...scope, base: { ...scope.base, storages } });
  expect(facts[name].factGaps).toMatchObject([{ missingPrivilege: needs }]);
});
