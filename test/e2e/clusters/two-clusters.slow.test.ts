import { createLocalCluster, type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { demoClusterSettings } from '../../../src/cli/demo-settings.ts';
import { callTool } from '../../../src/server/call-tool.ts';
import type { Caller } from '../../../src/server/caller.ts';
import { listTools } from '../../../src/server/list-tools.ts';
import { createRuntime, type Runtime } from '../../../src/server/runtime.ts';
import { worldOf } from '../../support/demo-world.ts';
import { settingsForAll } from '../../support/http.ts';
import { inProcess } from '../../support/in-process.ts';
import { cursorOf } from '../../support/read-answer.ts';

/** Two clusters that are identical except for their guest names, so a name shows which cluster a row came from. */
let alpha: DemoCluster;
let beta: DemoCluster;
let runtime: Runtime;

beforeAll(async () => {
  const options = { nodes: 3, guests: 40, now: Date.now(), authDelayMs: 20 };
  [alpha, beta] = await Promise.all([startDemoCluster(options), startDemoCluster(options)]);
  for (const [demo, prefix] of [
    [alpha, 'alfa.'],
    [beta, 'bravo.'],
  ] as const) {
    for (const guest of worldOf(demo).guests.values()) Object.assign(guest, { name: prefix + guest.name });
  }
  runtime = createRuntime(
    settingsForAll([demoClusterSettings(alpha, 'auditor', 'alpha'), demoClusterSettings(beta, 'auditor', 'beta')]),
  );
});
afterAll(async () => {
  await runtime.close();
  await Promise.all([alpha.close(), beta.close()]);
});

async function ask(name: string, args: Record<string, unknown> = {}, caller: Caller = { name: 'test' }, at = runtime) {
  const result = await callTool(at, name, args, { caller, signal: new AbortController().signal, progress: undefined });
  const [content] = result?.content ?? [];
  const text = content?.type === 'text' ? content.text : '';
  return { text, isError: result?.isError ?? false, structured: result?.structuredContent };
}

/** Parses an answer's table into rows keyed by column name. */
function rows(text: string): Record<string, string>[] {
  const lines = text.split('\n');
  const start = lines.findIndex((line) => /^(cluster|vmid|node)\t/.test(line));
  const keys = lines[start]?.split('\t') ?? [];
  return lines
    .slice(start + 1)
    .filter((line) => line.includes('\t'))
    .map((line) => Object.fromEntries(line.split('\t').map((cell, i) => [keys[i] ?? '', cell])));
}

describe('the schema', () => {
  it('has a cluster argument for every tool if there are several clusters', () => {
    for (const tool of listTools(runtime)) {
      const { cluster } = tool.inputSchema.properties ?? {};
      expect(cluster, tool.name).toMatchObject({ type: 'string', enum: expect.arrayContaining(['alpha', 'beta']) });
    }
    const of = (name: string) => listTools(runtime).find((tool) => tool.name === name)?.inputSchema;
    expect(of('get_guest')?.required).toContain('cluster');
    expect(of('get_guest')?.properties?.['cluster']).toMatchObject({ enum: ['alpha', 'beta'] });
    expect(of('list_guests')?.required ?? []).not.toContain('cluster');
    expect(of('list_guests')?.properties?.['cluster']).toMatchObject({ enum: ['alpha', 'beta', 'all'] });
  });

  it("omits the cluster names if some callers aren't allowed to see them all", () => {
    const hidden = listTools(runtime, true);
    expect(/alpha|beta/.exec(JSON.stringify(hidden))).toBeNull();
    for (const tool of hidden) expect(tool.inputSchema.properties?.['cluster'], tool.name).not.toHaveProperty('enum');
  });

  it('is unchanged with one cluster', async () => {
    const one = createRuntime(settingsForAll([demoClusterSettings(alpha, 'auditor', 'alpha')]));
    expect(JSON.stringify(listTools(one))).not.toContain('"cluster":{');
    const nodes = rows((await ask('list_nodes', {}, { name: 'test' }, one)).text);
    expect(nodes.map(({ cluster, node }) => [cluster, node])).toEqual(['pve1', 'pve2', 'pve3'].map((node) => [undefined, node]));
    await one.close();
  });
});

describe('one of several clusters', () => {
  it('is queried if the call specifies it', async () => {
    const [vmid] = [...worldOf(alpha).guests.keys()];
    for (const [cluster, own, other] of [
      ['alpha', 'alfa.', 'bravo.'],
      ['beta', 'bravo.', 'alfa.'],
    ] as const) {
      const answers = [await ask('get_guest_status', { cluster, vmid }), await ask('list_guests', { cluster, limit: 50 })];
      for (const { text } of answers) {
        expect(text).toContain(own);
        expect(text).not.toContain(other);
      }
    }
  });

  it('is never guessed', async () => {
    const { text, isError } = await ask('get_guest', { vmid: 1000 });
    expect(isError).toBe(true);
    expect(text).toMatch(/bad-argument.*Which cluster\? There are: alpha, beta/);
    expect((await ask('get_guest', { vmid: 1000, cluster: 'all' })).text).toMatch(/bad-argument/);
    expect((await ask('list_guests', { cluster: 'gamma' })).text).toMatch(
      /There is no cluster "gamma" here. There are: alpha, beta/,
    );
  });

  it("is stored in the cursor, so it doesn't have to be repeated", async () => {
    const first = await ask('list_guests', { cluster: 'beta', limit: 5 });
    const cursor = cursorOf(first.text);
    const rest = await ask('list_guests', { cursor });
    expect(rest.text).toContain('starting at row 6');
    expect(rest.text).toBe((await ask('list_guests', { cluster: 'beta', cursor })).text);
  });

  it("rejects another cluster's cursors", async () => {
    const cursor = cursorOf((await ask('list_guests', { cluster: 'alpha', limit: 5 })).text);
    expect((await ask('list_guests', { cluster: 'beta', limit: 5, cursor })).text).toMatch(/it was not created for this cluster/);
  });
});

describe('all clusters', () => {
  it('shows the correct cluster in the first column of every row', async () => {
    const all = rows((await ask('list_guests', { cluster: 'all', limit: 100 })).text);
    expect(all).toHaveLength(80);
    expect(Object.keys(all[0] ?? {})[0]).toBe('cluster');
    // The name of a guest on an offline node is unknown.
    const named = all.filter((row) => row['name'] !== '');
    expect(named.length).toBeGreaterThan(60);
    for (const row of named) expect(row['name']).toMatch(row['cluster'] === 'alpha' ? /^alfa\./ : /^bravo\./);
    expect(new Set(all.map((row) => row['vmid'])).size).toBe(40);
  });

  it('is the default for cluster-wide queries', async () => {
    const online = rows((await ask('list_nodes')).text).filter(({ status }) => status === 'online');
    expect(online.map(({ cluster, node }) => `${cluster} ${node}`).sort()).toEqual([
      'alpha pve1',
      'alpha pve2',
      'beta pve1',
      'beta pve2',
    ]);
  });

  it('keeps the cluster column when columns are chosen', async () => {
    expect(Object.keys(rows((await ask('list_guests', { fields: ['vmid'], limit: 2 })).text)[0] ?? {})).toEqual([
      'cluster',
      'vmid',
    ]);
  });

  it.each([{ sort: 'vmid' }, { sort: 'name' }, { sort: 'mem' }])(
    'shows every row once, sorted across clusters: $sort',
    async ({ sort }) => {
      const seen: string[] = [];
      let cursor: string | undefined;
      for (let page = 0; page < 40; page += 1) {
        const { text } = await ask('list_guests', {
          cluster: 'all',
          sort,
          limit: 7,
          ...(cursor === undefined ? {} : { cursor }),
        });
        seen.push(...rows(text).map((row) => `${row['cluster']}/${row['vmid']}`));
        cursor = cursorOf(text);
        if (cursor === undefined) break;
      }
      expect(seen).toHaveLength(80);
      expect(new Set(seen).size).toBe(80);
      const whole = rows((await ask('list_guests', { cluster: 'all', sort, limit: 100 })).text);
      expect(seen).toEqual(whole.map((row) => `${row['cluster']}/${row['vmid']}`));
    },
  );

  it('pages through all tasks, newest first, without duplicates or gaps', async () => {
    const seen: string[] = [];
    let cursor: string | undefined;
    for (let page = 0; page < 200; page += 1) {
      const { text } = await ask('list_recent_tasks', {
        limit: 25,
        fields: ['cluster', 'upid'],
        ...(cursor === undefined ? {} : { cursor }),
      });
      seen.push(...rows(text).map((row) => `${row['cluster']} ${row['upid']}`));
      cursor = cursorOf(text);
      if (cursor === undefined) break;
    }
    expect(cursor).toBeUndefined();
    expect(new Set(seen).size).toBe(seen.length);
    const single: string[] = [];
    for (const cluster of ['alpha', 'beta']) {
      let next: string | undefined;
      do {
        const { text } = await ask('list_recent_tasks', {
          cluster,
          limit: 200,
          fields: ['start', 'upid'],
          ...(next === undefined ? {} : { cursor: next }),
        });
        single.push(
          ...text.split('\n').flatMap((line) => (line.includes('UPID:') ? [`${cluster} ${line.split('\t').at(-1)}`] : [])),
        );
        next = cursorOf(text);
      } while (next !== undefined);
    }
    expect(seen.length).toBeGreaterThan(30);
    expect([...seen].sort()).toEqual(single.sort());
    const starts = seen.map((row) => Number.parseInt(row.split(':')[4] ?? '', 16));
    expect(starts).toEqual([...starts].sort((a, b) => b - a));
  });

  it("still returns the other cluster's rows when one cluster is down", async () => {
    const dead = createRuntime(
      settingsForAll([
        demoClusterSettings(alpha, 'auditor', 'alpha'),
        { ...demoClusterSettings(beta, 'auditor', 'beta'), urls: ['https://127.0.0.1:1'] },
      ]),
    );
    const { text, isError } = await ask('list_guests', { cluster: 'all', limit: 100 }, { name: 'test' }, dead);
    expect(isError).toBe(false);
    expect(text).toMatch(/^1 of 2 clusters answered: alpha: Found 40 guests/);
    expect(rows(text)).toHaveLength(40);
    expect(text).toMatch(/Problem: cluster beta \(unreachable\): None of the configured nodes/);
    await dead.close();
  });

  it('reports which cluster has hidden rows', async () => {
    const blind = createRuntime(
      settingsForAll([demoClusterSettings(alpha, 'auditor', 'alpha'), demoClusterSettings(beta, 'noacl', 'beta')]),
    );
    const { text } = await ask('list_guests', { limit: 100 }, { name: 'test' }, blind);
    expect(new Set(rows(text).map((row) => row['cluster']))).toEqual(new Set(['alpha']));
    expect(text).toMatch(/Hidden: guests \(cluster beta\): needs VM.Audit on \/vms/);
    await blind.close();
  });

  it('fails if no cluster responds', async () => {
    const dead = createRuntime(
      settingsForAll(
        ['alpha', 'beta'].map((name) => ({ ...demoClusterSettings(alpha, 'auditor', name), urls: ['https://127.0.0.1:1'] })),
      ),
    );
    const { text, isError } = await ask('list_nodes', {}, { name: 'test' }, dead);
    expect(isError).toBe(true);
    expect(text).toMatch(/^Error \(unreachable\)/);
    await dead.close();
  });

  it('also merges records and free-form sections, in both output formats', async () => {
    // Every tool is called twice, so use a cluster that is quick to read, under two names.
    const small = await createLocalCluster({ nodes: 2, guests: 4, coarseHistory: true, authDelayMs: 20 });
    const reached = { ...small, entryNodes: [{ url: 'https://127.0.0.1:8006' }], ca: '' };
    const settings = settingsForAll(['alpha', 'beta'].map((name) => demoClusterSettings(reached, 'auditor', name)));
    const plain = createRuntime(settings, small.clock, inProcess(small));
    const structured = createRuntime({ ...settings, output: 'structured' }, small.clock, inProcess(small));
    const caller = { name: 'test' };
    for (const { name, inputSchema } of listTools(plain)) {
      if ((inputSchema.required ?? []).length > 0) continue;
      const { text, isError } = await ask(name, {}, caller, plain);
      if (isError) {
        // A call may fail with cluster=all only if it also fails for one cluster (such as reading a log without a node).
        expect((await ask(name, { cluster: 'alpha' }, caller, plain)).isError, `${name}: ${text}`).toBe(true);
        continue;
      }
      expect(text, name).toMatch(/^2 clusters/);
      const typed = await ask(name, {}, caller, structured);
      expect(typed.isError, typed.text).toBe(false);
    }
    await Promise.all([plain.close(), structured.close()]);
  });
});

describe('limits', () => {
  const limited: Caller = { name: 'limited', clusters: new Set(['beta']) };

  it('shows callers only the clusters they have access to', async () => {
    const all = await ask('list_guests', { cluster: 'all', limit: 100 }, limited);
    expect(rows(all.text)).toHaveLength(40);
    expect(all.text).not.toContain('alfa.');
    const refused = await ask('list_guests', { cluster: 'alpha' }, limited);
    const unknown = await ask('list_guests', { cluster: 'gamma' }, limited);
    expect(refused.text.replaceAll('alpha', 'X')).toBe(unknown.text.replaceAll('gamma', 'X'));
    expect((await ask('get_guest', { vmid: 100 }, limited)).text).toContain('bravo.');
  });

  it('restricts each cluster to its allowed toolsets', async () => {
    const some = createRuntime(
      settingsForAll([
        { ...demoClusterSettings(alpha, 'auditor', 'alpha'), toolsets: ['guests'] },
        demoClusterSettings(beta, 'auditor', 'beta'),
      ]),
    );
    expect((await ask('list_storage', { cluster: 'alpha' }, { name: 'test' }, some)).text).toMatch(/^Error \(forbidden\)/);
    const { text } = await ask('list_storage', {}, { name: 'test' }, some);
    expect(text).toMatch(/^1 of 2 clusters answered/);
    expect(text).toMatch(
      /Problem: cluster alpha \(forbidden\): The configuration of cluster alpha does not allow the storage tools/,
    );
    await some.close();
  });
});
