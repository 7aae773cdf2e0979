/** Makes each kind of endpoint that is slow on real nodes slow in turn. The alarms that don't need it must still be found. */
import { describe, expect, test } from 'vitest';
import { missedAlarms, silenceAgents, slowDown, slowLab } from './slow-lab.ts';

const STATUS = /\d\/status\/current/;

const SLOWNESS = {
  'five silent agents': (lab) => silenceAgents(lab, 5),
  'twenty silent agents': (lab) => silenceAgents(lab, 20),
  'busy agents': (lab) => slowDown(lab, /\/agent\//, 900),
  'one agent that hangs': (lab) => slowDown(lab, /get-fsinfo/, 25_000, 1),
  'one stuck VM': (lab) => slowDown(lab, STATUS, 9_000, 1),
  'stuck VMs': (lab) => slowDown(lab, STATUS, 8_000, 6),
  'busy VMs': (lab) => slowDown(lab, STATUS, 900),
  SMART: (lab) => slowDown(lab, /disks\/(?:list|smart)/, 4_000),
  'backup lists': (lab) => slowDown(lab, /prunebackups/, 1_500),
  'storage content': (lab) => slowDown(lab, /content/, 8_000),
  'the state of storages': (lab) => slowDown(lab, /pve1\/storage$/, 7_000),
  services: (lab) => slowDown(lab, /services/, 4_000),
  packages: (lab) => slowDown(lab, /apt/, 4_000),
  'a bit of everything'(lab) {
    silenceAgents(lab, 8);
    slowDown(lab, /prunebackups|tasks/, 300);
    slowDown(lab, /services|apt|disks/, 700);
  },
};

describe.each([
  ['get_cluster_overview', {}],
  ['check_health', {}],
  ['check_health', { deep: true }],
])('%s %o', async (tool, args) => {
  const usual = await slowLab().ask(tool, args);

  test.each(Object.keys(SLOWNESS))('%s', async (slowness) => {
    const lab = slowLab();
    SLOWNESS[slowness](lab);
    const answer = await lab.ask(tool, args);
    expect(missedAlarms(answer, tool, slowness)).toEqual([]);
    expect(answer.peak).toBeLessThanOrEqual(usual.peak);
  });
});
