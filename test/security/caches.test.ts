/**
 * Whatever outlives a call can carry one caller's data to another. Above `src/api/`, an answer is kept only with
 * `createCallerCache`; anything else that lasts must be listed here, with the reason why it is safe.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { listRepoFiles } from '../support/tree.ts';

/** By variable name, so that moving a file changes nothing here. */
const SAFE: Readonly<Record<string, string>> = {
  uptimeSamples: "by session, and holds only what that session's token has read",
  derived: 'by a parsed response, and holds only what follows from it',
  responsesBySession: "by session, and only in a report, which has one user; holds only what that session's token has read",
  coverageCache: "by one call's facts",
  vlansByBridge: 'by a parsed response, and holds only what follows from it',
  pauseCache: 'pauses of schedules, which follow from the key alone',
  values: 'by backup server; each of its users is listed here',
  memoryOf: "a backup server's pending requests; an answer names only the datastores that its token lists",
  sharedStateOf: 'pauses of datastores, and requests that are under way; holds nothing that was read',
  largeStoresOn: 'which datastores are large; it only picks the probe',
  textsWithoutSecrets: 'texts in which no pattern found a secret; it changes no answer',
  cleanTexts: "the same, by each token's scrubber",
  parseCache: 'ranges of IP addresses, which follow from the key alone',
  queuesOfClusters: "whose turn it is to read a node's journal; holds nothing that was read",
  regexContext: 'an empty sandbox; each match replaces its pattern and names before it runs',
  callers: 'by HTTP request',
  accounts: 'rate limits, by caller; holds no answers',
  verifiedSessions: 'by cluster, token and secret',
  unverifiedSessions: 'by cluster, token and secret',
  invocation: 'how this process was started; set once before any call, and left at the plain name over HTTP',
};

const LASTING = [
  // What ends with its call is kept with `oncePerCall`.
  /\b(\w+)(?::[^=\n]+)? =\s+new Weak(?:Map|Set)\b/g,
  /\b(\w+)(?::[^=\n]+)? =\s+new LRUCache\b/g,
  /\b(\w+) = perServer\b/g,
  // At the top level of a module: a variable, or a collection that starts empty and isn't declared read-only or named as a constant.
  /^(?:export )?let (\w+)/gm,
  /^(?:export )?const ([a-z]\w*)(?:: (?!readonly|Readonly)[^=\n]+)? =\s+(?:new (?:Map|Set)(?:<.*>)?\(\)|\[\]|\{\});/gm,
];

function lastingIn(source: string): string[] {
  return LASTING.flatMap((pattern) => [...source.matchAll(pattern)].map(([, name = '']) => name));
}

test.each([
  'const last = new WeakMap<Session, Answer>();',
  '  const last: WeakMap<Session, Answer> = new WeakMap();',
  'const last = new Map<string, Answer>();',
  'const last: Answer[] = [];',
  'const last = new LRUCache<string, Answer>({ max: 9 });',
  'let last: Answer | undefined;',
])('%s counts as lasting', (source) => {
  expect(lastingIn(source)).toEqual(['last']);
});

test('every cache above src/api/ is keyed by all that decides what a caller can see, or is listed', () => {
  // The CLI and the browser have one user.
  const files = listRepoFiles('./src/').filter(
    (file) => /\.ts$/.test(file) && !/\.test\.ts$|^src\/(?:api|cli|view\/browser)\//.test(file),
  );
  const found = files.flatMap((file) => lastingIn(readFileSync(file, 'utf8')).map((name) => ({ file, name })));
  const advice =
    'use src/api/caller-cache.ts, or add the name to SAFE in test/security/caches.test.ts, with why it keeps callers apart';
  expect(
    found.filter(({ name }) => !Object.hasOwn(SAFE, name)),
    advice,
  ).toEqual([]);
  // A second cache must not hide behind a listed name.
  expect(found.map(({ name }) => name)).toEqual([...new Set(found.map(({ name }) => name))]);
});
