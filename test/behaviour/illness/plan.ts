/** Lists the sweeps: which cluster each makes ill, and which of its trials CI runs. */
import { toolNamed } from '../../support/tool-named.ts';
import { readsOf } from '../../support/tool-reads.ts';
import { eachSourceOnce, onlyEndpoints, sampleOf } from './choices.ts';
import { readReport } from './judge-mornings.ts';
import { realFaultTrials } from './real-faults.ts';
import { company, recorded, type Scene, simulated } from './scenes.ts';
import { prepareAnswers, prepareReports } from './sweeps.ts';

const simulator = () => simulated({ role: 'full', release: '9.3' });
const office = () => recorded('office-audit', { hasBackupServer: true });
const barn = () => recorded('barn');
const garage = () => recorded('garage');

/** Returns the endpoints that the reports on these clusters read. */
async function endpointsOf(scenes: readonly Scene[]): Promise<readonly string[]> {
  const endpoints = [];
  for (const scene of scenes) endpoints.push(...(await readReport(scene)).answered.map(({ endpoint }) => endpoint));
  return endpoints;
}

/** @param smaller check_health is costly, so in CI it leaves the endpoints of these clusters to them */
async function answers(scene: Scene, smaller: readonly Scene[] = []) {
  const choices = {
    check_health: eachSourceOnce(await endpointsOf(smaller)),
    // The overview shows the examination that check_health makes.
    get_cluster_overview: onlyEndpoints(eachSourceOnce(readsOf(toolNamed('check_health')))),
  };
  const trials = [];
  for (const tool of Object.keys(scene.calls))
    trials.push(...(await prepareAnswers(scene, tool, choices[tool] ?? eachSourceOnce())));
  return trials;
}

/** @param smaller in CI, the report leaves the endpoints of these clusters to them */
async function reports(scene: Scene, seed: string, smaller: readonly Scene[] = []) {
  return prepareReports(scene, seed, eachSourceOnce(await endpointsOf(smaller)));
}

/** Other tokens and releases read backups and HA in other ways, so only those sources fail again. */
async function reportsWith(options: object, seed: string, sources: RegExp) {
  const trials = await prepareReports(await simulated(options), seed, onlyEndpoints(eachSourceOnce()));
  return trials.filter(({ illness: { endpoint = '', storage } }) => sources.test(storage ? 'storage' : endpoint));
}

/** For `npm test`: two illnesses of each tool's first two calls, and four of the report, on a small cluster. */
async function sample() {
  const scene = await simulated({ guests: 6, role: 'logs' });
  const trials = await prepareReports(scene, 'sample', sampleOf(4));
  for (const [tool, calls] of Object.entries(scene.calls))
    trials.push(...(await prepareAnswers({ ...scene, moreCalls: {}, calls: { [tool]: calls.slice(0, 2) } }, tool, sampleOf(2))));
  return trials.filter(({ isChosen }) => isChosen);
}

const BACKUPS = /backup|storage|tasks/;

export const SWEEPS = {
  'a sample': sample,
  'answers on the simulator': async () => answers(await simulator()),
  'answers on the company': async () => answers(await company(), [barn()]),
  'answers in the office': () => answers(office(), [barn()]),
  'answers in the barn': () => answers(barn()),
  'reports on the simulator': async () => reports(await simulator(), 'the simulator'),
  'reports in the garage': () => reports(garage(), 'the garage'),
  'reports in the barn': () => reports(barn(), 'the barn', [garage()]),
  'reports in the office': () => reports(office(), 'an auditor in the office', [garage(), barn()]),
  'reports on the company': async () => reports(await company(), 'the company', [garage(), barn()]),
  'reports with the prune preview': () =>
    reportsWith({ role: 'logs', release: '9.2.11' }, 'an auditor with the prune preview', BACKUPS),
  'reports without the prune preview': () => reportsWith({ release: '9.3' }, 'an auditor without it', BACKUPS),
  'reports with HA groups': () => reportsWith({ role: 'full', release: '7.4' }, 'a release with HA groups', /\/ha\/|pools/),
  'real faults during outages': realFaultTrials,
};
