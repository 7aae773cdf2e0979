import { expect, test } from 'vitest';
import { HomeLab, NOW } from '../../../test/support/home-lab.ts';

/** Takes how far each node is ahead of this machine. The first sets the Date header. */
function labWith(leads) {
  const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2', 'pve3'].slice(0, leads.length), dateAhead: leads[0] });
  lab.responses['/nodes/{node}/time'] = ({ node }) => ({ timezone: 'UTC', time: NOW + leads[lab.nodes.indexOf(node)] });
  return lab;
}

test.each([
  [[540, 0, 0], 'pve2', false, 3],
  [[0, 540, 540], 'pve2', false, 3],
  [[20, 0, 0], 'pve1', true, 3],
  [[0, 540, 0], 'pve2', true, 3],
  [[0, 540], 'pve2', true, 2],
  [[0, 540], 'pve1', true, 2],
  [[0, 0, 540], 'pve2', false, 1],
])('with the clocks %j, a question about %s blames it: %s, and reads %i clocks', async (leads, node, isBlamed, reads) => {
  for (const [tool, args] of Object.entries({ check_health: { check: ['N11'] }, get_node_status: {} })) {
    const { structured, sent } = await labWith(leads).ask(tool, { node, ...args }, { form: 'structured' });
    const { findings = [], summary } = structured;
    expect([findings.some(({ id }) => id === 'PVE-N11'), /clock/.test(summary)], tool).toEqual([isBlamed, isBlamed]);
    expect(
      sent.filter(({ path }) => path.endsWith('/time')),
      tool,
    ).toHaveLength(reads);
  }
});

test("another node that hangs doesn't hold up the answer", async () => {
  const lab = labWith([45, 45, 45]);
  lab.isLost = ({ node }) => node === 'pve3';
  const { structured, ms } = await lab.ask('check_health', { node: 'pve2', check: ['N11'] }, { form: 'structured' });
  expect([structured.coverage, structured.problems]).toEqual(['complete', []]);
  expect(ms).toBeLessThan(2_000);
});

test('unread clocks are a gap if they could decide the vote', async () => {
  const lab = labWith([20, 0, 0]);
  lab.isLost = ({ node }) => node !== 'pve1';
  const { structured } = await lab.ask('check_health', { node: 'pve1', check: ['N11'] }, { form: 'structured' });
  expect(structured.coverage).toBe('partial');
});

test("without a majority, the first line doesn't say whose clock is wrong", async () => {
  expect((await labWith([0, 540]).ask('get_node_status', { node: 'pve2' })).text).toMatch(/^.*The nodes' clocks differ/);
});
