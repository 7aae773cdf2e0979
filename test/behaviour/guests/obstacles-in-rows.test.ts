/** An obstacle is stated for the guest that has it, and a guest's advice doesn't depend on how the question was put. */
import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { tableOf } from '../../support/read-answer.ts';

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

  test('each have their own remark if no check is named', async () => {
    const args = { area: ['guests'], fields: ['id', 'on', 'remark'] };
    const { structured } = await lab.ask('check_health', args, { form: 'structured' });
    const rows = structured.findings.filter(({ id }) => id === 'PVE-G25');
    expect(statesIn(rows)).toEqual(states.map((state) => (state === 'free' ? 'nothing' : state)));
  });

  test('share a row that has no advice', async () => {
    const { structured } = await lab.ask('check_health', { area: ['guests'] }, { form: 'structured' });
    expect(structured.findings.filter(({ id }) => id === 'PVE-G25')).toHaveLength(1);
  });
});
