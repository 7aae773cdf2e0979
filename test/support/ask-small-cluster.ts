import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { responsesOf, type SmallCluster } from './small-cluster.ts';
import { stubCall } from './stub-call.ts';
import { toolNamed } from './tool-named.ts';

type Row = Record<string, unknown>;

/** Calls a tool on the cluster, with a token that sees everything, and returns its structured output. */
export async function askSmall(cluster: SmallCluster, tool: string, args: Row = {}, further: Row = {}): Promise<ToolOutcome> {
  return runTool(toolNamed(tool), args, openSmall(cluster, further).session, { form: 'structured', maxChars: 100_000 });
}

/** Opens such a session, and records the paths that it requests. */
export function openSmall(cluster: SmallCluster, further: Row = {}) {
  const paths: string[] = [];
  const responses = { ...responsesOf(cluster, Math.floor(Date.now() / 1000)), ...further };
  const { session } = stubCall(
    (path, params, query) => {
      if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
      const filled = path.replace(/\{(\w+)\}/g, (_, name) => String(params[name]));
      paths.push(filled);
      const key = query['snapshot'] === undefined ? filled : `${filled}?${query['snapshot']}`;
      return responses[key] ?? (path.startsWith('/access/') ? ACCESS[path] : undefined) ?? [];
    },
    cluster.groups === undefined ? '9.3.1' : '8.4.1',
  );
  return { session, paths };
}

const PRIVILEGES = Object.fromEntries(['Sys', 'VM', 'Datastore', 'SDN', 'Mapping', 'Pool'].map((kind) => [`${kind}.Audit`, 1]));
const ACCESS: Row = {
  '/access/roles': [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }],
  '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
};
