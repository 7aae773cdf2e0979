import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { gapsWith, summed } from '../../test/support/summed.ts';
import { ApiError } from '../api/errors.ts';
import { NO_GAPS } from '../api/reading.ts';
import type { Answer } from './answer.ts';
import { mergeAnswers, multiClusterOutput } from './merge-clusters.ts';
import { resumeAt } from './merge-pages.ts';
import { inOrder, pageOf, progressOf } from './page.ts';
import { resolveSections } from './sections.ts';
import { compareSortKeys } from './sort-key.ts';
import { detail, entries, extra, int, type Paged, prose, record, type SortKey, table, text } from './spec.ts';

interface Row {
  readonly [column: string]: string | number;
  readonly node: string;
  readonly id: number;
}
const output = {
  rows: table({ node: text(), id: int() }),
  facts: record({ cluster: text(), quorum: text() }),
  more: entries(),
  log: prose(),
};

function answerOf(rows: Paged<Row> | readonly Row[], rest: Partial<Answer> = {}): Answer {
  return { headline: 'h', sections: { rows }, gaps: NO_GAPS, ...rest };
}

const CLUSTERS = ['alpha', 'beta', 'gamma'];

function anyRow(nodes: number, ids: number): fc.Arbitrary<Row> {
  return fc.tuple(fc.nat(nodes - 1), fc.nat(ids - 1)).map(([node, id]) => ({ node: `pve${node}`, id }));
}

const keyOf = (row: Row): SortKey => [row.node, row.id];

/**
 * Simulates a paged read that resumes after the key `after`. `most` limits the number of rows, or the number of nodes if `byNode`
 * is set.
 */
function readSome(all: readonly Row[], after: SortKey | undefined, most: number, byNode: boolean): Paged<Row> {
  const sorted = [...all].sort((a, b) => compareSortKeys(keyOf(a), keyOf(b)));
  const rest = sorted.filter((row) => after === undefined || compareSortKeys(keyOf(row), after) > 0);
  if (!byNode) {
    const rows = rest.slice(0, most);
    const last = rows.at(-1);
    return {
      rows,
      key: keyOf,
      ...(last === undefined || rest.length <= most ? {} : { unfinished: { after: keyOf(last), why: 'time' } }),
    };
  }
  // Simulate running out of time after reading one node and before starting the next. The resume key is just the next node's name,
  // which sorts before all of that node's rows.
  const nodes = [...new Set(rest.map((row) => row.node))];
  const rows = rest.filter((row) => nodes.indexOf(row.node) < most);
  const next = nodes[most];
  return { rows, key: keyOf, ...(next === undefined ? {} : { unfinished: { after: [next], why: 'time' } }) };
}

describe('paging over several clusters', () => {
  const anyCluster = fc.record({
    // Keys are unique within a cluster, but not across clusters.
    rows: fc.uniqueArray(anyRow(4, 8), { selector: (row) => keyOf(row).join(), maxLength: 24, size: 'max' }),
    most: fc.integer({ min: 1, max: 6 }),
    byNode: fc.boolean(),
  });

  it('shows every row once, in a consistent order', () => {
    const property = fc.property(
      fc.array(anyCluster, { minLength: 1, maxLength: 3 }),
      fc.integer({ min: 1, max: 7 }),
      (drawn, limit) => {
        const clusters = new Map(drawn.map((cluster, index) => [String(CLUSTERS[index]), cluster]));
        const seen: string[] = [];
        let after: SortKey | undefined;
        let pages = 0;
        do {
          const parts = [...clusters].map(([cluster, { rows, most, byNode }]) => ({
            cluster,
            answer: answerOf(readSome(rows, resumeAt(after, cluster), most, byNode)),
          }));
          const merged: unknown = mergeAnswers(output, parts, { after, limit }).sections['rows'];
          const page = pageOf(merged as Paged<Row>, { after, limit });
          const shown = page.rows.map(({ row }) => `${row.node} ${row.id} ${row['cluster']}`);
          seen.push(...shown);
          after = progressOf(page, shown.length).after;
          pages += 1;
        } while (after !== undefined && pages < 300);
        const all = [...clusters].flatMap(([cluster, { rows }]) => rows.map((row) => `${row.node} ${row.id} ${cluster}`));
        expect(seen).toEqual(all.sort());
      },
    );
    fc.assert(property, { seed: 1, numRuns: 60 });
  });
});

describe('a multi-cluster page built from complete lists', () => {
  // Many duplicate keys, even within a cluster.
  const anyList = fc
    .tuple(fc.array(anyRow(3, 3), { maxLength: 29, size: 'max' }), fc.boolean())
    .map(([rows, sorts]) => (sorts ? inOrder(rows, keyOf) : rows));

  it('matches the page built from all rows combined', () => {
    const property = fc.property(fc.tuple(anyList, anyList, anyList), fc.integer({ min: 1, max: 9 }), (lists, limit) => {
      const clusters = lists.map((rows, index) => ({ cluster: String(CLUSTERS[index]), rows, ordered: false }));
      for (const each of clusters) each.ordered = JSON.stringify(each.rows) === JSON.stringify(inOrder(each.rows, keyOf));
      const whole = clusters.flatMap(({ cluster, rows }) => rows.map((row) => ({ cluster, ...row })));
      let after: SortKey | undefined;
      let shown = 0;
      do {
        const parts = clusters.map(({ cluster, rows, ordered }) => ({
          cluster,
          answer: answerOf({ rows, key: keyOf, ordered }),
        }));
        const merged: unknown = mergeAnswers(output, parts, { after, limit }).sections['rows'];
        const page = pageOf(merged as Paged<Row>, { after, limit });
        const expected = pageOf({ rows: whole, key: (row) => [...keyOf(row), `@${row.cluster}`] }, { after, limit });
        expect(page).toEqual(expected);
        shown += page.rows.length;
        after = progressOf(page, page.rows.length).after;
      } while (after !== undefined);
      expect(shown).toBe(whole.length);
    });
    fc.assert(property, { seed: 1, numRuns: 40 });
  });
});

describe('a multi-cluster answer', () => {
  const dead = new ApiError('timeout', 'No answer.', { needs: { privilege: 'Sys.Audit', path: '/' } });

  it('puts the cluster first everywhere', () => {
    const { facts, rows } = multiClusterOutput(output);
    expect(facts).toMatchObject({ form: 'table' });
    for (const section of [facts, rows]) expect(section?.form === 'table' && Object.keys(section.columns)[0]).toBe('cluster');
    // The tool's own `cluster` column is renamed.
    expect(facts?.form === 'table' && Object.keys(facts.columns)).toEqual(['cluster', 'cluster_name', 'quorum']);
  });

  it('keeps every section type and adds the cluster name', () => {
    const one = {
      headline: 'one',
      sections: { facts: { cluster: 'corosync', quorum: 'yes' }, more: { a: 1 }, log: 'x' },
      gaps: NO_GAPS,
    };
    const merged = mergeAnswers(output, [
      { cluster: 'alpha', answer: one },
      { cluster: 'beta', answer: { ...one, sections: { more: { a: 2 } } } },
    ]);
    expect(merged.sections).toEqual({
      facts: [{ cluster: 'alpha', cluster_name: 'corosync', quorum: 'yes' }],
      more: { 'alpha a': 1, 'beta a': 2 },
      log: 'alpha:\nx',
    });
  });

  it("doesn't call a cluster unread that only lacks the guest", () => {
    const { headline } = mergeAnswers(output, [
      { cluster: 'alpha', answer: answerOf([]) },
      { cluster: 'beta', answer: new ApiError('not-found', 'There is no guest named "web".') },
    ]);
    expect(headline).toBe('2 clusters: alpha: h. Not found on beta.');
  });

  it('reports a dead cluster as a problem and marks coverage as partial', () => {
    const { headline, gaps } = mergeAnswers(output, [
      { cluster: 'alpha', answer: answerOf([]) },
      { cluster: 'beta', answer: dead },
    ]);
    expect(headline).toBe("1 of 2 clusters answered: alpha: h. Couldn't read beta.");
    expect(summed(gaps)).toMatchObject({
      coverage: 'partial',
      problems: [
        { where: { cluster: 'beta' }, kind: 'timeout', message: 'No answer.', needs: { privilege: 'Sys.Audit', path: '/' } },
      ],
    });
  });

  it("doesn't merge identical problems or hidden data across clusters", () => {
    const gaps = {
      ...gapsWith('unknown', 'w', 'x'),
      problems: [{ where: { node: 'pve1' }, kind: 'timeout' as const, message: 'm' }],
      hidden: [{ what: 'guests', privilege: 'VM.Audit', path: '/vms' }],
    };
    const merged = mergeAnswers(
      output,
      ['alpha', 'beta'].map((cluster) => ({ cluster, answer: answerOf([], { gaps, notes: ['n'], next: ['list_nodes'] }) })),
    );
    expect(merged.gaps.problems.map((problem) => problem.where)).toEqual([
      { node: 'pve1', cluster: 'alpha' },
      { node: 'pve1', cluster: 'beta' },
    ]);
    expect(merged.gaps.hidden.map((hidden) => hidden.cluster)).toEqual(['alpha', 'beta']);
    expect(summed(merged.gaps).why).toEqual(['cluster alpha: w', 'cluster alpha: x', 'cluster beta: w', 'cluster beta: x']);
    expect(merged.notes).toEqual(['alpha: n', 'beta: n']);
    expect(merged.next).toEqual(['list_nodes (cluster=alpha)', 'list_nodes (cluster=beta)']);
  });

  it('quotes the first headlines if not all fit, and turns all into notes', () => {
    const parts = Array.from({ length: 20 }, (_, i) => ({
      cluster: `cluster-${i}`,
      answer: answerOf([], { headline: `40 guests: ${i} running` }),
    }));
    const { headline, notes } = mergeAnswers(output, parts);
    expect(headline).toBe(
      '20 clusters. cluster-0: 40 guests: 0 running | cluster-1: 40 guests: 1 running | cluster-2: 40 guests: 2 running | 17 more in the notes.',
    );
    expect(notes).toHaveLength(20);
  });

  const fine = Array.from({ length: 20 }, (_, i) => ({
    cluster: `c${i}`,
    answer: answerOf([], { headline: 'No problems found.' }),
  }));

  it('says once what many clusters have in common', () => {
    expect(mergeAnswers(output, fine).headline).toBe('20 clusters: each of c0, c1, c2 and 17 more: No problems found.');
  });

  it('keeps the worst verdict in the first line, and names the other clusters with problems', () => {
    const sick = [3, 1, 2].map((priority) => ({
      cluster: `s${priority}`,
      answer: answerOf([], { headline: `${String(priority).repeat(150)}.`, priority: [priority] }),
    }));
    expect(mergeAnswers(output, [...fine, ...sick]).headline).toBe(
      `23 clusters. The worst is s1: ${'1'.repeat(150)}. There are problems on s2 and s3 too.`,
    );
  });
});

it('a section that only the view shows gets no table of cluster names in the text', () => {
  const declared = { ...output, verdict: record({ says: extra(text()), troubles: detail(int()) }) };
  const answer = answerOf([], { sections: { rows: [], verdict: { says: 'fine' } } });
  const merged = mergeAnswers(declared, [{ cluster: 'alpha', answer }]);
  const names = (form: 'text' | 'structured') =>
    resolveSections(multiClusterOutput(declared), merged, { form }).map(({ name }) => name);
  expect([names('text'), names('structured')]).toEqual([['rows'], ['rows', 'verdict']]);
});

it("ends a merged page where one cluster's rows were cut, so that an export skips none", () => {
  const paged = (ids: readonly number[]) => ({ rows: ids.map((id) => ({ node: 'n', id })), key: ({ id }: Row) => [id] });
  const parts = [
    { cluster: 'alpha', answer: answerOf(paged([1, 2, 3])) },
    { cluster: 'beta', answer: answerOf(paged([8, 9])) },
  ];
  expect(mergeAnswers(output, parts, { limit: 2 }).sections['rows']).toMatchObject({
    rows: [{ id: 1 }, { id: 2 }],
    rowsBefore: 0,
    rowsAfter: 3,
  });
});

it('the headline names each failed cluster once, by why it failed', () => {
  const { headline } = mergeAnswers(output, [
    { cluster: 'alpha', answer: answerOf([], { headline: 'Fine.' }) },
    { cluster: 'beta', answer: new ApiError('unreachable', 'No route.') },
    { cluster: 'gamma', answer: new ApiError('bad-argument', 'Which node?') },
    { cluster: 'delta', answer: new ApiError('not-found', 'No such guest.') },
  ]);
  expect(headline).toBe(
    "2 of 4 clusters answered: alpha: Fine. Couldn't read beta. Other arguments are needed for gamma. Not found on delta.",
  );
});
