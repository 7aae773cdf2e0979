/** Lists the sweeps: which cluster each makes ill, and which of its trials CI runs. */
import { toolNamed } from '../../support/tool-named.ts';
import { readsOf } from '../../support/tool-reads.ts';
import { eachSourceOnce, sampleOf } from './choices.ts';
import { readReport } from './judge-mornings.ts';
import { realFaultTrials } from './real-faults.ts';
import { company, recorded, type Scene, simulated } from './scenes.ts';
import { prepareAnswers, prepareReports } from './sweeps.ts';

const simulator = () => simulated({ role: 'full', release: '9.3' });
const office = () => recorded('office-audit', { hasBackupServer: true });
const barn = () => recorded('barn');
const garage = () => recorded('garage');

async function answers(scene: Scene) {
  const trials = [];
  for (const tool of Object.keys(scene.calls)) {
    // The overview shows the examination that check_health makes.
    const triedElsewhere = tool === 'get_cluster_overview' ? readsOf(toolNamed('check_health')) : [];
    trials.push(...(await prepareAnswers(scene, tool, eachSourceOnce(triedElsewhere))));
  }
  return trials;
}

/** @param smaller CI leaves out the endpoints that the reports on these clusters read, because there they fail for less */
async function reports(scene: Scene, seed: string, smaller: readonly Scene[] = []) {
  const triedElsewhere = [];
  for (const other of smaller) triedElsewhere.push(...(await readReport(other)).answered.map(({ endpoint }) => endpoint));
  return prepareReports(scene, seed, eachSourceOnce(triedElsewhere));
}

/** Other tokens and releases read backups and HA in other ways, so only those sources fail again. */
async function reportsWith(options: object, seed: string, sources: RegExp) {
  const trials = await reports(await simulated(options), seed);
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
  'answers on the company': async () => answers(await company()),
  'answers in the office': () => answers(office()),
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
