import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };

const changelog = readFileSync('CHANGELOG.md', 'utf8');
const releases = changelog.match(/(?<=^## )\d+\.\d+\.\d+/gm) ?? [];
const commits = [...changelog.matchAll(/^\| (\d+\.\d+\.\d+) \| `([0-9a-f]{8})` \|/gm)].map(([, version, commit]) => ({
  version,
  commit,
}));

const newestFirst = (versions) => versions.toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }));

it('the changelog begins with this release, and counts down by number, so that 0.10.0 is newer than 0.9.0', () => {
  expect(releases[0]).toBe(manifest.version);
  expect(releases).toEqual(newestFirst(releases));
});

it('the table of commits has each earlier release, down to the oldest that one can go back to', () => {
  const versions = commits.map(({ version }) => version);
  const minor = Number(manifest.version.split('.')[1]);
  const sinceOldest = Array.from({ length: minor - 3 }, (_, index) => `0.${index + 3}.0`);
  // From unreleased changes, one can go back to the newest release too.
  const earlier = /^## Unreleased$/m.test(changelog) ? releases : releases.slice(1);
  expect(versions).toEqual(newestFirst([...new Set([...earlier, ...sinceOldest])]));
});

it('the files that each of those releases saved are recorded, under its commit or its version', () => {
  const recorded = readdirSync('test/contract/releases/saved');
  expect(commits.filter(({ version, commit }) => !recorded.includes(commit) && !recorded.includes(version))).toEqual([]);
});

it('the newest release opens with what to do', () => {
  expect(/^## .*?^### (.*?)$/ms.exec(changelog)?.[1]).toBe('What to do');
});
