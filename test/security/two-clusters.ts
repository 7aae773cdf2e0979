import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import { clusterTools } from '../support/cluster-tools.ts';
import { worldOf } from '../support/demo-world.ts';
import { authFile, bearer, callTool, openHttp, settingsForAll } from '../support/http.ts';

/** The second of two clusters. The caller has access only to the first, and must not learn anything about this one. */
export const OTHER = 'zweitwerk';
export const limited = bearer('limited');
export const own = bearer('own');

const example: Record<string, unknown> = {
  node: 'pve1',
  vmid: 100,
  storage: 'local',
  query: 'web',
  scope: 'cluster',
  target: '10.0.0.1',
  path: '/vms',
};

/** Serves two clusters over HTTP, to callers that are limited to the first. */
export async function serveTwoClusters() {
  const options = { nodes: 2, guests: 4, coarseHistory: true, authDelayMs: 20 };
  const [here, there] = await Promise.all([startDemoCluster(options), startDemoCluster(options)]);
  for (const guest of worldOf(here).guests.values()) Object.assign(guest, { name: `lab-guest-${guest.vmid}` });
  for (const guest of worldOf(there).guests.values()) Object.assign(guest, { name: `${OTHER}-guest-${guest.vmid}` });
  const settings = settingsForAll([demoClusterSettings(here, 'auditor', 'lab'), demoClusterSettings(there, 'auditor', OTHER)], {
    toolsets: [...new Set(clusterTools.map((tool) => tool.toolset))],
  });
  const server = await openHttp(settings, {
    authFile: authFile([
      { name: 'limited', sha256: limited.sha256, clusters: ['lab'] },
      { name: 'own', sha256: own.sha256, clusters: ['lab'], ownProxmoxToken: true },
    ]),
    callerProxmoxToken: true,
    rateLimit: '100000',
  });

  /**
   * Fails if an answer reveals the other cluster's name or port. Repeating the caller's own input in a "There is no cluster" error is
   * allowed.
   */
  function expectSilent(text: string, what: string): void {
    const told = text.replaceAll(`There is no cluster \\"${OTHER}\\"`, '').replaceAll(`There is no cluster "${OTHER}"`, '');
    expect(told, what).not.toContain(OTHER);
    expect(told, what).not.toContain(new URL(there.url).port);
  }

  /** Calls a tool with every way of naming the other cluster. */
  async function expectSilentTool(tool: Tool): Promise<void> {
    const keys = Object.keys(tool.schema.shape).filter((key) => key in example);
    const args = Object.fromEntries(keys.map((key) => [key, example[key]]));
    for (const cluster of [
      undefined,
      OTHER,
      OTHER.toUpperCase(),
      ` ${OTHER} `,
      'all',
      ['lab', OTHER],
      [OTHER],
      { toString: OTHER },
    ]) {
      for (const given of keys.length === 0 ? [{}] : [{}, args]) {
        const { text } = await callTool(
          server.url,
          tool.name,
          { ...given, ...(cluster === undefined ? {} : { cluster }) },
          limited.headers,
        );
        expectSilent(text, `${tool.name} ${JSON.stringify(cluster)}`);
      }
    }
    expect(there.requests).toEqual([]);
  }

  const close = () => Promise.all([server.close(), here.close(), there.close()]);
  return { here, there, server, expectSilent, expectSilentTool, close };
}
