import { readdirSync } from 'node:fs';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { endpointsPage, type Shown, toolIndex, toolPage } from '../../../dev/docs/write-docs.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { keepFile } from './keep.ts';

/** Arguments for the example calls on each tool's page. The default is one call without arguments. */
const SHOWN: Readonly<Record<string, readonly Record<string, unknown>[]>> = {
  get_node_status: [{ node: 'pve1' }],
  list_node_network: [{ node: 'pve1' }],
  list_node_disks: [{ node: 'pve1' }],
  list_guests: [{ limit: 12 }],
  get_guest: [{ vmid: 100 }, { vmid: 101, sections: ['migration'] }],
  get_guest_config: [{ vmid: 100 }],
  get_guest_status: [{ vmid: 100 }],
  list_snapshots: [{ vmid: 101 }],
  get_guest_network: [{ vmid: 100 }],
  list_storage_content: [{ content: 'iso' }],
  get_firewall_rules: [{ vmid: 100 }],
  explain_firewall_path: [{ vmid: 100, source: '198.51.100.7', port: 22 }],
  list_recent_tasks: [{ state: 'problem', limit: 8 }],
  get_metrics: [{ node: 'pve1', timeframe: 'day' }],
  search_inventory: [{ query: 'web' }, { query: '10.20.0.0/24', deep: true }, { depends_on: 'node:pve2' }],
  get_node_log: [{ node: 'pve1' }],
  get_incident_timeline: [{ since: '24h' }],
  check_backup_coverage: [{ limit: 15 }],
  list_ceph_osds: [{}],
  list_backup_snapshots: [{ datastore: 'main' }, { state: 'failed' }],
  list_backup_server_tasks: [{ state: 'failed' }],
};

/** The role to use for tools whose examples need more privileges than PVEAuditor has. */
const AS: Readonly<Record<string, DemoRole>> = { get_node_log: 'logs', get_incident_timeline: 'logs' };

let auditor: Harness;
let withServer: Harness;
beforeAll(async () => {
  auditor = await openHarness({ frozenClock: true, coarseHistory: false });
  withServer = await openHarness({ frozenClock: true, coarseHistory: false, backupServer: {} });
});
afterAll(() => Promise.all([auditor.close(), withServer.close()]));

async function shown(tool: Tool): Promise<Shown[]> {
  const { name } = tool;
  const answers: Shown[] = [];
  const harness = (tool.toolset === 'pbs' ? withServer : auditor).as(AS[name] ?? 'auditor');
  for (const args of name === 'get_task' ? [{ upid: failedTask() }] : (SHOWN[name] ?? [{}])) {
    const { text, isError, stats } = await harness.call(name, args);
    expect(isError, `${name} ${JSON.stringify(args)}: ${text}`).toBe(false);
    answers.push({ args, text, requests: stats.requests, token: AS[name] });
  }
  return answers;
}

function failedTask(): string | undefined {
  return auditor.demo.world.tasks.get('pve1')?.find((t) => t.type === 'vzdump' && t.status === 'job errors')?.upid;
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
