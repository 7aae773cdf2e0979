/** Fails one endpoint at a time on innocent set-ups. No alarm may then appear without saying what couldn't be read. */
import { expect, test } from 'vitest';
import { DOUBT, INNOCENT_SET_UPS, innocentLab, SERVER_ERROR } from './innocent-labs.ts';
import { alarmsOf } from './slow-lab.ts';

/** An absent storage or bridge is a fault, unless something proves it harmless. */
const FAIR_CAUTION = ['PVE-S01', 'PVE-G22'];
/** Without one of these, the call fails as a whole. */
const VITAL = ['/version', '/access/permissions', '/cluster/resources'];
/** No set-up changes these, so they fail only in the first. */
const UNRELATED =
  /firewall|notifications|metrics|ceph|\/ha\/|apt|certificates|subscription|dns|services|access\/(?:tfa|domains|groups)/;

test.each(INNOCENT_SET_UPS)('%s', async (setUp) => {
  const lab = innocentLab(setUp);
  const healthy = await lab.ask('check_health');
  expect(healthy.viewData.problems).toEqual([]);
  expect(alarmsOf(healthy)).toEqual([]);

  const endpoints = new Set(healthy.sent.map(({ template }) => template).filter((endpoint) => !VITAL.includes(endpoint)));
  const statedAsFact = [];
  for (const endpoint of endpoints) {
    if (setUp !== INNOCENT_SET_UPS[0] && UNRELATED.test(endpoint)) continue;
    lab.fails = ({ template }) => (template === endpoint ? SERVER_ERROR : undefined);
    const answer = await lab.ask('check_health');
    expect(answer.isError, endpoint).toBe(false);
    const undoubted = alarmsOf(answer).filter(({ check, evidence }) => !FAIR_CAUTION.includes(check) && !DOUBT.test(evidence));
    statedAsFact.push(...undoubted.map(({ check, evidence }) => `${check} without ${endpoint}: ${evidence}`));
  }
  expect(statedAsFact).toEqual([]);
});
