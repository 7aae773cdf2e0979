/** What a node's figures of memory count. */

import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { linesOf, openingOf, recordOf } from '../../support/read-answer.ts';
import { GIB } from '../../support/small-cluster.ts';

function labUsing(used: number, arc: number) {
  const lab = new HomeLab();
  lab.memory = { total: 64 * GIB, used: used * GIB, arc: arc * GIB };
  lab.addGuest(100);
  return lab;
}

async function notesAbout(topic: string, lab: HomeLab, tool: string, args = {}) {
  return linesOf((await lab.ask(tool, args)).text, 'Note').filter((note) => note.includes(topic));
}

describe('the ZFS cache', () => {
  const TOOLS = ['get_cluster_overview', 'check_capacity'];

  test.each(TOOLS)('%s gives its size, less what ZFS keeps', async (tool) => {
    expect(await notesAbout('ZFS cache', labUsing(56, 48), tool)).toEqual([expect.stringContaining('46 GiB on pve1')]);
  });

  test('list_nodes counts it as available, less what ZFS keeps', async () => {
    const { structured } = await labUsing(56, 48).ask('list_nodes', {}, { form: 'structured' });
    expect(structured.nodes).toMatchObject([{ mem_available_bytes: 54 * GIB }]);
  });

  test.each([[undefined], [['mem_available', 'kernel']], [['mem', 'kernel']]])(
    'list_nodes with the fields %j says if a notable cache is of unknown size',
    async (fields) => {
      const notesAt = (used) => {
        const lab = labUsing(used, used - 8);
        lab.responses['/nodes/{node}/rrddata'] = [];
        return notesAbout('ZFS cache', lab, 'list_nodes', { fields });
      };
      expect([(await notesAt(56)).length, (await notesAt(20)).length]).toEqual([1, 0]);
    },
  );

  test("list_nodes counts it for a token that can't see the storages", async () => {
    const lab = Object.assign(labUsing(56, 48), { storages: [] });
    const { structured } = await lab.ask('list_nodes', {}, { form: 'structured' });
    expect(structured.nodes).toMatchObject([{ mem_available_bytes: 54 * GIB }]);
  });

  test('check_capacity names only the node that it was asked about', async () => {
    const lab = labUsing(56, 48);
    lab.nodes = ['pve1', 'pve2'];
    expect(await notesAbout('ZFS cache', lab, 'check_capacity', { node: 'pve2' })).toEqual([expect.not.stringContaining('pve1')]);
  });

  test("list_nodes reads it only for a node that may have one, and only if it shows the node's memory", async () => {
    const histories = async (lab, args) =>
      (await lab.ask('list_nodes', args)).sent.filter(({ path }) => path.endsWith('/rrddata'));
    const lab = labUsing(56, 48);
    expect(await histories(lab, {})).toHaveLength(1);
    expect(await histories(lab, { fields: ['node', 'kernel'] })).toEqual([]);
    lab.storages = lab.storages.filter(({ type }) => type !== 'zfspool');
    // A pool can lie under a directory storage, which shows in memory that no guest explains.
    expect(await histories(lab, {})).toHaveLength(1);
    lab.addGuest(101, { row: { maxmem: 48 * GIB } });
    expect(await histories(lab, {})).toEqual([]);
  });

  test.each(TOOLS)('%s offers no excuse if the guests take the memory', async (tool) => {
    const lab = labUsing(56, 4);
    lab.addGuest(101, { row: { maxmem: 48 * GIB } });
    expect(await notesAbout('ZFS cache', lab, tool)).toEqual([]);
  });

  test.each(TOOLS)('%s says nothing while most of the memory is free, or without ZFS', async (tool) => {
    expect(await notesAbout('ZFS cache', labUsing(28, 24), tool)).toEqual([]);
    const lab = labUsing(56, 0);
    lab.storages = lab.storages.filter(({ type }) => type !== 'zfspool');
    expect(await notesAbout('ZFS cache', lab, tool)).toEqual([]);
  });

  test("get_metrics says that the memory's statistics include it", async () => {
    expect(await notesAbout('ZFS cache', labUsing(56, 48), 'get_metrics', { node: 'pve1' })).toHaveLength(1);
    expect(await notesAbout('ZFS cache', labUsing(56, 48), 'get_metrics', { node: 'pve1', series: ['cpu'] })).toEqual([]);
    expect(await notesAbout('ZFS cache', labUsing(56, 4), 'get_metrics', { node: 'pve1' })).toEqual([]);
  });
});

test('assigned memory is that of the running guests, and the text names it so', async () => {
  const lab = labUsing(8, 0);
  lab.addGuest(101, { status: 'stopped', config: { onboot: 0 }, row: { maxmem: 46 * GIB } });
  expect(openingOf((await lab.ask('check_capacity')).text)).toMatch(/running guests are assigned 3%/);
  expect(recordOf((await lab.ask('get_cluster_overview')).text, 'cluster')).toMatchObject({ mem_assigned_to_running: '3.1%' });
  const { structured } = await lab.ask('get_cluster_overview', {}, { form: 'structured' });
  expect(structured.cluster.mem_allocated_pct).toBeCloseTo(3.1, 1);
});
