/** An obstacle is stated for the guest that has it, and a guest's advice doesn't depend on how the question was put. */
import { describe, expect, test } from 'vitest';
import { canAttach } from '../../../src/health/guests/disk-users.ts';
import { adviceSteps } from '../../../src/report/message/mail-advice.ts';
import { splitGroupsByRemark } from '../../../src/tools/health/split-groups.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { linesOf, tableOf } from '../../support/read-answer.ts';

const unusedOf = (vmid: number, storage = 'tank') => ({ unused0: `${storage}:vm-${vmid}-disk-9` });
const OBSTACLES = { free: {}, protected: { protection: 1 }, locked: { lock: 'migrate' } };

/** What a row says of its guests: the name of their obstacle, or `free` if it has a step. */
const stateOf = ({ remark = '', change }) => /protected|locked/.exec(remark)?.[0] ?? (change ? 'free' : 'nothing');

describe.each([
  ['protected', 'free', 'free'],
  ['free', 'protected', 'free'],
  ['free', 'free', 'locked'],
  ['locked', 'free', 'protected'],
  ['protected', 'locked', 'protected'],
  ['protected', ...Array.from({ length: 21 }, () => 'free')],
])('guests that are %s, %s and %s', (...states) => {
  const lab = new HomeLab();
  for (const [index, state] of states.entries())
    lab.addGuest(100 + index, { config: { ...unusedOf(100 + index), ...OBSTACLES[state] } });

  function statesIn(rows) {
    const rowsOf = (vmid: number) => rows.filter(({ on }) => String(on).includes(`${vmid} g${vmid}`));
    return states.map((_, index) =>
      rowsOf(100 + index)
        .map(stateOf)
        .join(),
    );
  }

  test.each([{}, { fields: ['id', 'on', 'remark', 'change'] }])('each have their own advice, with %j', async (more) => {
    const args = { check: ['G25'], ...more };
    const { text } = await lab.ask('check_health', args);
    const { structured } = await lab.ask('check_health', args, { form: 'structured' });
    expect([statesIn(tableOf(text)), statesIn(structured.findings)]).toEqual([states, states]);
  });

  test('each have their own step, if only that is asked for', async () => {
    const { structured } = await lab.ask('check_health', { check: ['G25'], fields: ['on', 'change'] }, { form: 'structured' });
    expect(statesIn(structured.findings)).toEqual(states.map((state) => (state === 'free' ? state : 'nothing')));
  });

  test('each have their own remark if no check is named', async () => {
    const args = { area: ['guests'], fields: ['id', 'on', 'remark'] };
    const { structured } = await lab.ask('check_health', args, { form: 'structured' });
    const rows = structured.findings.filter(({ id }) => id === 'PVE-G25');
    expect(statesIn(rows)).toEqual(states.map((state) => (state === 'free' ? 'nothing' : state)));
  });

  test.each([{ area: ['guests'] }, { check: ['G25'], fields: ['id', 'names'] }])(
    'share a row without advice: %j',
    async (args) => {
      const { structured } = await lab.ask('check_health', args, { form: 'structured' });
      expect(structured.findings.filter(({ id }) => id === 'PVE-G25')).toHaveLength(1);
    },
  );
});

test.each([
  ['locks', ['migrate', 'clone', 'rollback'].map((lock) => ({ config: { lock, scsi0: 'tank:a,cache=unsafe' } }))],
  ['pending changes', ['scsi1', 'scsi2', 'scsi3'].map((key) => ({ config: { [key]: 'tank:a,cache=unsafe' }, pendingKey: key }))],
])("three guests' %s leave a fourth its step in the mail", async (_, obstructed) => {
  const lab = new HomeLab();
  for (const [index, own] of obstructed.entries()) lab.addGuest(100 + index, own);
  lab.addGuest(103, { config: { scsi0: 'tank:b,cache=unsafe' } });
  lab.responses['/nodes/{node}/qemu/{vmid}/pending'] = (job) => {
    const { config, pendingKey } = lab.guestOf(job);
    return Object.entries(config).map(([key, value]) => ({ key, value, pending: key === pendingKey ? 'tank:a' : undefined }));
  };
  const { findings } = (await lab.ask('check_health', { check: ['G27'] }, { withReportData: true })).reportData;
  expect(adviceSteps(findings).map(({ label }) => /\d+/.exec(label)?.[0])).toEqual(['103', '100', '101']);
});

test('findings with one remark get separate rows if only one has a step', () => {
  const members = [undefined, { steps: ['true'], risk: '' }].map((change) => ({
    check: {},
    finding: { on: { name: 'a' }, change },
  }));
  expect(splitGroupsByRemark([{ members }])).toHaveLength(2);
});

test("a template can't attach another's disk, and any guest can on a storage that isn't known", () => {
  const [owner, disk] = [{ node: 'pve1' }, { storage: 'unknown' }];
  expect([{ node: 'pve1', template: true }, { node: 'pve2' }].map((other) => canAttach(other, owner, disk, []))).toEqual([
    false,
    true,
  ]);
});

describe('the advice on an unused disk', () => {
  const QUESTIONS = [{ check: ['G25'] }, { check: ['G25'], vmid: 100 }, { check: ['G25'], node: 'pve1' }, { vmid: 100 }, {}];
  const ELSEWHERE = { row: { node: 'pve2' } };

  function labWith(storage: string): HomeLab {
    const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2'] });
    lab.storages.push({ ...lab.storages[1], storage: 'nas', type: 'nfs', pool: undefined, shared: 1 });
    lab.addGuest(100, { config: unusedOf(100, storage) });
    lab.addGuest(101);
    lab.addGuest(102, ELSEWHERE);
    return lab;
  }

  const attach = (index: number) => (lab: HomeLab) =>
    Object.assign(lab.guests[index].config, { scsi1: lab.guests[0].config.unused0 });
  const failAt = (ending: string) => (lab: HomeLab) =>
    Object.assign(lab, { fails: ({ path }) => (path.endsWith(ending) ? { status: 500, reason: 'failed' } : undefined) });

  function takeSnapshot(lab: HomeLab) {
    lab.responses['/nodes/{node}/qemu/{vmid}/snapshot'] = [{ name: 'before' }];
  }

  function attachAtNextStart(lab: HomeLab) {
    lab.responses['/nodes/{node}/qemu/{vmid}/pending'] = (job) => [
      ...Object.entries(lab.guestOf(job).config).map(([key, value]) => ({ key, value })),
      ...(lab.guestOf(job).vmid === 101 ? [{ key: 'scsi1', pending: lab.guests[0].config.unused0 }] : []),
    ];
  }

  test.each([
    ['nothing holds it', 'tank', () => undefined, true],
    ['nothing holds it', 'nas', () => undefined, true],
    ['a snapshot may hold it', 'tank', takeSnapshot, false],
    ["its snapshots can't be read", 'tank', failAt('100/snapshot'), false],
    ['a neighbour has it attached', 'tank', attach(1), false],
    ['a neighbour is about to attach it', 'tank', attachAtNextStart, false],
    ["a neighbour can't be read", 'tank', failAt('101/pending'), false],
    ["another node's guest has it attached", 'nas', attach(2), false],
    ["another node's guest has a volume of that name", 'tank', attach(2), true],
    ["another node's guest can't be read", 'nas', failAt('102/pending'), false],
    ["another node's guest can't be read", 'tank', failAt('102/pending'), true],
  ])('is the same for every question if %s, on %s', async (_what, storage, plant, isDeleted) => {
    const lab = labWith(storage);
    plant(lab);
    const answers = [];
    for (const args of QUESTIONS) {
      const { details } = (await lab.ask('check_health', args)).viewData;
      const index = details.check.indexOf('PVE-G25');
      answers.push({ change: details.change?.[index] ?? undefined, remark: details.remark?.[index] ?? undefined });
    }
    expect(answers).toEqual(QUESTIONS.map(() => answers[0]));
    expect(answers[0].change).toEqual(isDeleted ? ['ssh pve1 qm set 100 --delete unused0'] : undefined);
  });

  test.each([
    ['check_health', { check: ['G25'], vmid: 100 }, [100, 101]],
    ['check_health', { check: ['G25'], vmid: 101 }, [101]],
    ['get_guest', { vmid: 100 }, [100]],
  ])('in %s %j costs the configurations of %j', async (tool, args, vmids) => {
    const { sent } = await labWith('tank').ask(tool, args);
    const read = sent.flatMap(({ path }) => /(\d+)\/pending$/.exec(path)?.[1] ?? []);
    expect(read.map(Number)).toEqual(vmids);
  });

  test('among too many guests leads to the question that reads them all', async () => {
    const lab = labWith('tank');
    for (let vmid = 110; vmid < 210; vmid += 1) lab.addGuest(vmid, { type: 'lxc' });
    const { text, sent } = await lab.ask('check_health', { check: ['G25'], vmid: 100 });
    const [row] = tableOf(text);
    expect([row.change, sent.filter(({ path }) => path.endsWith('/pending')).length]).toEqual([undefined, 1]);
    expect([row.next, ...linesOf(text, 'Next')]).toContainEqual(expect.stringMatching(/^check_health check=G25 (?!vmid)/));
  });
});
