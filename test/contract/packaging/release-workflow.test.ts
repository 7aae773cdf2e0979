/** The order and the permissions of the release workflow's steps. No other test runs that workflow. */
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

it("the files are attested after the owner's approval, and before anything is published", () => {
  const [attestingJob, ...others] = jobs.filter((text) => text.includes('subject-path:'));
  expect(others).toEqual([]);
  expect(attestingJob.match(/environment: npm|attest-build-provenance|sbom-path|npm publish/g)).toEqual([
    'environment: npm',
    'attest-build-provenance',
    'sbom-path',
    'npm publish',
  ]);
  expect(attestingJob.match(/[\w-]+: write\S*/g)).toEqual(['id-token: write', 'attestations: write']);
});

it("the job that can write to the repository can't sign or log in", () => {
  const permissions = jobs.filter((text) => text.includes('contents: write')).map((text) => text.match(/[\w-]+: write\S*/g));
  expect(permissions).toEqual([['contents: write']]);
});

it('the build runs the whole sweeps after what CI runs, and has more time than CI', () => {
  const buildJob = jobs.find((text) => text.startsWith('build:'));
  const minutesOf = (text: string) => Number(/timeout-minutes: (\d+)/.exec(text)[1]);
  expect(buildJob.match(/\.ci\/run$|test:illnesses$/gm)).toEqual(['.ci/run', 'test:illnesses']);
  expect(minutesOf(buildJob)).toBeGreaterThan(minutesOf(readFileSync('.github/workflows/ci.yml', 'utf8')));
});
