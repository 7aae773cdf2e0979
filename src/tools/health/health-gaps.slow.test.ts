import { expect, onTestFinished, test } from 'vitest';
import { openRecording } from '../../../test/recorded/open-recording.ts';
import { openHarness } from '../../../test/support/harness.ts';

async function linesOf(role: Parameters<typeof openRecording>[0], tool: string, args = {}): Promise<readonly string[]> {
  const recording = openRecording(role);
  onTestFinished(() => recording.close());
  return (await recording.call(tool, args)).text.split('\n');
}

test("a few minutes of the journal don't pass for most of it", async () => {
  const lines = await linesOf('barn-healthy', 'check_health', { area: ['nodes'] });
  expect(lines.at(-1)).toContain('journal entries older than 10 min');
});

test.each(['check_health', 'get_cluster_overview'])("%s says that most checks couldn't be run", async (tool) => {
  const [headline] = await linesOf('office-pool', tool);
  expect(headline).toMatch(/Only \d+ of \d+ checks could be run/);
});

test('a failed read is named after its endpoint', async () => {
  const harness = await openHarness();
  onTestFinished(() => harness.close());
  harness.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/qemu/100/snapshot' });
  const { text } = await harness.call('get_guest', { vmid: 100, sections: ['snapshots'] });
  expect(text).toMatch(/^.*Couldn't read snapshots for guest 100\./);
  harness.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/services' });
  expect((await harness.call('get_node_status', { node: 'pve1' })).text).toMatch(/^.*Couldn't read services on pve1\./);
});
