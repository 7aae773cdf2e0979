/** What a node's figures of memory count. */

import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { linesOf, openingOf } from '../../support/read-answer.ts';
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
  const TOOLS = ['list_nodes', 'get_cluster_overview', 'check_capacity'];

  test.each(['get_cluster_overview', 'check_capacity'])('%s gives its size, less what ZFS keeps', async (tool) => {
    expect(await notesAbout('ZFS cache', labUsing(56, 48), tool)).toEqual([expect.stringContaining('46 GiB on pve1')]);
  });

  test('list_nodes names it without reading its size', async () => {
    const { text, sent } = await labUsing(56, 48).ask('list_nodes');
    expect(linesOf(text, 'Note')).toEqual([expect.stringMatching(/pve1\b.*may be ZFS cache/)]);
    expect(sent.filter(({ path }) => path.endsWith('/rrddata'))).toEqual([]);
  });

  test('check_capacity names only the node that it was asked about', async () => {
    const lab = labUsing(56, 48);
    lab.nodes = ['pve1', 'pve2'];
    expect(await notesAbout('ZFS cache', lab, 'check_capacity', { node: 'pve2' })).toEqual([expect.not.stringContaining('pve1')]);
  });

  test("list_nodes doesn't name it if it shows no memory", async () => {
    expect(await notesAbout('ZFS cache', labUsing(56, 48), 'list_nodes', { fields: ['node', 'kernel'] })).toEqual([]);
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

describe('assigned memory', () => {
  function labWithStopped(gib: number, row = {}) {
    const lab = labUsing(8, 0);
    lab.addGuest(101, { status: 'stopped', config: { onboot: 0 }, row: { maxmem: gib * GIB, ...row } });
    return lab;
  }

  test('is that of the running guests', async () => {
    expect(openingOf((await labWithStopped(46).ask('check_capacity')).text)).toMatch(/\b3% is assigned to running guests/);
    expect(await notesAbout('mem_allocated', labWithStopped(46), 'get_cluster_overview')).toEqual([
      expect.stringContaining('75%'),
    ]);
  });

  test("leaves out an offline node's guests, like its memory", async () => {
    const lab = labWithStopped(46, { node: 'pve2' });
    Object.assign(lab, { nodes: ['pve1', 'pve2', 'pve3'], offlineNodes: ['pve2'] });
    expect(await notesAbout('mem_allocated', lab, 'get_cluster_overview')).toEqual([]);
  });

  test('needs no note for a small stopped guest, or for a template', async () => {
    expect(await notesAbout('mem_allocated', labWithStopped(2), 'get_cluster_overview')).toEqual([]);
    expect(await notesAbout('mem_allocated', labWithStopped(46, { template: 1 }), 'get_cluster_overview')).toEqual([]);
  });
});
