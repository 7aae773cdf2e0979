/**
 * T2 (test/field-faults.md): tests a node that accepts connections but never responds, using the real timeout and call budget.
 * Every cluster-wide call returns the other nodes' data. The next call doesn't wait for that node again, whether it
 * queries the node itself, its storages or its guests.
 */

import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import type { ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { type Harness, openHarness } from '../support/harness.ts';

/** Cluster-wide calls that query the nodes, each with a pattern for the data expected from the healthy node. */
const QUESTIONS: readonly (readonly [tool: string, args: Readonly<Record<string, unknown>>, from: RegExp])[] = [
  ['check_backup_coverage', {}, /nas-backup/],
  ['check_capacity', {}, /pve1/],
  ['check_capacity', { deep: true }, /\b115\b/],
  ['check_health', {}, /pve1 tank/],
  ['get_incident_timeline', { since: '24h' }, /pve1/],
  ['list_certificates', {}, /pve1/],
  ['list_hardware', {}, /pve1/],
  ['list_recent_tasks', {}, /pve1/],
  ['list_replication', {}, /112-0/],
  ['list_updates', {}, /pve1/],
  ['search_inventory', { query: '192.0.2.10', deep: true }, /web-01/],
];

const asked: { harness: Harness; first: ToolOutcome; second: ToolOutcome; askedAgain: readonly string[] }[] = [];
beforeAll(async () => {
  // Each question has a cluster of its own, so that no call benefits from what another learned about the hanging node.
  await Promise.all(
    QUESTIONS.map(async ([tool, args], index) => {
      const demo = await createLocalCluster({ coarseHistory: true });
      // A node counts as silent for a few seconds, which a busy machine can use up between the two calls.
      const now = demo.now();
      const harness = await openHarness({ demo, role: 'full', clock: () => now });
      harness.demo.faults.add('node-hangs');
      const first = await ask(harness, tool, args);
      const from = harness.demo.requests.length;
      const second = await ask(harness, tool, args);
      // The entry node answers some paths itself, such as a node's metrics.
      const askedAgain = harness.demo.requests
        .slice(from)
        .filter(({ path, status }) => path.startsWith('/nodes/pve2/') && status !== 200)
        .map(({ path }) => path);
      asked[index] = { harness, first, second, askedAgain };
    }),
  );
});
afterAll(async () => {
  for (const { harness } of asked) await harness.close();
});

function ask(harness: Harness, tool: string, args: Readonly<Record<string, unknown>>): Promise<ToolOutcome> {
  return harness.call(tool, args, { form: 'structured', maxChars: 40_000 });
}

const Structured = z.looseObject({ coverage: z.string() });

it.each(QUESTIONS.map(([tool, args, from], index) => ({ tool, args, from, index })))(
  "T2 $tool $args: answers without the hanging node, and doesn't ask it on the second call",
  ({ tool, from, index }) => {
    const one = asked[index];
    if (one === undefined) throw new Error(`${tool} was not asked`);
    const { first, second, askedAgain } = one;
    expect(first.isError, first.text.slice(0, 300)).toBe(false);
    expect(Structured.parse(first.structured).coverage).not.toBe('complete');
    expect(first.text).toMatch(from);
    expect(first.text).toContain('pve2');
    expect(askedAgain).toEqual([]);
    expect(second.isError).toBe(false);
    expect(second.text).toMatch(from);
    expect(Structured.parse(second.structured).coverage).not.toBe('complete');
  },
);
