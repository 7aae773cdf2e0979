/** The release workflow downloads mcp-publisher and runs it. No other test runs that workflow. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const jobs = readFileSync('.github/workflows/release.yml', 'utf8').split(/^ {2}(?=[\w-]+:$)/m);
const [job, ...otherJobs] = jobs.filter((text) => text.includes('mcp-publisher'));

it("mcp-publisher runs in one job, which can log in but can't write to the repository", () => {
  expect(otherJobs).toEqual([]);
  expect(job.match(/[\w-]+: write\S*/g)).toEqual(['id-token: write']);
});

it('its version is pinned, and its checksum is checked before it is unpacked', () => {
  expect(job).toMatch(/PUBLISHER_VERSION: v\d+\.\d+\.\d+$/m);
  expect(job).toMatch(/PUBLISHER_SHA256: [0-9a-f]{64}$/m);
  expect(job).toMatch(/\/download\/\$PUBLISHER_VERSION\/.+\n.+\$PUBLISHER_SHA256 .+ sha256sum --check\n +tar /);
});
