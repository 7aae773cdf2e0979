import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };

const releases = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\d+\.\d+\.\d+/gm) ?? [];

it('the changelog begins with this release, and counts down by number, so that 0.10.0 is newer than 0.9.0', () => {
  expect(releases[0]).toBe(manifest.version);
  expect(releases).toEqual(releases.toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true })));
});

it('"Go back" begins with the previous release, and skips none, because each row adds to those above it', () => {
  const rows = readFileSync('docs/service.md', 'utf8').match(/(?<=^\| )\d+\.\d+\.\d+/gm) ?? [];
  expect(rows).not.toEqual([]);
  expect(rows).toEqual(releases.slice(1, rows.length + 1));
});
