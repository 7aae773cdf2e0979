/**
 * Some clients show the model only the tools that match its search terms. This test ranks the tools much as Codex and Claude Code
 * do, using queries that were written before the descriptions. If better descriptions improve the results, raise the expected
 * numbers.
 */
import { expect, test } from 'vitest';
import { instructionsFor } from '../../../src/server/instructions.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import queries from './queries.json' with { type: 'json' };

type Ranking = (query: string) => ReadonlyMap<Tool, number>;

test.each<[string, Ranking, { first: number; topThree: number }]>([
  ['Codex', rankedByRarity, { first: 125, topThree: 148 }],
  ['Claude Code', rankedByPlace, { first: 126, topThree: 148 }],
])('%s finds the right tool', (_, scoresOf, minimum) => {
  const names = new Set(clusterTools.map(({ name }) => name));
  const found = Object.entries(queries).map(([query, right]) => {
    expect([...names], query).toEqual(expect.arrayContaining(right));
    const ranked = [...scoresOf(query)].filter(([, score]) => score > 0).sort(([, a], [, b]) => b - a);
    const place = ranked.findIndex(([{ name }]) => right.includes(name));
    return { query, right, first: ranked[0]?.[0].name, place: place < 0 ? ranked.length : place };
  });
  const expectAmongFirst = (places: number, atLeast: number): void => {
    const missed = found.filter(({ place }) => place >= places);
    const advice = [
      `Too few queries of queries.json find their tool among the first ${places}. Take a query's words out of the description of the tool that wins, or add them to the right tool's searchHint:`,
      ...missed.map(({ query, right, first = 'nothing' }) => `"${query}" finds ${first}, and should find ${right.join(' or ')}`),
    ];
    expect(found.length - missed.length, `${advice.join('\n')}\n`).toBeGreaterThanOrEqual(atLeast);
  };
  expectAmongFirst(1, minimum.first);
  expectAmongFirst(3, minimum.topThree);
});

/** Stop words that Codex ignores when it searches for tools. */
const SKIPPED = new Set(
  `a about above after again against all am an and any are as at be because been before being below between both but by can
  did do does doing don down during each few for from further had has have having he her here him his how i if in into is it
  its just me more most my no nor not now of off on once only or other our out over own same she should so some such t than
  that the their them then there these they this those through to too under until up very was we were what when where which
  while who whom why will with won you your s`.split(/\s+/),
);

/**
 * Applies rough English stemming, so that "backups" matches "backup" (but "vms" doesn't match "vm"). A tool name counts as one
 * word.
 */
function stemsOf(text: string): string[] {
  const words = text.toLowerCase().match(/\w+/g) ?? [];
  return words
    .filter((word) => !SKIPPED.has(word))
    .map((word) => word.replace(/(?<=[aeiouy].*)(?:ations?|at(?:e|es|ed|ing)|ing|ed|ies|es|s|e|y)$/, '').replace(/(.)\1$/, '$1'));
}

/** Mimics Codex's ranking: BM25 (k1 = 1.2, b = 0.75) over all of a tool's metadata, plus the server's instructions. */
function rankedByRarity(query: string): ReadonlyMap<Tool, number> {
  const wanted = stemsOf(query);
  return new Map(
    documents.map(({ tool, words }) => {
      const length = 0.25 + (0.75 * words.length) / averageLength;
      const score = wanted.reduce((sum, stem) => {
        const holders = documents.filter((document) => document.words.includes(stem)).length;
        const rarity = Math.log(1 + (documents.length - holders + 0.5) / (holders + 0.5));
        const count = words.filter((word) => word === stem).length;
        return sum + (rarity * count * 2.2) / (count + 1.2 * length);
      }, 0);
      return [tool, score];
    }),
  );
}
const documents = clusterTools.map((tool) => {
  const known = [tool.name, tool.title, tool.description, ...Object.keys(tool.schema.shape), instructionsFor(1)];
  return { tool, words: stemsOf(known.join(' ')) };
});
const averageLength = documents.reduce((sum, { words }) => sum + words.length, 0) / documents.length;

/**
 * Mimics Claude Code's ranking: a word scores highest in the tool's name, lower in its search hint, and lowest in its description.
 */
function rankedByPlace(query: string): ReadonlyMap<Tool, number> {
  const wanted = query.toLowerCase().split(/\s+/);
  return new Map(
    clusterTools.map((tool) => {
      const parts = tool.name.split('_');
      const [hint, description] = [tool.searchHint, tool.description].map((text) => new Set(text.toLowerCase().match(/\w+/g)));
      const score = wanted.reduce((sum, word) => {
        const inName = parts.includes(word) ? 12 : parts.some((part) => part.includes(word)) ? 6 : 0;
        return sum + inName + (hint?.has(word) ? 4 : 0) + (description?.has(word) ? 2 : 0);
      }, 0);
      return [tool, score];
    }),
  );
}
