/** The owner accepts a finding on a cluster from variables, and then lists it in a configuration file beside a namesake. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { parseAccepted } from '../../../src/config/accepted-file.ts';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { createSite, startNamesakes } from '../../support/namesakes.ts';

liftTimeLimits();

let home: DemoCluster;
let lab: DemoCluster;
let site: ReturnType<typeof createSite>;
let files: Record<string, string>;

const ACCEPT = ['accept', 'D01', '--reason', 'on order', '--yes'];
const countEntries = (name: string) => parseAccepted(readFileSync(site.inHome(name), 'utf8')).entries.size;
const hasAlarm = ({ troubles }) => troubles.some(({ id }) => id === 'PVE-D01');

async function morning() {
  const page = site.inHome('report.html');
  const { stdout } = await site.run('report', '--out', page, '--previous', page, '--json');
  return stdout.split(/^(?=\{)/m).map((text) => JSON.parse(text));
}

beforeAll(async () => {
  [home, lab] = await startNamesakes();
  site = createSite();
  site.useVariables(home);
  await site.run(...ACCEPT);
  await morning();
  files = Object.fromEntries(
    ['report.html', 'site.accepted.json'].map((name) => [name, readFileSync(site.inHome(name), 'utf8')]),
  );
});
afterAll(() => Promise.all([home.close(), lab.close()]));
beforeEach(() => {
  site = createSite();
  for (const [name, text] of Object.entries(files)) writeFileSync(site.inHome(name), text);
});

test('the finding stays accepted, without news, and only on its cluster', async () => {
  site.useClusters({ home, lab });
  const reports = await morning();
  expect([reports.map(hasAlarm), reports[0].changed]).toEqual([[false, true], false]);
});

test('also if the new cluster is listed first', async () => {
  site.useClusters({ lab, home });
  expect((await morning()).map(hasAlarm)).toEqual([true, false]);
});

test('with two files, new entries go into the later one, and --list and --remove see both', async () => {
  site.useClusters({ lab, home });
  writeFileSync(site.inHome('clusters.accepted.json'), '');
  const counts = () => ['site.accepted.json', 'clusters.accepted.json'].map(countEntries);
  const [count] = counts();
  await site.run(...ACCEPT, '--cluster', 'lab');
  expect(counts()).toEqual([count, count]);
  const { stdout } = await site.run('accept', '--list', '--cluster', 'home');
  expect(stdout.match(/\w+\.accepted\.json/g)).toEqual(['site.accepted.json']);
  await site.run('accept', '--remove', 'D01', '--cluster', 'home');
  expect(counts()).toEqual([0, count]);
});
