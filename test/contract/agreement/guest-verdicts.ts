/** get_guest and check_health vmid= find the same alarms for a guest. */
import { expect } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { withReadCache } from '../../support/spy-session.ts';
import { toolNamed } from '../../support/tool-named.ts';

/** These compare a guest with the others, so get_guest runs them only if something is wrong with it. */
const COMPARING = ['PVE-G20', 'PVE-G23', 'PVE-G31', 'PVE-G32'];
/** get_guest doesn't examine the storages that a guest is backed up to, and forecasts only if something is wrong. */
const OF_STORAGES = ['PVE-S03', 'PVE-S08', 'PVE-S09'];
/** get_guest tells of a failed task in its own words, and not as a finding. */
const isFailedTask = (alarm) => /^PVE-T0[14]/.test(alarm);

export async function expectSameAlarms({ session }, vmids) {
  const sessions = [withReadCache(session)];
  const ask = async (tool, args) =>
    (await runTool(toolNamed(tool), args, sessions, { form: 'structured', maxChars: 1e6 })).structured;
  async function alarmsOf(tool, vmid) {
    const { findings = [] } = await ask(tool, { vmid });
    return [
      ...new Set(findings.filter(({ severity }) => severity !== 'info').map(({ id, severity }) => `${id} ${severity}`)),
    ].sort();
  }
  const all = [];
  for (const vmid of vmids ?? (await ask('list_guests', {})).guests.map((guest) => guest.vmid)) {
    const [ofGuest, ofHealth] = [await alarmsOf('get_guest', vmid), await alarmsOf('check_health', vmid)];
    const isSkipped = (alarm) =>
      COMPARING.some((id) => alarm.startsWith(id) && !ofGuest.some((own) => own.startsWith(id))) ||
      OF_STORAGES.some((id) => alarm.startsWith(id) && !ofGuest.includes(alarm));
    expect.soft(ofGuest, `guest ${vmid}`).toEqual(ofHealth.filter((alarm) => !isSkipped(alarm) && !isFailedTask(alarm)));
    if (ofHealth.some(isFailedTask))
      expect.soft((await ask('get_guest', { vmid })).summary, `guest ${vmid}`).not.toMatch(/no problems/i);
    all.push(...ofHealth);
  }
  expect(all).not.toEqual([]);
}
