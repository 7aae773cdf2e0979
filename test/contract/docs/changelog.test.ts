import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };

const changelog = readFileSync('CHANGELOG.md', 'utf8');
const releases = changelog.match(/(?<=^## )\d+\.\d+\.\d+/gm) ?? [];

it('the changelog begins with this release, and counts down by number, so that 0.10.0 is newer than 0.9.0', () => {
  expect(releases[0]).toBe(manifest.version);
  expect(releases).toEqual(releases.toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true })));
});

it('each release names the commit of the one before it, down to the oldest that one can go back to', () => {
  const sections = changelog.split(/^## (?=\d)/m).slice(1);
  const earlierReleases = sections.map((section) => /^### To go back\n\n(\S+) is commit `[0-9a-f]{8}`/m.exec(section)?.[1]);
  const end = releases.indexOf('0.3.0');
  expect(earlierReleases.slice(0, end)).toEqual(releases.slice(1, end + 1));
});

it('the files that each of those releases saved are recorded, under its commit or its version', () => {
  const recorded = readdirSync('test/contract/releases/saved');
  const named = [...changelog.matchAll(/^(\S+) is commit `(\w+)`/gm)];
  const missing = named.filter(([, version, commit]) => !recorded.includes(commit) && !recorded.includes(version));
  expect(missing.map(([sentence]) => sentence)).toEqual([]);
});
