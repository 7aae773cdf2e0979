/** get_guest and check_health vmid= find the same alarms for a guest. */
import { expect } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { withReadCache } from '../../support/spy-session.ts';
import { toolNamed } from '../../support/tool-named.ts';

/** These compare a guest with the others, so get_guest runs them only if something is wrong with it. */
const COMPARING = ['PVE-G20', 'PVE-G23', 'PVE-G31', 'PVE-G32'];
/** get_guest forecasts only if something is wrong. */
const FORECAST = 'PVE-S08';
/** It finds these only on the storages of the guest's disks, and not on those of its backups. */
const OF_STORAGES = ['PVE-S03', 'PVE-S09'];
/** get_guest tells of a failed task in its own words, and not as a finding. */
const isFailedTask = (alarm) => /^PVE-T0[14]/.test(alarm);

function alarmsIn({ findings = [] }): string[] {
  const alarms = findings.filter(({ severity }) => severity !== 'info');
  return [...new Set(alarms.map(({ id, severity }) => `${id} ${severity}`))].sort();
}

/** Returns a function that calls a tool for its structured output. The calls share their reads. */
export function askSharingReads(sessions) {
  const cached = sessions.map(withReadCache);
  return async (tool, args) => (await runTool(toolNamed(tool), args, cached, { form: 'structured', maxChars: 1e6 })).structured;
}

/** Compares get_guest's answer with that of check_health, and returns the latter's alarms. */
export async function compareWithHealth(ask, vmid, guestAnswer) {
  const { findings = [] } = await ask('check_health', { vmid });
  const [ofGuest, ofHealth] = [alarmsIn(guestAnswer), alarmsIn({ findings })];
  const ownStorages = (guestAnswer.disks ?? []).map(({ storage }) => storage);
  const isOnOwnStorage = ({ on }) =>
    String(on)
      .split(/[\s,]+/)
      .some((name) => ownStorages.includes(name));
  const ofOwnStorages = alarmsIn({ findings: findings.filter(isOnOwnStorage) });
  const isSkipped = (alarm) =>
    COMPARING.some((id) => alarm.startsWith(id) && !ofGuest.some((own) => own.startsWith(id))) ||
    (alarm.startsWith(FORECAST) && !ofGuest.includes(alarm)) ||
    (OF_STORAGES.some((id) => alarm.startsWith(id)) && !ofGuest.includes(alarm) && !ofOwnStorages.includes(alarm));
  expect.soft(ofGuest, `guest ${vmid}`).toEqual(ofHealth.filter((alarm) => !isSkipped(alarm) && !isFailedTask(alarm)));
  if (ofHealth.some(isFailedTask)) expect.soft(guestAnswer.summary, `guest ${vmid}`).not.toMatch(/no problems/i);
  return ofHealth;
}

export async function expectSameAlarms({ session }, vmids) {
  const ask = askSharingReads([session]);
  const all = [];
  for (const vmid of vmids ?? (await ask('list_guests', {})).guests.map((guest) => guest.vmid))
    all.push(...(await compareWithHealth(ask, vmid, await ask('get_guest', { vmid }))));
  expect(all).not.toEqual([]);
}
