/** Lists the sweeps: which cluster each makes ill, and which of its trials CI runs. */
import { eachSourceOnce, sampleOf } from './choices.ts';
import { realFaultTrials } from './real-faults.ts';
import { company, recorded, type Scene, simulated } from './scenes.ts';
import { prepareAnswers, prepareReports } from './sweeps.ts';

const simulator = () => simulated({ role: 'full', release: '9.3' });
const office = () => recorded('office-audit', { hasBackupServer: true });

async function answers(scene: Scene) {
  const prepared = [];
  for (const tool of Object.keys(scene.calls)) prepared.push(await prepareAnswers(scene, tool, eachSourceOnce()));
  return prepared.flat();
}

async function reports(scene: Scene, seed: string, sources = /.*/) {
  const trials = await prepareReports(scene, seed, eachSourceOnce());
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

export const SWEEPS = {
  'a sample': sample,
  'answers on the simulator': async () => answers(await simulator()),
  'answers on the company': async () => answers(await company()),
  'answers in the office': () => answers(office()),
  'answers in the barn': () => answers(recorded('barn')),
  'reports on the simulator': async () => reports(await simulator(), 'the simulator'),
  'reports on the company': async () => reports(await company(), 'the company'),
  'reports in the office': () => reports(office(), 'an auditor in the office'),
  'reports in the barn': () => reports(recorded('barn'), 'the barn'),
  'reports in the garage': () => reports(recorded('garage'), 'the garage'),
  // Other tokens and releases read backups and HA in other ways, so only those sources fail again.
  'reports with the prune preview': async () =>
    reports(await simulated({ role: 'logs', release: '9.2.11' }), 'an auditor with the prune preview', /backup|storage|tasks/),
  'reports without the prune preview': async () =>
    reports(await simulated({ release: '9.3' }), 'an auditor without it', /backup|storage|tasks/),
  'reports with HA groups': async () =>
    reports(await simulated({ role: 'full', release: '7.4' }), 'a release with HA groups', /\/ha\/|pools/),
  'real faults during outages': realFaultTrials,
};
