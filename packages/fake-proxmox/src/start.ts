import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isOutageName, outageLines } from './outages/outages.ts';
import { DEFAULT_RELEASE, RELEASES } from './releases.ts';
import { type DemoSite, startSite } from './start-site.ts';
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

  --port N         of pve1, default 8006; the other nodes and the backup server get the next ones
  --release R      ${RELEASES.join(', ')}; default ${DEFAULT_RELEASE}
  --company        a small company's cluster, with only a few faults
  --nodes N, --guests N
                   a generated cluster of this size instead of the hand-made one
  --fault NAME     an outage, from the start on:

${outageLines()}
`;

/** Starts a cluster from command-line flags and returns it with connection instructions; undefined for `--help`. */
export async function start(
  argv: readonly string[],
  folder: string,
): Promise<{ cluster: DemoSite; introduction: string } | undefined> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      port: { type: 'string', default: '8006' },
      release: { type: 'string', default: DEFAULT_RELEASE },
      company: { type: 'boolean' },
      nodes: { type: 'string' },
      guests: { type: 'string' },
      fault: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) return undefined;
  const release = RELEASES.find((known) => known === values.release);
  if (release === undefined) throw new Error(`--release: use one of ${RELEASES.join(', ')}`);
  const { fault, company = false } = values;
  if (fault !== undefined && !isOutageName(fault)) throw new Error(`--fault: use one of\n${outageLines()}`);
  if (company && (values.nodes ?? values.guests) !== undefined) throw new Error('--company: leave out --nodes and --guests');
  const nodes = values.nodes === undefined ? undefined : wholeNumber('nodes', values.nodes);
  const cluster = await startSite({
    entryNodes: ['pve1', 'pve2', 'pve3'].slice(0, company ? 3 : Math.min(nodes ?? 2, 2)),
    company,
    systemLog: company,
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
async function writeCa({ url, ca }: DemoSite, folder: string): Promise<string> {
  await mkdir(folder, { recursive: true });
  const file = join(folder, `ca-${new URL(url).port}.pem`);
  await writeFile(file, ca);
  return file;
}

function introduce(cluster: DemoSite, caFile: string): string {
  const header = (role: DemoRole) => `PVEAPIToken=${cluster.token(role).id}=${cluster.token(role).secret}`;
  // Object.entries loses the type of the keys, which are roles.
  const allRoles = Object.entries(ROLES) as [DemoRole, string][];
  const roles = allRoles.filter(([role]) => role === 'auditor' || !cluster.world.company);
  const { backupServer } = cluster;
  const serverToken = backupServer.token('auditor');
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
    `Backup server: ${backupServer.url}, certificate ${backupServer.fingerprint}`,
    `  PBSAPIToken=${serverToken.id}:${serverToken.secret}`,
    '',
    'Try it:',
    `  curl --cacert '${caFile}' -H 'Authorization: ${header('auditor')}' ${cluster.url}/api2/json/nodes`,
    '',
  ].join('\n');
}
