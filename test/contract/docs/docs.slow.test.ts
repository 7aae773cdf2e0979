import { readdirSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { endpointsPage, type Shown, toolIndex, toolPage } from '../../../dev/docs/write-docs.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { failedBackup, openDemo } from './demo.ts';
import { keepFile } from './keep.ts';

/** Arguments for the example calls on each tool's page. The default is one call without arguments. */
const SHOWN: Readonly<Record<string, readonly Record<string, unknown>[]>> = {
  get_node_status: [{ node: 'pve1' }],
  list_node_network: [{ node: 'pve1' }],
  list_node_disks: [{ node: 'pve1' }],
  list_guests: [{ limit: 12 }],
  get_guest: [{ vmid: 101 }, { vmid: 101, sections: ['migration'] }],
  get_guest_config: [{ vmid: 101 }],
  get_guest_status: [{ vmid: 102 }],
  list_snapshots: [{ vmid: 203 }],
  get_guest_network: [{ vmid: 103 }],
  list_storage_content: [{ unused: true }],
  get_firewall_rules: [{ vmid: 103 }],
  explain_firewall_path: [{ vmid: 103, source: '198.51.100.7', port: 22 }],
  list_recent_tasks: [{ since: '24h' }],
  get_metrics: [{ node: 'pve1', timeframe: 'day' }],
  search_inventory: [{ query: 'web' }, { query: '10.20.0.107' }, { depends_on: 'node:pve2' }],
  get_node_log: [{ node: 'pve1', lines: 12 }],
  get_incident_timeline: [{ since: '4d' }],
  list_backup_snapshots: [{ state: 'failed' }, { vmid: 102, limit: 3 }],
  list_backup_server_tasks: [{ state: 'failed' }],
};

/** The company has neither Ceph nor SDN. */
const NEEDS_EVERYTHING = ['ceph', 'sdn'];

const company = await openDemo();
const everything = await openDemo({ company: false });
afterAll(() => Promise.all([company.close(), everything.close()]));

async function shown({ name, toolset }: Tool): Promise<Shown[]> {
  const answers: Shown[] = [];
  const needsEverything = NEEDS_EVERYTHING.includes(toolset);
  // Each page gets an empty cache, so that it counts all its requests.
  const harness = (needsEverything ? everything : company).as('auditor');
  for (const args of name === 'get_task' ? [{ upid: failedBackup(company) }] : (SHOWN[name] ?? [{}])) {
    const { text, isError, stats } = await harness.call(name, args);
    expect(isError, `${name} ${JSON.stringify(args)}: ${text}`).toBe(false);
    answers.push({ args, text, requests: stats.requests, needsEverything });
  }
  return answers;
}

test.each(catalog.map((tool) => [tool.name, tool] as const))(
  "docs/tools/%s.md shows the tool's actual output",
  async (name, tool) => {
    keepFile(`docs/tools/${name}.md`, toolPage(tool, await shown(tool)));
  },
);

test('docs/tools has an up-to-date index and no pages for removed tools', () => {
  keepFile('docs/tools/README.md', toolIndex(catalog));
  keepFile('docs/tools/endpoints.md', endpointsPage(catalog));
  const names = new Set(['README.md', 'endpoints.md', ...catalog.map((t) => `${t.name}.md`)]);
  expect(readdirSync('docs/tools').filter((file) => !names.has(file))).toEqual([]);
});
