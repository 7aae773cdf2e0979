/** The benchmark's table for exporting all guests from the shell. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const PRINT_PEAK = import.meta.resolve('./print-peak.mjs');
const EXPORTS = [
  '--fields vmid,name,cpu_type,storage,disk_size,vlan,onboot --output csv',
  '--fields vmid,name,cpu_type,storage,disk_size,vlan,onboot --output json',
  '--list disks --output csv',
  '--list disks --output json',
];

/** Returns the lines of a Markdown table. */
export async function exportRows(folder, root, cluster) {
  writeFileSync(join(folder, 'export-ca.pem'), cluster.ca);
  const env = {
    PATH: process.env.PATH,
    XDG_CACHE_HOME: folder,
    XDG_STATE_HOME: folder,
    PROXMOX_URL: cluster.url,
    PROXMOX_TOKEN_ID: cluster.auditor.id,
    PROXMOX_TOKEN_SECRET: cluster.auditor.secret,
    PROXMOX_CA_FILE: join(folder, 'export-ca.pem'),
  };
  const lines = ['| export of 5,000 guests | rows | seconds | peak MiB |', '| --- | --- | --- | --- |'];
  for (const flags of EXPORTS) {
    const args = ['--import', PRINT_PEAK, join(root, 'dist/mcp-proxmox.mjs'), 'call', 'list_guests', ...flags.split(' ')];
    const began = performance.now();
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { env, maxBuffer: 2 ** 28 });
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    const rows = flags.endsWith('csv') ? stdout.trimEnd().split('\r\n').length - 1 : rowsIn(JSON.parse(stdout));
    const mib = Number(/^peak (\d+)/m.exec(stderr)[1]);
    lines.push(`| \`call list_guests ${flags}\` | ${rows} | ${seconds} | ${mib} |`);
  }
  return lines;
}

function rowsIn({ guests, disks }) {
  return (guests ?? disks).length;
}
