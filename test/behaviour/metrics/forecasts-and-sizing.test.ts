import { describe, expect, test } from 'vitest';
import { readHealthBase } from '../../../src/health/engine/read-facts.ts';
import { examine } from '../../../src/health/run/examine.ts';
import { checkOf } from '../../../src/health/run/select-checks.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { rows } from '../../../src/view/answers.ts';
import { newsOver } from '../../support/changes-after.ts';
import { fillHistory } from '../../support/fill-history.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const findingsIn = async (lab: HomeLab) => rows((await lab.ask('check_health')).viewData, 'details');

function labWithHistory(shareOn: (day: number) => number, days = 30) {
  const lab = new HomeLab();
  const { total } = lab.storages[1];
  lab.storages[1].used = shareOn(0) * total;
  const history = fillHistory((day) => shareOn(day) * total, days).map((point) => ({ ...point, total }));
  lab.responses['/nodes/{node}/storage/{storage}/rrddata'] = ({ path }) => (path.includes('/tank/') ? history : []);
  return lab;
}

describe("a forecast's alarm", () => {
  const checks = ['S03', 'S08'].map(checkOf);
  const runaway = (day: number) => 0.76 + 0.12 * Math.max(-3, Math.min(0, day));

  async function factsOf(lab: HomeLab) {
    const { clock, runtime } = lab.start();
    const call = createCall(runtime.session());
    const { facts } = await clock.run(readHealthBase(call).then((base) => examine(call, base, { checks, isAboutAll: true })));
    return { fillings: facts.fillings.data, storages: facts.storages.data, nodes: facts.nodes.data };
  }

  test.each([
    ['stays while a runaway pauses', (day) => runaway(day + 1), 30, []],
    ['stays while a new storage has a quiet weekend', (day) => 0.7 + 0.03 * Math.min(-2, day), 14, []],
    ['ends after a quiet week', (day) => runaway(day + 8), 30, ['resolved PVE-S08 pve1/tank']],
    ['ends with a clean-up', (day) => (day > -0.2 ? 0.4 : runaway(day + 1)), 30, ['resolved PVE-S08 pve1/tank']],
  ])('%s', async (_, shareOn, days, news) => {
    const mornings = [await factsOf(labWithHistory(runaway)), await factsOf(labWithHistory(shareOn, days))];
    expect(newsOver(checks, mornings)).toEqual([news]);
  });
});

describe('a forecast of under a week', () => {
  test.each([
    [0.76, 'PVE-S08', 'warning'],
    [0.88, 'PVE-S03', 'critical'],
  ])('at a usage of %f gives %s as a %s, with its period', async (share, check, severity) => {
    const lab = labWithHistory((day) => share + 0.12 * Math.max(-3, day));
    const evidence = expect.stringContaining('last 2 days');
    expect(await findingsIn(lab)).toContainEqual(expect.objectContaining({ check, severity, evidence }));
  });

  test("for a container's disk ignores the days on which it was stopped", async () => {
    const lab = new HomeLab();
    lab.addGuest(100, { type: 'lxc', row: { disk: 0.95 * 8 * GIB } });
    const history = fillHistory((day) => (day > -20 && day < -8 ? 0 : (0.95 + 0.01 * day) * 8 * GIB));
    lab.responses['/nodes/{node}/lxc/{vmid}/rrddata'] = history.map(({ time, used }) => ({ time, disk: used }));
    expect(await findingsIn(lab)).toContainEqual(expect.objectContaining({ evidence: expect.stringContaining('full in 5 d') }));
  });
});

describe('an idle container with 8 cores and 8 GiB', () => {
  const week = (peak: number) =>
    fillHistory((day) => (day === -3 ? peak : GIB), 7).map(({ time, used }) => ({ time, cpu: 0.02, mem: used, maxmem: 8 * GIB }));

  async function adviceWith(maximums, failure?) {
    const lab = new HomeLab();
    lab.addGuest(100, { type: 'lxc', row: { maxcpu: 8, maxmem: 8 * GIB } });
    lab.responses['/nodes/{node}/lxc/{vmid}/rrddata'] = ({ query }) => (query.cf === 'MAX' ? maximums : week(GIB));
    lab.fails = ({ query }) => (query.cf === 'MAX' ? failure : undefined);
    const { viewData } = await lab.ask('check_capacity', { deep: true });
    const sizes = rows(viewData, 'sizing')[0].advice.map((advice) => Number(/[\d.]+/.exec(advice)));
    return { sizes, namesGap: /memory peaks of 100/.test(viewData.summary), problems: viewData.problems?.length ?? 0 };
  }

  test('is advised a size that holds its peak', async () => {
    expect(await adviceWith(week(2 * GIB))).toEqual({ sizes: [1, 3], namesGap: false, problems: 0 });
  });

  test('keeps its memory if it needs it for a minute each week', async () => {
    expect(await adviceWith(week(6 * GIB))).toEqual({ sizes: [1], namesGap: false, problems: 0 });
  });

  test("keeps its memory if the peaks can't be read, and the answer says so", async () => {
    expect(await adviceWith([], { status: 500, reason: 'RRD error' })).toEqual({ sizes: [1], namesGap: true, problems: 1 });
    expect(await adviceWith([])).toMatchObject({ sizes: [1], namesGap: true });
  });
});

test.each([
  [{ memory: '16G' }, true],
  [{ memory: '1T' }, true],
  [{ disk: '16G' }, false],
])('placing %j shows the CPUs, and says if it goes by the free memory', async (size, goesByMemory) => {
  const { text, viewData } = await new HomeLab().ask('check_capacity', size);
  expect(rows(viewData, 'candidates')).toMatchObject([{ node: 'pve1', cpus: 64 }]);
  expect(text.split('\n')[0].includes('memory free now')).toBe(goesByMemory);
});

test.each([
  ['a doubtful date', (day) => 0.7 + 0.03 * Math.min(-2, day), 14, /last 14 days \(low confidence\)/],
  ['nightly peaks', (day) => 0.7 + 0.005 * day + (day % 1 === -0.5 ? 0.25 : 0), 30, /last 30 days, as regular peaks take 22\d/],
])('check_capacity qualifies %s', async (_, shareOn, days, clause) => {
  const { viewData } = await labWithHistory(shareOn, days).ask('check_capacity', { storage: 'tank' });
  expect(viewData.summary).toMatch(clause);
});
