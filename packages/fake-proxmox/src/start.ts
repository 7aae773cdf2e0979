import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isOutageName, outageLines } from './outages/outages.ts';
import { DEFAULT_RELEASE, RELEASES } from './releases.ts';
import { type DemoCluster, startDemoCluster } from './start-demo-cluster.ts';
import type { DemoRole } from './types.ts';

const ROLES: Readonly<Record<DemoRole, string>> = {
  auditor: 'PVEAuditor on /',
  noacl: 'no rights',
  scoped: 'PVEAuditor on one pool and one storage',
  full: 'all rights',
  'backup-one': 'auditor, and the backups of one guest',
  'blind-one': 'auditor, but not of one guest',
  logs: 'auditor, and all logs and backups',
};

export const USAGE = `Usage: npm start --workspace fake-proxmox -- [flags]

  --port N         of pve1, default 8006; pve2 gets the next one
  --release R      ${RELEASES.join(', ')}; default ${DEFAULT_RELEASE}
  --nodes N, --guests N
                   a generated cluster of this size instead of the hand-made one
  --fault NAME     an outage, from the start on:

${outageLines()}
`;

/** Starts a cluster from command-line flags and returns it with connection instructions; undefined for `--help`. */
export async function start(
  argv: readonly string[],
  folder: string,
): Promise<{ cluster: DemoCluster; introduction: string } | undefined> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      port: { type: 'string', default: '8006' },
      release: { type: 'string', default: DEFAULT_RELEASE },
      nodes: { type: 'string' },
      guests: { type: 'string' },
      fault: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) return undefined;
  const release = RELEASES.find((known) => known === values.release);
  if (release === undefined) throw new Error(`--release: use one of ${RELEASES.join(', ')}`);
  const { fault } = values;
  if (fault !== undefined && !isOutageName(fault)) throw new Error(`--fault: use one of\n${outageLines()}`);
  const nodes = values.nodes === undefined ? undefined : wholeNumber('nodes', values.nodes);
  const cluster = await startDemoCluster({
    entryNodes: nodes === 1 ? ['pve1'] : ['pve1', 'pve2'],
    port: wholeNumber('port', values.port),
    release,
    ...(nodes === undefined ? {} : { nodes }),
    ...(values.guests === undefined ? {} : { guests: wholeNumber('guests', values.guests) }),
  });
  if (fault !== undefined) cluster.faults.add(fault);
  return { cluster, introduction: introduce(cluster, await writeCa(cluster, folder)) };
}

function wholeNumber(flag: string, value: string): number {
  if (!/^\d+$/.test(value)) throw new Error(`--${flag}: "${value}" is not a whole number`);
  return Number(value);
}

/** Writes the CA certificate to a file named after the port, so restarting on the same port overwrites it. */
async function writeCa({ url, ca }: DemoCluster, folder: string): Promise<string> {
  await mkdir(folder, { recursive: true });
  const file = join(folder, `ca-${new URL(url).port}.pem`);
  await writeFile(file, ca);
  return file;
}

function introduce(cluster: DemoCluster, caFile: string): string {
  const header = (role: DemoRole) => `PVEAPIToken=${cluster.token(role).id}=${cluster.token(role).secret}`;
  // Object.entries loses the type of the keys, which are roles.
  const roles = Object.entries(ROLES) as [DemoRole, string][];
  const widest = Math.max(...roles.map(([, rights]) => rights.length));
  return [
    'A Proxmox VE API with made-up data, until Ctrl+C.',
    '',
    ...cluster.entryNodes.map(({ node, url, fingerprint }) => `${node}: ${url}, certificate ${fingerprint}`),
    `CA certificate: ${caFile}`,
    '',
    'Tokens, as the Authorization header takes them:',
    ...roles.map(([role, rights]) => `  ${rights.padEnd(widest)}  ${header(role)}`),
    '',
    'Try it:',
    `  curl --cacert '${caFile}' -H 'Authorization: ${header('auditor')}' ${cluster.url}/api2/json/nodes`,
    '',
  ].join('\n');
}
